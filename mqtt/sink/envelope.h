// The envelope: metadata about a message that a sink needs, but that an MQTT packet does not carry.
//
// When the publisher's loop copies a message into a sink's queue, it prepends three user
// properties: `$sink` ("ID TIME QOS RETAIN"), `$client` and `$user`. A publisher cannot forge them,
// because its own properties come afterwards.
//
// The id is stored with the message, so it stays the same in retries, backups and dead letters. Ids
// remain unique after a restore or `recover`, because they do not come from a stored counter.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/coding.h"

namespace skald::sink {

/// True if this queue id (mqtt/queue/names.h) belongs to a sink's queue.
inline bool is_sink_queue(std::string_view id) { return id.starts_with("$share/sink:"); }

/// A version 7 UUID (RFC 9562) made of the time, the loop's index, and a counter. The counter gets
/// a random initial value when the loop starts.
class Id {
 public:
  static constexpr std::size_t kSize = 36;

  Id(std::uint64_t now_ms, std::uint16_t loop, std::uint64_t counter);
  std::string_view text() const { return {text_, kSize}; }

 private:
  char text_[kSize];
};

struct Envelope {
  std::string_view id{};
  std::uint64_t time_ms = 0;  ///< Unix time at which the node received the message
  std::uint8_t qos = 0;
  bool retain = false;
  std::string_view client_id{};  ///< the publisher's client id; empty if the broker published it
  std::string_view user{};       ///< empty: anonymous
};

void put_envelope(std::string& properties, const Envelope& envelope);
/// Removes the envelope from the head of `properties`. If there is none, returns false and changes
/// nothing.
bool take_envelope(std::string_view& properties, Envelope& envelope);

}  // namespace skald::sink
