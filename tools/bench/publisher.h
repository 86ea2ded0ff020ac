// The MQTT state of one publisher: its send window, packet ids and pending acks. It writes complete
// packets into a buffer, and does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/bench/frames.h"
#include "tools/bench/options.h"
#include "tools/bench/payload.h"
#include "tools/bench/plan.h"

namespace skald::bench {

/// The schedule of a rate-limited run. Counted over all publishers, message k is due at start_ns +
/// k * step_ns, and is sent by publisher k % publishers. A step of 0 means full speed.
struct Pace {
  std::int64_t start_ns = 0;
  double step_ns = 0;
  std::uint32_t publishers = 1;

  std::int64_t due_ns(std::uint64_t sequence, std::uint32_t publisher) const {
    const auto k = static_cast<double>(sequence * publishers + publisher);
    return start_ns + static_cast<std::int64_t>(k * step_ns);
  }
};

class Publisher {
 public:
  /// `plan` must outlive the publisher. `number` is its index in plan.topics.
  Publisher(const Options& options, const PayloadFormat& format, const Plan& plan,
            std::uint32_t number);

  /// Limits the send window to the Receive Maximum that the broker announced in CONNACK.
  void limit_window(std::uint16_t receive_maximum);
  /// Publishes with a topic alias from now on. Requires: the topic is constant (has no %t).
  void use_alias();

  /// Allows sending the messages whose sequence number is below `sequence`.
  void allow_until(std::uint64_t sequence) { allowed_ = sequence; }
  std::uint64_t allowed_until() const { return allowed_; }
  bool may_send() const { return sent_ < allowed_ && in_flight_ < window_; }

  /// The maximum size of one of this publisher's PUBLISH packets.
  std::size_t frame_bytes() const { return head_bytes_max_ + payload_bytes_; }
  /// Writes PUBLISH packets at `to` while they fit into `room` bytes and may_send() holds. Returns
  /// the end of the written bytes.
  char* fill(char* to, std::size_t room, std::int64_t now_ns, const Pace& pace);

  struct Acked {
    bool release = false;  // the caller must answer with PUBREL
    bool done = false;     // the ack completed a message that was sent at sent_ns
    std::int64_t sent_ns = 0;
  };
  Acked on_ack(codec::PacketType type, std::uint16_t packet_id, std::uint8_t reason);

  std::uint32_t number() const { return number_; }
  std::uint64_t sent() const { return sent_; }
  std::uint64_t acked() const { return acked_; }  // excludes refused messages
  std::uint64_t refused() const { return refused_; }
  std::uint64_t in_flight() const { return in_flight_; }
  /// The number of acks that matched no message in flight.
  std::uint64_t unmatched() const { return unmatched_; }

 private:
  struct Slot {
    std::int64_t sent_ns = 0;
    std::uint16_t packet_id = 0;
    codec::PacketType awaits = codec::PacketType::reserved;  // next ack; `reserved` in a free slot
  };

  Slot& free_slot();

  const PayloadFormat& format_;
  const Plan& plan_;
  // Offset of the packet id in head_. This field must be declared before head_, whose initialiser
  // sets it.
  std::size_t packet_id_at_ = 0;
  std::string head_;
  // Header of the first PUBLISH, which defines the topic alias. Empty once it is sent, or if no
  // alias is used.
  std::string first_head_;
  std::size_t first_packet_id_at_ = 0;
  std::size_t head_bytes_max_ = 0;
  std::uint32_t payload_bytes_;
  std::uint32_t number_;
  std::uint32_t run_id_;
  codec::Version version_;
  codec::QoS qos_;
  bool retain_;
  std::size_t digits_at_ = Numbering::kAbsent;  // offset in head_ of the topic's %t digits
  std::uint32_t window_;
  std::uint16_t next_id_ = 1;
  // Messages in flight, indexed by packet id modulo the vector's size. The size is a power of two
  // larger than window_.
  std::vector<Slot> slots_;
  std::uint64_t allowed_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t acked_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t unmatched_ = 0;
  std::uint32_t in_flight_ = 0;
};

}  // namespace skald::bench
