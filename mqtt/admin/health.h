// The answers of `/readyz`, `/livez` and `skald ctl health`. Thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "actors/state/node_state.h"

namespace skald::actors {

inline constexpr const char* kPartIsSilent = "a loop or a store does not answer\n";

/// Reasons why the node should get no new clients, one per line; empty when it is ready.
inline std::string why_not_ready(const NodeState& node) {
  constexpr std::uint64_t kSilentUs = 5'000'000;
  if (!node.state().has_loops()) {
    const std::string what = node.waits_for.get();
    return what.empty() ? "starting\n" : what + "\n";
  }
  std::string why;
  for (const std::string& one : node::why_not_ready(node.state())) why += one + "\n";
  const std::uint64_t answered_us = node.answered_us.load(std::memory_order_relaxed);
  if (Clock::monotonic_us() - answered_us > kSilentUs) why += kPartIsSilent;
  return why;
}

}  // namespace skald::actors
