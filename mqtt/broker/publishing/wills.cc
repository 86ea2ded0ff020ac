#include "mqtt/broker/publishing/wills.h"

#include <string>
#include <utility>

#include "kv/timing.h"
#include "mqtt/broker/publishing/publisher_properties.h"
#include "mqtt/broker/publishing/sparkplug.h"

namespace skald::broker {

namespace {

/// Nobody knows when a node has died, so assume a time before any of its clients could return. Its
/// epoch ends after kLivenessUs. This leaves room for two elections, each of which restarts that
/// wait.
constexpr mqtt::TimeMs kDiedBeforeEndMs = 10'000;
static_assert(2 * (timing::kLivenessUs + 2 * timing::kElectionUs) < kDiedBeforeEndMs * 1000);

/// The loops of a stopping node have this many wills under way together: enough to share commits,
/// and few enough to finish in one or two.
constexpr std::size_t kOpenAtStop = 128;
/// They begin wills only for this long, which leaves the other half of the stop's wait to finish.
constexpr mqtt::TimeMs kBeginAtStopMs = timing::kAwaitCommitsUs / 1000 / 2;

mqtt::TimeMs due_ms_of(const inbox::PublishWill& will, const Node& node) {
  if (!SKALD_GUARD(Guard::kWillHasItsTime)) return 0;
  // A node without a cluster ends its old epoch before any client can return.
  if (!will.node_died || node.is_alone()) return will.due_ms;
  return will.due_ms - kDiedBeforeEndMs * node.options.cluster.time_scale;
}

}  // namespace

void Wills::publish(RangeId range, const inbox::PublishWill& will) {
  if (evacuation_.stopped_ms()) {
    waiting_.emplace_back(range, will);
  } else {
    submit(range, will);
  }
}

void Wills::round() {
  while (!waiting_.empty() && open_ * loop_.node.loops < kOpenAtStop &&
         loop_.node.shared.leases().may_act() &&
         loop_.now_ms < *evacuation_.stopped_ms() + kBeginAtStopMs) {
    submit(waiting_.front().first, waiting_.front().second);
    waiting_.pop_front();
  }
}

void Wills::submit(RangeId range, const inbox::PublishWill& will) {
  const auto postpone = [this, range, intent = will.intent] {
    loop_.ready.inbox.emplace_back(IntentsDone{range, {intent}, {}, true});
  };
  const auth::Owner owner{will.name.tenant, will.user, will.name.client_id, will.generation};
  const auth::Absence absence = loop_.owners.judge(owner);
  if (absence.waits()) return postpone();
  const bool is_allowed =
      absence.verdict != auth::Absence::ended &&
      loop_.rights.may_publish_will(auth::stored_identity(owner.tenant, owner.user),
                                    owner.client_id, will.publication->topic());
  if (!is_allowed || !loop_.owners.is_in_database(owner)) return send(range, will, is_allowed);
  ++open_;
  loop_.owners.ask(owner, [this, range, will, postpone](const auth::IdentityRef& who) {
    --open_;
    who&& loop_.node.shared.leases().may_act() ? send(range, will, has_right(who, will))
                                               : postpone();
  });
}

/// The listener is not stored, so the default role of any will do. An HTTP service for rights has
/// been asked when the connection ended.
bool Wills::has_right(const auth::IdentityRef& who, const inbox::PublishWill& will) {
  const auth::Directory& users = loop_.authority.directory();
  if (!who->given && users.has_rights_service()) return true;
  const mqtt::Publication& message = *will.publication;
  const auth::Traits traits{message.info().qos, message.info().retain,
                            static_cast<std::uint32_t>(message.payload().size())};
  const auto allows = [&](std::string_view role) {
    auth::Access access{auth::with_listener_role(who, role), nullptr};
    return loop_.rights.decide(access, auth::Action::publish, will.name.client_id, message.topic(),
                               traits) == auth::Decision::allowed;
  };
  const std::vector<std::string>& roles = users.default_roles().listeners;
  return roles.empty() ? allows({}) : std::ranges::any_of(roles, allows);
}

void Wills::send(RangeId range, const inbox::PublishWill& will, bool is_allowed) {
  const auto done = [this, range, intent = will.intent](const PublishOutcome&) {
    loop_.ready.inbox.emplace_back(IntentsDone{range, {intent}});
  };
  const std::string_view topic = will.publication->topic();
  const std::string& tenant = will.name.tenant;
  const session::Limits& limits = limits_.of(tenant);
  if (topic.starts_with(topic::kDelayed) ||  // a will from level 1 may have such a topic
      (limits.sparkplug && topic.starts_with(kCertificates)) || !is_allowed) {
    loop_.stats.done(EventKind::will_dist_error, tenant, topic);
    return done({});
  }
  loop_.stats.done(EventKind::will_disted, tenant, topic);
  if (!SKALD_GUARD(Guard::kIntentAfterWill)) done({});
  ++open_;
  const auto completion = [this, done](const PublishOutcome& outcome) {
    --open_;
    done(outcome);
  };
  Publish publish{.publication = mqtt::PublicationView::of(will.publication),
                  .origin = Origin::will,
                  .author = {will.name.client_id, will.user},
                  .completion = completion,
                  .once = SKALD_GUARD(Guard::kInsertOnce),
                  .due_ms = due_ms_of(will, loop_.node)};
  std::string properties;
  if (limits.publisher_properties)
    add_publisher_properties(publish.publication, {will.name.client_id, will.user},
                             loop_.node.shared.wall_time(), properties);
  ingress_.submit(std::move(publish), nullptr);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

}  // namespace skald::broker
