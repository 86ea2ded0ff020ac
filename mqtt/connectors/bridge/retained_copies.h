// Tells the retained messages that follow a SUBSCRIBE from live ones.
//
// A bridge asks for Retain As Published, so both have RETAIN. A *copy* is the first such message of
// its topic after a SUBSCRIBE that has asked for them. MQTT does not mark the last one, so they end
// when none has come for kQuietMs.
//
// Bound: it remembers kTopicsMax topics until then; messages of further ones count as live.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_set>

#include "mqtt/protocol/topic/topic.h"

namespace skald::bridge {

class RetainedCopies {
 public:
  static constexpr std::uint64_t kQuietMs = 5000;
  static constexpr std::size_t kTopicsMax = 1'000'000;

  /// Call this for each SUBSCRIBE that asks for the retained messages.
  void asked(const std::string& filter, std::uint64_t now_ms) {
    if (!filters_.insert(filter).second) seen_.clear();
    last_ms_ = now_ms;
  }
  /// Call this for each message with RETAIN that the bridge has dealt with.
  void seen(std::string_view topic, std::uint64_t now_ms) {
    if (!is_copy(topic)) return;
    seen_.insert(std::hash<std::string_view>{}(topic));
    last_ms_ = now_ms;
  }
  bool is_copy(std::string_view topic) const {
    return seen_.size() < kTopicsMax && !seen_.contains(std::hash<std::string_view>{}(topic)) &&
           std::ranges::any_of(
               filters_, [topic](const auto& one) { return topic::matches(one, topic); });
  }
  /// `is_subscribing`: a SUBACK is still to come.
  void tick(bool is_subscribing, std::uint64_t now_ms) {
    if (is_subscribing) last_ms_ = now_ms;
    if (now_ms >= last_ms_ + kQuietMs) *this = {};
  }

 private:
  std::unordered_set<std::string> filters_;
  std::unordered_set<std::size_t> seen_;
  std::uint64_t last_ms_ = 0;
};

}  // namespace skald::bridge
