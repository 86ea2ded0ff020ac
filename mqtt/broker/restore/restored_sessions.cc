#include "mqtt/broker/restore/restored_sessions.h"

#include <optional>
#include <utility>
#include <variant>

#include "config/base/coding.h"
#include "mqtt/broker/subscriptions/sys_topic.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/record.h"

namespace skald::broker {

namespace {

using PutWrite = range::Write::Kind;

Error unreadable_session() {
  return {"a session of the backup cannot be read, or is of a newer release"};
}

}  // namespace

Status RestoredSessions::take(const range::Record& record, Out& out) {
  const auto key = inbox::parse_key(record.key);
  SKALD_RETURN_IF_ERROR(key);
  if (key->is_of_queue()) return queues_.take(*key, record, out);
  if (key->is_of_stream() || key->tag == inbox::Tag::position)
    return queues_.streams.take(*key, record, out);
  if (!key->is_ended_epoch) {
    switch (key->tag) {
      case inbox::Tag::session:
        return take_session(record, key->hash, out);
      case inbox::Tag::subscription:
        if (key->prefix != prefix_) return unreadable_session();
        SKALD_RETURN_IF_ERROR(take_subscription(key->rest, record.value, out));
        break;
      case inbox::Tag::accepted:
        return {};
      case inbox::Tag::intent: {
        const auto intent = inbox::read_intent(Reader(key->rest).be64(), key->prefix, record.value);
        if (!intent) return unreadable_session();
        // An Evict intent asks to close a connection. Drop it, because the old cluster's
        // connections are gone.
        if (std::holds_alternative<inbox::Evict>(*intent)) return {};
        // A Reroute intent asks to update a queue's routes. Drop it, because the restore rebuilds
        // those routes from the queue's header. The same holds for streams.
        if (std::holds_alternative<queue::Reroute>(*intent) ||
            std::holds_alternative<stream::Changed>(*intent))
          return {};
        break;
      }
      default:
        break;
    }
  }
  out.inbox.push_back({PutWrite::put, std::string(record.key), std::string(record.value)});
  return {};
}

Status RestoredSessions::take_session(const range::Record& record, std::uint64_t hash, Out& out) {
  const std::optional<inbox::SessionRecord> session = inbox::read_session(record.value);
  const auto key = inbox::parse_key(record.key);
  if (!session || !key) return unreadable_session();
  prefix_ = key->prefix;
  name_ = inbox::name_of(prefix_);
  user_ = session->user;
  if (session->quota) ++persistent_;
  if (session->owner) {
    out.inbox.push_back({PutWrite::put,
                         inbox::ended_epoch_key(inbox::hash_byte(hash), session->owner->epoch),
                         inbox::ended_epoch_value(stamp_us_)});
  }
  out.inbox.push_back({PutWrite::put, std::string(record.key), std::string(record.value)});
  return {};
}

/// Builds the same route as Subscriptions::route_of() does for an offline client.
Status RestoredSessions::take_subscription(std::string_view filter, std::string_view value,
                                           Out& out) const {
  const std::optional<inbox::Subscription> subscription = inbox::read_subscription(value);
  const topic::Filter parsed = topic::parse_filter(filter, {});
  if (!subscription || !parsed.ok()) {
    return Error{"client " + name_.client_id + " of tenant " + name_.tenant +
                 " has an unreadable subscription, to " + std::string(filter)};
  }
  if (parsed.shared()) queues_.subscribed(name_, filter, subscription->incarnation);
  if (is_sys(filter) || parsed.shared() || topic::is_stream(filter)) return {};
  dist::InboxReceiver receiver{.inbox = name_.client_id,
                               .incarnation = subscription->incarnation,
                               .qos = subscription->options.qos,
                               .retain_as_published = subscription->options.retain_as_published,
                               .no_local = subscription->options.no_local,
                               .subscription_id = subscription->id,
                               .user = user_};
  dist::Route route{name_.tenant, std::string(parsed.filter), receiver};
  out.dist.push_back(
      {PutWrite::put, dist::route_key(route), dist::route_value(route, queues_.level)});
  return {};
}

}  // namespace skald::broker
