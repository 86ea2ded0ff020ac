// Reads the file in which Mosquitto keeps its state, `mosquitto.db`: versions 5 and 6, of Mosquitto
// 1.6 and 2.0.
//
// The reader does no I/O. A damaged file is read as far as possible. The input is not trusted:
// every length is checked, and topics, filters and properties go through the packet decoders.
//
// The file is a header and a sequence of chunks (type, length, content). Numbers of 16 and 32 bits
// are big-endian. Those of 64 bits are in host order, which is little-endian on every machine that
// Mosquitto is known to run on.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::mosquitto {

/// The magic bytes at the start of the file.
inline constexpr std::string_view kMagic("\0\xB5\0mosquitto db", 15);

struct StoredMessage {
  std::string_view topic;  // points into the file's text, or into Database::kept
  std::string_view payload;
  std::string properties;      // encoded like PublishView::forward_properties
  std::int64_t expires_s = 0;  // Unix time at which the message expires; 0: never
  codec::QoS qos = codec::QoS::at_most_once;
  bool retain = false;
};

/// The stage that the delivery of a message had reached.
enum class Progress : std::uint8_t {
  waiting,
  begun,     // sent, and not acknowledged: the client may have it
  received,  // the client has sent PUBREC (QoS 2 only)
};

struct QueuedMessage {
  std::uint64_t message = 0;  // key in Database::messages
  std::uint16_t packet_id = 0;
  codec::QoS qos = codec::QoS::at_most_once;
  Progress progress = Progress::waiting;
  std::uint32_t subscription_id = 0;  // 0: none
};

struct StoredSession {
  /// The user name that the client sent; empty: none. For a client without one, Mosquitto 2.0
  /// sometimes writes the name of an earlier client.
  std::string user;
  std::uint16_t port = 0;      // the port that the client last connected to
  std::uint32_t expiry_s = 0;  // Session Expiry Interval; kNeverExpires for an MQTT 3 client
  // Unix time at which the session expires. 0 if the client was still connected, or if the session
  // never expires.
  std::int64_t expires_at_s = 0;
  std::vector<QueuedMessage> queue;  // messages to be delivered to the client, in order
  /// QoS 2 publishes of the client that wait for its PUBREL.
  std::vector<QueuedMessage> incoming;
  std::vector<codec::Subscribe> subscriptions;  // Each has exactly one filter and no packet id
};

inline constexpr std::uint32_t kNeverExpires = 0xFFFF'FFFF;

struct Database {
  std::map<std::uint64_t, StoredMessage> messages;
  std::map<std::string, StoredSession, std::less<>> sessions;  // by client id
  std::vector<std::uint64_t> retained;                         // keys of `messages`
  // Number of entries left out because they are malformed or refer to a missing message.
  std::size_t skipped = 0;
  std::string damage;  // where and why reading stopped early; empty: the file is complete
  // Owns the messages' bytes when there is no file text to point into.
  std::deque<std::string> kept;
};

/// Fails if `text` is not a Mosquitto database of a supported version. `text` must outlive the
/// result.
Result<Database> read_database(std::string_view text);

// Helpers for reading the same state from other sources (tools/skald/sqlite_file.h).

struct Properties {
  std::string forward;                // encoded like PublishView::forward_properties
  std::uint32_t subscription_id = 0;  // 0: none
};
/// Decodes the properties of a PUBLISH with this topic; absent if anything is malformed. `encoded`
/// is length-prefixed, or empty.
std::optional<Properties> read_properties(std::string_view topic, std::string_view encoded);
/// Returns nullopt if the input is malformed. `options` is the Subscription Options byte (MQTT 5,
/// 3.8.3.1).
std::optional<codec::Subscribe> read_subscription(std::string filter, unsigned options,
                                                  std::uint32_t id);
/// `state` is a value of Mosquitto's enum mosquitto_msg_state.
Progress progress_of(unsigned state);

}  // namespace skald::mosquitto
