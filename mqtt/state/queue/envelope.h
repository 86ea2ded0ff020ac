// The envelope: metadata about a message that an MQTT packet does not carry. Sinks and delayed
// messages need it.
//
// When the publisher's loop copies a message into such a queue, it prepends three user
// properties: `$sink` ("ID TIME QOS RETAIN"), `$client` and `$user`. A publisher cannot forge them,
// because its own properties come afterwards. TIME is in milliseconds, and may have three decimals.
//
// The id is stored with the message, so it stays the same in retries, backups and dead letters. Ids
// remain unique after a restore or `recover`, because they do not come from a stored counter.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/coding.h"

namespace skald::queue {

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
  std::uint16_t micros = 0;      ///< microseconds after `time_ms`, below 1000; see Stamps

  std::uint64_t time_us() const { return time_ms * 1000 + micros; }
  void set_time_us(std::uint64_t us) {
    time_ms = us / 1000;
    micros = static_cast<std::uint16_t>(us % 1000);
  }
};

/// Gives distinct, rising times to the messages that one loop puts into one sink's queue. The loop
/// knows only the millisecond, and a store with a key of topic and time would keep one message of a
/// burst. The microseconds count the messages. So the times of 1,000 consecutive messages still
/// differ when whole milliseconds are added to them, as for the rows of one message
/// (mqtt/connectors/sink/shaper.h).
class Stamps {
 public:
  /// The time in microseconds for a message that was received at `stamp_ms`. The first call begins
  /// the count at `random`, so that other loops seldom collide.
  std::uint64_t next_us(std::uint64_t stamp_ms, std::uint64_t random);

 private:
  /// A message that was held up for longer than this keeps its time, though later ones came first.
  static constexpr std::uint64_t kMaxShiftUs = 1'000'000;

  std::uint64_t count_ = 0;
  std::uint64_t last_us_ = 0;
};

/// The id of a message's row with this number. Row 0 has the id of the message. Requires: `number`
/// is below 2^14.
std::string id_of_row(std::string_view message_id, std::size_t number);

/// The most bytes that put_envelope() adds besides the client id and the user.
inline constexpr std::size_t kEnvelopeBytes = 97;

void put_envelope(std::string& properties, const Envelope& envelope);
/// Removes the envelope from the head of `properties`. If there is none, returns false and changes
/// nothing.
bool take_envelope(std::string_view& properties, Envelope& envelope);

}  // namespace skald::queue
