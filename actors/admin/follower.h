// An operator looks at messages while they are published: an MQTT client of the node's own, which
// subscribes with QoS 0. It costs the node what any other such subscriber does.
//
// A pure value: bytes in and out, and messages. It takes all that the node sends at once, so that
// publishers need not wait for it, and tells at most kPerSecondMax messages a second; the others
// are only counted. Bounds: the node sends no packet
// above kPacketMax, and the caller takes the messages after each call.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/admin/questions.h"
#include "mqtt/codec/decoder.h"
#include "mqtt/codec/packets.h"

namespace skald::admin {

class Follower {
 public:
  static constexpr std::uint64_t kPerSecondMax = 100;
  static constexpr std::uint32_t kPacketMax = 1 << 20;

  /// `number`: goes into its client id, which no client of any node may have.
  Follower(FollowTopic question, std::uint64_t number);

  /// Bytes for the node.
  std::string take_output() { return std::exchange(out_, {}); }
  void received(std::string_view bytes, std::uint64_t now_ms);
  /// To be called every few seconds: the node may have a keep-alive of its own.
  void ping();
  std::vector<RetainedMessage> take_messages() { return std::exchange(messages_, {}); }
  /// Messages that were too many to tell, since the last call.
  std::uint64_t take_left_out() { return std::exchange(left_out_, 0); }
  /// The node refuses: in words. Empty: it does not.
  const std::string& refusal() const { return refusal_; }

 private:
  void take(const codec::Frame& frame, std::uint64_t now_ms);
  void take_publish(const codec::Frame& frame, std::uint64_t now_ms);
  void subscribe();

  const FollowTopic question_;
  std::string in_;
  std::string out_;
  std::string refusal_;
  std::vector<RetainedMessage> messages_;
  std::uint64_t second_ = 0;  // the present one
  std::uint64_t told_ = 0;    // in it
  std::uint64_t left_out_ = 0;
};

}  // namespace skald::admin
