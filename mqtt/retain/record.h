// The stored record of a retained message.
//
// Key: ordered tenant | ordered topic (config/base/coding.h). Value: u8 version (1) | varint
// stamp_ms | varint expiry_ms | u8 qos | be64 publisher node | be64 epoch | be64 session | varint
// sequence | bytes properties | bytes payload.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/publication.h"

namespace skald::retain {

std::string record_key(std::string_view tenant, std::string_view topic);
std::string record_value(const mqtt::Publication& publication);
/// The reverse of both. Fails when no command could have stored them.
Result<mqtt::PublicationRef> decode_record(std::string_view key, std::string_view value);

/// Of the tombstones (mqtt/tombstones.h) of a topic and a client, in front of the messages of its
/// tenant: ordered tenant | ordered "" | ordered topic | be64 publisher node | be64 `session`. That
/// of a session has its last publish of QoS 2; that of session 0, the client's last clear.
std::string tombstone_key(const mqtt::Publication& publication, std::uint64_t session);

/// False: the record is that of the number, or a tombstone.
bool is_message_key(std::string_view key);

/// The one record with the number of the newest publish (Reply::first_number). Its key is that of
/// an empty tenant and topic. Value: u8 version (1) | varint number.
inline std::string number_key() { return record_key("", ""); }
std::string number_value(std::uint64_t number);
Result<std::uint64_t> decode_number(std::string_view value);

}  // namespace skald::retain
