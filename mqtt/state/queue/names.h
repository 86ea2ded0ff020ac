// Converts between a queue's id, the filters that clients subscribe with, and the queue's name in
// the inbox range.
//
// A queue's *id* within its tenant is `$share/NAME/FILTER` or `$oshare/NAME/FILTER`, whichever form
// clients subscribe with. In the inbox range, the id takes the place of a client id. There its `$`
// becomes 0xFF, which never occurs in UTF-8, so it cannot collide with a real client.
#pragma once

#include <string>
#include <string_view>

#include "mqtt/protocol/topic/streams.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/queue/types.h"

namespace skald::queue {

inline std::string id_of(std::string_view name, std::string_view filter) {
  return std::string(topic::kShare).append(name).append("/").append(filter);
}
/// Returns the id of the queue that serves a subscription, mapping `$queue/` to `$share/`.
/// Requires: `subscribed` is a valid shared filter.
inline std::string id_of(std::string_view subscribed) {
  if (!subscribed.starts_with(topic::kQueue)) return std::string(subscribed);
  return std::string(topic::kShare).append(subscribed.substr(topic::kQueue.size()));
}
/// The inverse of id_of(): the filter as the member has subscribed to it.
inline std::string subscription_of(std::string_view id, const Member& member) {
  if (!member.by_name) return std::string(id);
  return std::string(topic::kQueue).append(id.substr(topic::kShare.size()));
}
inline Member member_of(std::string client_id, std::string_view subscribed,
                        std::uint64_t incarnation) {
  return {std::move(client_id), subscribed.starts_with(topic::kQueue), incarnation};
}

inline bool is_valid_id(std::string_view id) {
  const topic::Filter parsed = topic::parse_filter(id);
  return parsed.ok() && parsed.shared() && !id.starts_with(topic::kQueue);
}

/// The queue in which a tenant's delayed messages wait (mqtt/protocol/topic/delayed.h). It counts
/// as declared, but the first Append creates it, and it has no route and no members.
inline constexpr std::string_view kDelayedName = "$delayed";
inline constexpr std::string_view kDelayedId = "$share/$delayed/$delayed/#";
/// inbox_of(kDelayedId).
inline constexpr std::string_view kDelayedInbox = "\xffshare/$delayed/$delayed/#";
static_assert(kDelayedInbox.substr(1) == kDelayedId.substr(1));

/// The purpose of a queue or stream. It follows from the id, so no record stores it.
enum class Kind : std::uint8_t {
  group,  ///< a shared group, or a declared queue
  sink,
  delayed,
  stream,
};

inline Kind kind_of(std::string_view id) {
  if (id.starts_with(topic::kStream)) return Kind::stream;
  if (id.starts_with("$share/sink:")) return Kind::sink;
  return id == kDelayedId ? Kind::delayed : Kind::group;
}

/// The name of the queue, group or stream: the second level of its id.
inline std::string_view name_in(std::string_view id) {
  id.remove_prefix(id.find('/') + 1);
  return id.substr(0, id.find('/'));
}

/// The filter of the queue or stream. `changed`: see Route::filter.
inline std::string_view filter_of(std::string_view id, std::string_view changed) {
  return changed.empty() ? topic::topics_of(id) : changed;
}

/// The id as operators know it: with the present filter in place of the first one.
inline std::string shown_id(std::string_view id, std::string_view changed) {
  return std::string(id.substr(0, id.size() - filter_of(id, {}).size()))
      .append(filter_of(id, changed));
}

/// True if its messages are stored with their author (envelope.h).
constexpr bool has_envelopes(Kind kind) { return kind == Kind::sink || kind == Kind::delayed; }

/// The pseudo-filter under which a declared queue has an extra route in the dist range, so that
/// loops can find the queue by name.
inline std::string alias_of(std::string_view name) {
  return std::string(topic::kQueue).append(name);
}

inline std::string inbox_of(std::string_view id) {
  std::string inbox(id);
  inbox.at(0) = '\xff';
  return inbox;
}
/// The publisher of a tenant's delayed messages when they are due.
inline mqtt::Publisher publisher_of_delayed(std::string_view tenant) {
  return mqtt::persistent_publisher(tenant, kDelayedInbox, 0);
}
inline bool is_queue(std::string_view inbox) { return inbox.starts_with('\xff'); }
inline std::string id_of_inbox(std::string_view inbox) {
  return std::string("$").append(inbox.substr(1));
}

}  // namespace skald::queue
