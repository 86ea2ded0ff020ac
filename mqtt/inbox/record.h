// Encodes and decodes the values that an inbox range stores. Each value begins with a version byte.
// The keys are defined in keys.h.
//
// Value: u8 version (2 for subscriptions, otherwise 1), then
//   session       u8 flags (1 online, 2 persistent, 4 will, 8 drained, 16 reason, 32 origin,
//                 64 state) | varint incarnation | birth | expiry_s | bytes user
//                 | [owner] | [quota | varint end_due_us]
//                 | [varint will_due_us | will_delay_s | publication]
//                 | [u8 reason | varint left_ms] | [bytes origin]
//   queue         varint last | sent_up_to      written if not derivable from the messages
//   subscription  u8 options | varint id | incarnation | u8 feed_owed
//   message       u8 flags (1 retain, 2 QoS 2, 4 outside the quota, 8 shares) | ids | bytes group
//                 | bytes filter | publication, or if it shares: varint payload | bytes | expiry_ms
//   payload       publication
//   accepted      varint sequence | u8 handed out
//   received      nothing
//   publisher     varint done_below | last_seq | count | sequences, delta-encoded
//   ended epoch   varint stamp_us
//   intent        u8 kind | PublishWill: bytes user | publication
//                         | RemoveRoutes: count | (bytes filter | varint incarnation)...
//                         | Evict: (varint node | epoch | session) of `owner`, then of `to`
//                         | queue::Reroute: u8 change
//                         | PresenceEvent: u8 kind | state | reason | varint connected_us
//                           | bytes user | origin | details
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/range/state_machine.h"
#include "mqtt/inbox/session.h"
#include "mqtt/inbox/types.h"

namespace skald::inbox {

std::string session_value(const Session& session, const std::optional<Owner>& owner);
/// A decoded session record.
struct SessionRecord {
  Incarnation incarnation = 0;
  Incarnation birth = 0;
  std::uint32_t expiry_s = 0;
  bool drained = false;
  std::string_view user;
  std::optional<Owner> owner;
  std::optional<Quota> quota;  // present for a persistent session
  std::uint64_t end_due_us = 0;
  mqtt::PublicationRef will;
  std::uint32_t will_delay_s = 0;
  std::uint64_t will_due_us = 0;
  EndReason reason = EndReason::unknown;
  std::uint64_t left_ms = 0;
  std::optional<std::string_view> origin;
  bool has_state = false;
};
std::optional<SessionRecord> read_session(std::string_view value);

std::string queue_value(Seq last, Seq sent_up_to);
std::optional<std::pair<Seq, Seq>> read_queue(std::string_view value);

std::string subscription_value(const Subscription& subscription);
std::optional<Subscription> read_subscription(std::string_view value);

/// Encodes the record of a queued message. `encoded` is the output of put_publication(). It is
/// omitted from the record if the message refers to a shared payload.
std::string message_value(const Insert::Target& target, const Queued& queued,
                          std::string_view encoded);
std::string payload_value(std::string_view encoded);
/// Returns the number of bytes charged to a session's quota for this message. It is the same on
/// every replica and after a rebuild.
std::uint32_t message_bytes(const mqtt::Publication& publication);
std::optional<Queued> read_queued(std::string_view value);

std::string accepted_value(const Accepted& accepted);
std::optional<Accepted> read_accepted(std::string_view value);

std::string received_value();
bool is_received(std::string_view value);

std::string publisher_value(const Seen& seen);
std::optional<Seen> read_publisher(std::string_view value);

std::string ended_epoch_value(std::uint64_t stamp_us);
std::optional<std::uint64_t> read_ended_epoch(std::string_view value);

std::string intent_value(const Effect& intent);
/// `id` and `prefix` come from the intent's key.
std::optional<Effect> read_intent(std::uint64_t id, std::string_view prefix,
                                  std::string_view value);

/// decode_message() decodes the record at a message_key(). To fetch a shared payload it calls
/// `read`, which must return the value of a key in the same range.
using ReadValue = absl::FunctionRef<std::optional<std::string>(const std::string& key)>;
skald::Result<Message> decode_message(const range::Record& record, ReadValue read);

}  // namespace skald::inbox
