#include "mqtt/broker/queues/due_messages.h"

#include "config/keys.h"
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
  publisher.due.push_back(
      {std::move(publish), loop_.now_ms + ReceiverKind::kTimeoutMs, std::move(told)});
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

/// Returns the outcome of a message that must not be published now.
std::optional<queue::Outcome> DueMessages::judge_author(const Publish& publish) {
  const auth::Directory& users = loop_.authority.directory();
  const std::string_view tenant = publish.publication.tenant;
  const Author& author = publish.author;
  // In a cluster, a user that this node's files lack may be in those of another.
  const bool is_unknown = !author.user.empty() && author.user != auth::kUnrestrictedUser &&
                          !users.knows(tenant, author.user);
  if (users.is_deleted(tenant, author.user) || (is_unknown && loop_.node.is_alone())) {
    const std::string why = "its author, the user " + config::quoted(author.user) + ", is deleted";
    loop_.tell_tracer(trace::What::dropped, tenant, publish.publication, author.client_id, why);
    warn_of_drop(tenant, why);
    return queue::Outcome::discarded;
  }
  if (!is_unknown && !users.is_disabled(tenant, author.user) &&
      !auth::is_client_banned(*users.records(), tenant, author.user, author.client_id,
                              loop_.now_ms))
    return std::nullopt;
  loop_.tell_tracer(trace::What::held, tenant, publish.publication, author.client_id,
                    "its author is banned, disabled or unknown to this node");
  return queue::Outcome::rejected;
}

void DueMessages::warn_of_drop(std::string_view tenant, std::string_view why) {
  constexpr mqtt::TimeMs kWarnEveryMs = 10'000;
  if (loop_.now_ms < warn_ms_) return;
  warn_ms_ = loop_.now_ms + kWarnEveryMs;
  loop_.ready.notices.push_back(
      {Notice::Level::warning,
       "a delayed message of " + tenant_holder(tenant) + " is dropped: " + std::string(why)});
}

void DueMessages::publish(Publisher& publisher, Due due) {
  publisher.used_ms = loop_.now_ms;
  if (const auto barred = judge_author(due.publish)) return due.told(barred);
  due.publish.completion = [this, tenant = std::string(due.publish.publication.tenant),
                            stand_in = publisher.session.number,
                            told = std::move(due.told)](const PublishOutcome& outcome) {
    if (session::Session* session = loop_.dispatch.find(stand_in)) loop_.settle_pressed(*session);
    if (!outcome.refusal) return told(queue::Outcome::done);
    if (outcome.refusal->kind != Refusal::Kind::final) return told(queue::Outcome::rejected);
    warn_of_drop(tenant, outcome.refusal->why);
    told(queue::Outcome::discarded);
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
