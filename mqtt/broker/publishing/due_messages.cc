#include "mqtt/broker/publishing/due_messages.h"

#include "config/keys.h"
#include "config/problems/kinds.h"
#include "mqtt/auth/bans.h"
#include "mqtt/auth/stored_user.h"
#include "mqtt/queue/envelope.h"
#include "mqtt/queue/guards.h"
#include "mqtt/queue/names.h"
#include "mqtt/topic/delayed.h"

namespace skald::broker {
namespace {

/// Stand-ins have session numbers from here on, which no connection reaches.
constexpr std::uint64_t kFirstStandIn = std::uint64_t{1} << 62;
/// Receivers on other loops and nodes may ask a stand-in to pause long after its last message.
constexpr mqtt::TimeMs kKeepStandInMs = 2 * ReceiverKind::kTimeoutMs;

}  // namespace

void DueMessages::add(mqtt::PublicationView stored, std::uint64_t claim, std::uint64_t lowest,
                      Told told) {
  const auto [at, is_new] = publishers_.try_emplace(std::string(stored.tenant), loop_.workspace);
  Publisher& publisher = at->second;
  if (is_new) {
    publisher.session.stand_in();
    loop_.dispatch.add(publisher.session, kFirstStandIn + ++last_number_);
  }
  publisher.used_ms = loop_.now_ms;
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
  Publish publish{.publication = stored,
                  .origin = Origin::delayed,
                  .author = {envelope.client_id, envelope.user},
                  .session = publisher.session.number,
                  .once = SKALD_GUARD(queue::Guard::kReleasedOnce),
                  .done_below = lowest};
  publish.keep();
  publisher.due.push_back({std::move(publish), info.stamp_ms,
                           loop_.now_ms + ReceiverKind::kTimeoutMs, std::move(told)});
}

void DueMessages::go_on() {
  for (auto& [tenant, publisher] : publishers_) go_on(publisher);
}

void DueMessages::go_on(Publisher& publisher) {
  while (!publisher.due.empty()) {
    const bool is_late = publisher.due.front().until_ms <= loop_.now_ms;
    // Without the serve lease, this node's routes and records may be stale.
    if (!is_late && (publisher.session.publish_blocked() || !loop_.node.shared.leases().may_act()))
      break;
    Due due = std::move(publisher.due.front());
    publisher.due.pop_front();
    is_late ? due.told(std::nullopt) : publish(publisher, std::move(due));
  }
  if (loop_.dispatch.has_batches()) loop_.send_batches(&publisher.session);
}

/// Null if the message may be published now.
RefusalRef DueMessages::judge_author(const Due& due) {
  const auth::Directory& users = loop_.authority.directory();
  const std::string_view tenant = due.publish.publication.tenant;
  const Author& author = due.publish.author;
  const auto its_user = [&author](const char* is) {
    return "its user " + config::quoted(author.user) + is;
  };
  const std::optional<auth::StoredUser> stored = users.stored_user(tenant, author.user);
  const bool is_unknown = !author.user.empty() && author.user != auth::kUnrestrictedUser &&
                          !users.knows(tenant, author.user);
  if (users.is_deleted(tenant, author.user) || (stored && stored->deleted_ms > due.arrived_ms) ||
      (is_unknown && loop_.node.is_alone()))
    return refusal(its_user(" is deleted"), Refusal::Kind::final);
  // In a cluster, it may be in the files of another node.
  if (is_unknown) return refusal(its_user(" is not in the files of this node"));
  if (users.is_disabled(tenant, author.user))
    return refusal(its_user(" or its tenant is disabled"));
  if (auth::is_client_banned(*users.records(), tenant, author.user, author.client_id, loop_.now_ms))
    return refusal(its_user(" or its client id is banned"));
  return nullptr;
}

/// Logs the refusal, and returns what the queue must do with the message.
queue::Outcome DueMessages::not_published(std::string_view tenant, const Refusal& why) {
  constexpr mqtt::TimeMs kWarnEveryMs = 10'000;
  const bool drops = why.kind == Refusal::Kind::final;
  if (!drops)  // its queue reports a drop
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

void DueMessages::publish(Publisher& publisher, Due due) {
  publisher.used_ms = loop_.now_ms;
  const mqtt::PublicationView& publication = due.publish.publication;
  if (const RefusalRef barred = judge_author(due)) {
    loop_.tell_tracer(trace::What::refused, publication.tenant, publication,
                      due.publish.author.client_id, barred->why);
    return due.told(not_published(publication.tenant, *barred));
  }
  due.publish.completion = [this, tenant = std::string(publication.tenant),
                            stand_in = publisher.session.number,
                            told = std::move(due.told)](const PublishOutcome& outcome) {
    if (session::Session* session = loop_.dispatch.find(stand_in)) loop_.settle_pressed(*session);
    told(outcome.refusal ? not_published(tenant, *outcome.refusal) : queue::Outcome::done);
  };
  ingress_.submit(std::move(due.publish), &publisher.session);
  loop_.settle_pressed(publisher.session);
}

void DueMessages::tick() {
  go_on();
  for (auto at = publishers_.begin(); at != publishers_.end();) {
    Publisher& publisher = at->second;
    const bool is_over = publisher.due.empty() && !publisher.session.publish_blocked() &&
                         publisher.used_ms + kKeepStandInMs <= loop_.now_ms;
    if (is_over) loop_.dispatch.remove(publisher.session);
    at = is_over ? publishers_.erase(at) : std::next(at);
  }
}

}  // namespace skald::broker
