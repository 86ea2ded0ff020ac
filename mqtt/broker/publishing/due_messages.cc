#include "mqtt/broker/publishing/due_messages.h"

#include "config/base/release.h"
#include "config/keys.h"
#include "config/problems/kinds.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/state/queue/envelope.h"
#include "mqtt/state/queue/guards.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/queue/retries.h"

namespace skald::broker {
namespace {

/// The memory for the barred authors of one tenant. The messages of further ones await their pause.
constexpr std::size_t kBarredBytes = 64 << 10;
constexpr mqtt::TimeMs kReviewMs = 1000;

std::size_t bytes_of(std::string_view user, std::string_view client_id) {
  return 128 + user.size() + client_id.size();
}

auth::Owner owner_of(std::string_view tenant, const Author& author) {
  return {tenant, author.user, author.client_id, author.generation};
}

}  // namespace

void DueMessages::add(mqtt::PublicationView stored, std::uint64_t claim, std::uint64_t lowest,
                      Told told) {
  queue::Envelope envelope;
  queue::take_envelope(stored.properties, envelope);
  const mqtt::PublicationInfo info = stored.info;
  stored.shared = {};
  stored.topic = topic::destination_of(stored.topic);
  stored.info = {
      .publisher = queue::publisher_of_delayed(stored.tenant),
      .sequence = claim,
      .stamp_ms = loop_.now_ms,
      .expiry_ms = info.expiry_ms == 0 ? 0 : loop_.now_ms + info.expiry_ms - info.stamp_ms,
      .qos = info.qos,
      .retain = info.retain};
  const auto due =
      std::make_shared<Publish>(Publish{.publication = stored,
                                        .origin = Origin::delayed,
                                        .author = {.client_id = envelope.client_id,
                                                   .user = envelope.user,
                                                   .generation = envelope.generation},
                                        .once = SKALD_GUARD(queue::Guard::kReleasedOnce),
                                        .done_below = lowest});
  due->keep();
  const auto step = [this, due, arrived_ms = info.stamp_ms,
                     told](const session::Session* stand_in) {
    stand_in == nullptr ? told(std::nullopt) : publish(std::move(*due), arrived_ms, told);
    return false;
  };
  StandIns::Job job{step, loop_.now_ms + ReceiverKind::kTimeoutMs};
  job.add(stored.topic);
  const auth::Owner owner = owner_of(stored.tenant, due->author);
  if (!auth::is_row(auth::source_of(owner.generation)) || !loop_.owners.is_in_database(owner) ||
      loop_.owners.judge(owner).verdict != auth::Absence::known)
    return stand_ins_.add(stored.tenant, Origin::delayed, std::move(job));
  loop_.owners.ask(owner, [this, due, job, told, recalls = recalls_](const auth::IdentityRef& who) {
    if (recalls != recalls_) return told(std::nullopt);
    if (who) return stand_ins_.add(due->publication.tenant, Origin::delayed, job);
    note_barred(due->publication.tenant, due->author);
    told(queue::Outcome::rejected);
  });
}

void DueMessages::recall(const std::string& tenant) {
  ++recalls_;
  stand_ins_.cancel(tenant, Origin::delayed);
}

/// Null if the author's message may be published now.
RefusalRef DueMessages::judge_author(std::string_view tenant, const Author& author,
                                     mqtt::TimeMs arrived_ms) {
  const auth::Directory& users = loop_.authority.directory();
  const auto its_user = [&author](const char* is) {
    return "its user " + config::quoted(author.user) + is;
  };
  const auth::User user = users.resolve(tenant, author.user);
  const auth::Absence::Verdict verdict = loop_.owners.judge(owner_of(tenant, author)).verdict;
  const bool is_older =
      author.generation == 0 && user.stored && user.stored->deleted_ms > arrived_ms;
  if (verdict == auth::Absence::ended || is_older ||
      (verdict == auth::Absence::unrecorded && loop_.node.is_alone()))
    return refusal(its_user(" is deleted"), Refusal::Kind::final);
  // Its rights were checked when it came, so it is enough that some node has the user.
  if (verdict > auth::Absence::elsewhere)
    return refusal(its_user(" has left the files or the database"));
  if (user.is_disabled && user.state != auth::User::withdrawn)
    return refusal(its_user(" or its tenant is disabled"));
  if (auth::is_client_banned(*users.records(), tenant, author.user, author.client_id, loop_.now_ms))
    return refusal(its_user(" or its client id is banned"));
  return nullptr;
}

/// Logs the refusal, and returns what the queue must do with the message.
queue::Outcome DueMessages::not_published(std::string_view tenant, const Refusal& why,
                                          bool has_left) {
  constexpr mqtt::TimeMs kWarnEveryMs = 10'000;
  const bool drops = why.kind == Refusal::Kind::final;
  // Its queue reports a drop, and the node reports its disk.
  if (!drops && !has_left && why.kind != Refusal::Kind::failure)
    loop_.workspace.symptoms.add(problem::Kind::limit_reached, tenant, why.why,
                                 "a delayed message is held for another try");
  if (mqtt::TimeMs& warn_ms = drops ? warn_of_drop_ms_ : warn_of_wait_ms_;
      loop_.now_ms >= warn_ms) {
    warn_ms = loop_.now_ms + kWarnEveryMs;
    loop_.ready.notices.push_back(
        {Notice::Level::warning, "a delayed message of " + tenant_holder(tenant) +
                                     (drops ? " is dropped: " : " is held for another try: ") +
                                     why.why});
  }
  return drops ? queue::Outcome::discarded : queue::Outcome::rejected;
}

void DueMessages::publish(Publish&& due, mqtt::TimeMs arrived_ms, Told told) {
  const std::string tenant(due.publication.tenant);
  if (const RefusalRef barred = judge_author(tenant, due.author, arrived_ms)) {
    loop_.tell_tracer(trace::What::refused, tenant, due.publication, due.author.client_id,
                      barred->why);
    if (barred->kind != Refusal::Kind::final) note_barred(tenant, due.author);
    // No limit is at fault if its user has left.
    const bool has_left = loop_.owners.judge(owner_of(tenant, due.author)).waits();
    return told(not_published(tenant, *barred, has_left));
  }
  stand_ins_.submit(
      std::move(due), [this, tenant, told = std::move(told)](const PublishOutcome& outcome) {
        told(outcome.refusal ? not_published(tenant, *outcome.refusal) : queue::Outcome::done);
      });
}

// -- waking held messages

void DueMessages::note_barred(std::string_view tenant, const Author& author) {
  Barred& barred = barred_[std::string(tenant)];
  const Barred::Key key(author.user, author.client_id, author.generation);
  if (!barred.held_ms.contains(key)) {
    if (barred.bytes >= kBarredBytes) return;
    barred.bytes += bytes_of(author.user, author.client_id);
  }
  barred.held_ms[key] = loop_.now_ms;
}

void DueMessages::wake(const std::string& tenant, queue::Offset from) {
  if (!allows(loop_.node.shared.level(), Feature::wake_delayed)) return;
  calls_.call(tenant, queue::kDelayedId, queue::Wake{from},
              [this, tenant](const queue::Answer& answer) {
                if (answer.amount != 0) wake(tenant, answer.amount);
              });
}

/// A ban may end by the clock, so the authors are judged whether or not a record has changed.
void DueMessages::tick() {
  if (barred_.empty() || loop_.now_ms < review_ms_) return;
  review_ms_ = loop_.now_ms + kReviewMs;
  for (auto at = barred_.begin(); at != barred_.end();) {
    const std::string& tenant = at->first;
    Barred& barred = at->second;
    bool wakes = false;
    std::erase_if(barred.held_ms, [&](const auto& one) {
      const auto& [user, client_id, generation] = one.first;
      const RefusalRef why = judge_author(
          tenant, {.client_id = client_id, .user = user, .generation = generation}, one.second);
      const bool is_decided = !why || why->kind == Refusal::Kind::final;
      const bool is_over = is_decided || one.second + 2 * queue::kLongestPauseMs < loop_.now_ms;
      wakes |= is_decided;
      if (is_over) barred.bytes -= bytes_of(user, client_id);
      return is_over;
    });
    if (wakes) wake(tenant, 0);
    at = barred.held_ms.empty() ? barred_.erase(at) : std::next(at);
  }
}

}  // namespace skald::broker
