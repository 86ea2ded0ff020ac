// Encodes and decodes the values that an inbox range stores. The keys are defined in keys.h, and
// the field lists in types.h and session.h. `level` is range::ApplyContext::level.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/range/state_machine.h"
#include "mqtt/state/inbox/session.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

std::string session_value(const Session& session, const std::optional<Owner>& owner,
                          std::uint32_t level);
std::optional<SessionRecord> read_session(std::string_view value);

/// This record is written only if its numbers cannot be derived from the messages.
std::string queue_value(Seq last, Seq sent_up_to, std::uint32_t level);
std::optional<std::pair<Seq, Seq>> read_queue(std::string_view value);

std::string subscription_value(const Subscription& subscription, std::uint32_t level);
std::optional<Subscription> read_subscription(std::string_view value);

std::string position_value(const stream::Position& position);
std::optional<stream::Position> read_position(std::string_view value);

/// Encodes the record of a queued message. The publication is omitted from the record if the
/// message refers to a shared payload.
std::string message_value(const Insert::Target& target, Queued queued,
                          const mqtt::Publication& publication, std::uint32_t level);
std::string payload_value(const mqtt::Publication& publication);
/// Returns the number of bytes charged to a session's quota for this message. It is the same on
/// every replica and after a rebuild.
std::uint32_t message_bytes(const mqtt::Publication& publication);
/// `ids` gets the number of its subscription identifiers, unless it is null.
std::optional<Queued> read_queued(std::string_view value, std::size_t* ids = nullptr);

std::string accepted_value(const Accepted& accepted, std::uint32_t level);
std::optional<Accepted> read_accepted(std::string_view value);

std::string received_value();
bool is_received(std::string_view value);

std::string publisher_value(const Seen& seen, std::uint32_t level);
std::optional<Seen> read_publisher(std::string_view value);

std::string ended_epoch_value(std::uint64_t stamp_us);
std::optional<std::uint64_t> read_ended_epoch(std::string_view value);

std::string intent_value(const Effect& intent, std::uint32_t level);
/// `id` and `prefix` come from the intent's key.
std::optional<Effect> read_intent(std::uint64_t id, std::string_view prefix,
                                  std::string_view value);

/// decode_message() decodes the record at a message_key(). To fetch a shared payload it calls
/// `read`, which must return the value of a key in the same range.
using ReadValue = absl::FunctionRef<std::optional<std::string>(const std::string& key)>;
skald::Result<Message> decode_message(const range::Record& record, ReadValue read);

}  // namespace skald::inbox
