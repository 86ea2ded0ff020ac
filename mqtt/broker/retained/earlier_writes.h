// The retained publishes of QoS 0 that the loops of the node had taken when a client sent its
// CONNECT. The client's CONNACK waits until they are stored.
//
// A script connects, retains a value at QoS 0, disconnects, and at once connects again to read or
// replace it. It has no ack to wait for, and on a broker with one thread it needs none. Bytes that
// a loop has not read yet can still be overtaken, and so can a write on another node.
//
// A value, owned by the connecting client's entry in Attachments. It is empty while no such publish
// is under way.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "mqtt/broker/interface/node.h"

namespace skald::broker {

class EarlierWrites {
 public:
  /// The longest wait, because a client can do much without the retain range.
  static constexpr mqtt::TimeMs kTimeoutMs = 100;
  /// No message tells of the progress of other loops, so a waiting loop looks this often.
  static constexpr std::uint64_t kLookUs = 1000;

  EarlierWrites() = default;
  EarlierWrites(const Node& node, mqtt::TimeMs now_ms) : until_ms_(now_ms + kTimeoutMs) {
    for (std::uint16_t loop = 0; loop < node.loops; ++loop) {
      const RetainedWrites writes = node.shared.retained_writes(loop);
      if (writes.done < writes.taken) open_.emplace_back(loop, writes.taken);
    }
  }

  /// True if they are stored or refused, or the time is up.
  bool are_over(const Node& node, mqtt::TimeMs now_ms) {
    std::erase_if(open_, [&node](const auto& one) {
      return node.shared.retained_writes(one.first).done >= one.second;
    });
    return open_.empty() || now_ms >= until_ms_;
  }

 private:
  std::vector<std::pair<std::uint16_t, std::uint64_t>> open_;  // a loop, and its `taken`
  mqtt::TimeMs until_ms_ = 0;
};

}  // namespace skald::broker
