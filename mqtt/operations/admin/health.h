// The answers of `/readyz`, `/livez` and `skald ctl health`. Any thread may ask.
#pragma once

#include <cstdint>
#include <string>

#include "mqtt/operations/admin/node.h"

namespace skald::admin {

inline constexpr const char* kPartIsSilent = "a loop or a store does not answer\n";

/// The time since all loops and stores have answered the monitor.
inline std::uint64_t silent_us(const Node& node) {
  const std::uint64_t answered_us = node.answered_us();  // first, because it may advance
  return node.monotonic_us() - answered_us;
}

/// False if a loop or a store has hung for so long that only a restart helps.
inline bool is_alive(const Node& node) {
  constexpr std::uint64_t kHungUs = 20'000'000;
  return !node.state().has_loops() || silent_us(node) < kHungUs;
}

/// Reasons why the node should get no new clients, one per line; empty when it is ready.
inline std::string why_not_ready(const Node& node) {
  constexpr std::uint64_t kSilentUs = 5'000'000;
  if (!node.state().has_loops()) {
    const std::string what = node.waits_for();
    return what.empty() ? "starting\n" : what + "\n";
  }
  std::string why;
  for (const std::string& one : node::why_not_ready(node.state())) why += one + "\n";
  if (silent_us(node) > kSilentUs) why += kPartIsSilent;
  return why;
}

}  // namespace skald::admin
