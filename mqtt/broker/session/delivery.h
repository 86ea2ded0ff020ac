// The options for delivering a publication to one receiver, and the encoded packets that all
// receivers share.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"

namespace skald::session {

/// Where the messages to one client come from. They take turns (send_scheduler.h).
enum class Source : std::uint8_t {
  own,     ///< the session's queue, in memory or in its inbox
  direct,  ///< direct messages to a transient session (mqtt/state/inbox/receipt.h)
  groups,
  streams,
  /// For new subscriptions. They have a place in the session's queue, and use its slots.
  retained,
};
inline constexpr std::size_t kSources = static_cast<std::size_t>(Source::retained) + 1;
constexpr unsigned bit_of(Source source) { return 1U << static_cast<unsigned>(source); }

/// Names a message in flight that stays with its source, which is told of the ack.
struct Claim {
  Source source = Source::own;  // Source::own: no claim
  std::uint64_t consumer = 0;   // the number of a group's consumer, or of a stream's reader
  std::uint64_t number = 0;
};

/// The options for delivering a publication to one client, merged over its matching subscriptions.
struct Delivery {
  codec::QoS granted = codec::QoS::at_most_once;
  bool retain = false;  // the RETAIN flag to send
  bool dup = false;     // the DUP flag; set by the session itself, never by callers
  // Ids of all matching subscriptions, in filter order.
  std::span<const std::uint32_t> subscription_ids{};
  const std::string* group = nullptr;  // the name of a shared group, for traces
  // True for a message for which Session::takes_retained() has returned true. It passes the queue,
  // and is not dropped for a slow client.
  bool owed = false;
  // If set, the message is skipped, because the session gets the same or a newer retained message
  // by another path. Used only for messages from an inbox.
  bool is_superseded = false;
};

/// Caches the encodings of one publication, each made when a receiver first needs it. They are
/// valid while that publication is being dispatched. reset() then reuses the buffers for the next
/// publication.
class WireForms {
 public:
  /// An encoded PUBLISH, without its payload if `payload_follows` is set. Each session copies
  /// `bytes`, then overwrites the first byte (QoS, RETAIN, DUP) and the packet id at
  /// `packet_id_offset`. That offset is 0 for QoS 0, which has no packet id.
  struct Form {
    std::string_view bytes;
    std::uint32_t packet_id_offset = 0;
    bool payload_follows = false;
    bool made = false;

    std::size_t packet_size(const mqtt::PublicationView& publication) const {
      return bytes.size() + (payload_follows ? publication.payload.size() : 0);
    }
  };

  /// Payloads of at least this size are written by reference instead of being copied again.
  static constexpr std::size_t kReferenceFrom = 2048;

  /// Switches to the next publication. Requires: `publication` outlives the uses of this object.
  void reset(mqtt::PublicationView& publication, mqtt::TimeMs now_ms) {
    publication_ = &publication;
    now_ms_ = now_ms;
    for (Form& form : forms_) form.made = false;
  }

  mqtt::PublicationView& publication() const { return *publication_; }
  mqtt::TimeMs now_ms() const { return now_ms_; }

  const Form& get(bool v5, bool with_packet_id) {
    const std::size_t index = (v5 ? 2U : 0U) + (with_packet_id ? 1U : 0U);
    if (!forms_[index].made) make(index);
    return forms_[index];
  }

 private:
  void make(std::size_t index);

  mqtt::PublicationView* publication_ = nullptr;
  mqtt::TimeMs now_ms_ = 0;
  std::array<Form, 4> forms_{};
  std::array<std::string, 4> buffers_{};
};

/// Returns the Message Expiry Interval to send to a v5 receiver [MQTT-3.3.2-6], or nullopt if the
/// message never expires.
std::optional<std::uint32_t> remaining_expiry_s(const mqtt::PublicationInfo& info,
                                                mqtt::TimeMs now_ms);

}  // namespace skald::session
