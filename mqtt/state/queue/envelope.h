// The envelope: metadata about a message that an MQTT packet does not carry. Sinks and delayed
// messages need it.
//
// When the publisher's loop copies a message into such a queue, it prepends three user
// properties: `$sink` ("ID TIME QOS RETAIN"), `$client` and `$user`. A publisher cannot forge them,
// because its own properties come afterwards. TIME is in milliseconds, and may have three
// decimals. A `+` and Envelope::later_ms may follow it, or a `~` and Envelope::generation in hex.
//
// The id is stored with the message, so it stays the same in retries, backups and dead letters. Ids
// remain unique after a restore or `recover`, because they do not come from a stored counter.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/coding.h"
#include "mqtt/protocol/publication.h"

namespace skald::queue {

/// A version 7 UUID (RFC 9562) made of the time, 12 bits of `prefix`, and 62 of `bits`.
class Id {
 public:
  static constexpr std::size_t kSize = 36;

  Id(std::uint64_t now_ms, std::uint16_t prefix, std::uint64_t bits);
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
  std::uint16_t later_ms = 0;    ///< a target that takes only milliseconds adds this; see Stamps
  std::uint64_t generation = 0;  ///< auth::Generation; only of a delayed message

  std::uint64_t time_us() const { return time_ms * 1000 + micros; }
  void set_time_us(std::uint64_t us) {
    time_ms = us / 1000;
    micros = static_cast<std::uint16_t>(us % 1000);
  }
};

/// The id, time and publisher that a message gets once, for all of its sinks and streams.
struct Stamp {
  std::uint64_t id_bits = 0;
  std::uint64_t time_us = 0;  ///< wall time
  std::uint16_t later_ms = 0;
  std::string_view client_id{};
  std::string_view user{};
  /// The microseconds, so that ids sort like times. Backfills replace it for old messages.
  std::uint16_t id_prefix = static_cast<std::uint16_t>(time_us % 1000);

  Id id() const { return {time_us / 1000, id_prefix, id_bits}; }
};

/// Gives distinct times to messages, because a store with a key of topic and time would keep only
/// one message of a burst. This happens before the copies part, so that a stream has the same time
/// as each sink. A node's loops share the last times (broker::Shared::advance_time()).
struct Stamps {
  /// No time gets further ahead of the clock. Beyond that, times may repeat.
  static constexpr std::uint64_t kAheadMaxMs = 999;
  /// Topics share this many times for next_ms(). One more time is for next_us().
  static constexpr std::size_t kTopics = 4096;

  /// The node's place among the connected nodes. Each node has microseconds of its own: those that
  /// leave its rank when they are divided by `nodes`.
  std::uint64_t rank = 0;
  std::uint64_t nodes = 1;

  /// The time after `last_us` for a message that was received at `stamp_ms`. The microseconds count
  /// the messages. So consecutive times still differ when whole milliseconds are added to them, as
  /// for the rows of one message (mqtt/connectors/sink/shaper.h).
  std::uint64_t next_us(std::uint64_t last_us, std::uint64_t stamp_ms, std::uint64_t now_ms) const;
  /// The millisecond after the last one of the message's topic.
  static std::uint64_t next_ms(std::uint64_t last_ms, std::uint64_t time_ms);
};

/// The id of a message's row with this number. Row 0 has the id of the message. Requires: `number`
/// is below 2^14.
std::string id_of_row(std::string_view message_id, std::size_t number);

/// The most bytes that put_envelope() adds besides the client id and the user.
inline constexpr std::size_t kEnvelopeBytes = 97;

void put_envelope(std::string& properties, const Envelope& envelope);
/// Makes the envelope of this message.
void put_envelope(std::string& properties, const Stamp& stamp, const mqtt::PublicationInfo& info,
                  std::uint64_t generation = 0);
/// The Append::Head::author of a delayed message, with auth::number_of() its generation.
std::uint64_t author_of(std::string_view user, std::uint64_t number);
/// Removes the envelope from the head of `properties`. If there is none, returns false and changes
/// nothing.
bool take_envelope(std::string_view& properties, Envelope& envelope);

// From level 5 on, a stream keeps the Stamp in a short form before the message's properties. The
// message then has marks, so a publisher cannot forge it.

/// `properties` then holds the properties of `message`, whose `stamp_ms` is wall time.
void put_stamp(mqtt::PublicationView& message, std::string& properties, const Stamp& stamp);
/// The inverse. Absent, and without a change, if the message has none.
std::optional<Stamp> take_stamp(mqtt::PublicationView& message);

}  // namespace skald::queue
