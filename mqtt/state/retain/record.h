// The stored record of a retained message.
//
// Key: ordered tenant | ordered topic (config/base/coding.h).
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/retain/entry.h"

namespace skald::retain {

std::string record_key(std::string_view tenant, std::string_view topic);
std::string record_value(const mqtt::Publication& publication, std::uint32_t level);
/// The inverse of record_key() and record_value(). Fails on data that no command could have stored.
Result<mqtt::PublicationRef> decode_record(std::string_view key, std::string_view value);
/// The whole message of an entry, from the value of its topic's record. Null if that value is
/// another message, or malformed.
mqtt::PublicationRef whole_message(const Entry& entry, std::string_view value);

/// The key of a tombstone (mqtt/state/tombstones.h) for a topic and a client. It sorts before the
/// tenant's messages:
///   ordered tenant | ordered "" | ordered topic | be64 publisher node | be64 `session`
/// A session's tombstone records its last QoS 2 publish; session 0 records the client's last clear.
std::string tombstone_key(const mqtt::Publication& publication, std::uint64_t session);

/// False for number_key() and for tombstones.
bool is_message_key(std::string_view key);

/// The key of the record that holds the number of the newest publish (Reply::first_number). It
/// encodes an empty tenant and topic.
inline std::string number_key() { return record_key("", ""); }
std::string number_value(std::uint64_t number);
Result<std::uint64_t> decode_number(std::string_view value);

}  // namespace skald::retain
