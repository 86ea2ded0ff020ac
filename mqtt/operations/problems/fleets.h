// Notices that the clients of a tenant vanish from the whole cluster.
//
// Each node gossips how many clients its tenants have, so clients that only change their node do
// not count. Bound: a node tells of its kTenantsMax largest tenants.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/problems/symptoms.h"

namespace skald::problem {

/// The number of connected clients of each tenant that has any.
using ClientCounts = std::vector<std::pair<std::string, std::uint64_t>>;

class Fleets {
 public:
  static constexpr std::uint64_t kLeastLost = 20;
  /// The usual number is the highest of the last one or two such spans.
  static constexpr std::uint64_t kSpanMs = 300'000;
  /// After this time, the lower number counts as normal.
  static constexpr std::uint64_t kAcceptMs = 3'600'000;

  static std::string report_of(ClientCounts counts);
  /// Takes the report_of() each node, once a second. If one is unreadable, it judges nothing.
  void look(const std::vector<std::string_view>& reports, std::uint64_t now_ms, Symptoms& symptoms);
  void forget_if(auto is_gone) {
    std::erase_if(fleets_, [&is_gone](const auto& one) { return is_gone(one.first); });
  }

 private:
  struct Fleet {
    std::deque<std::uint64_t> recent;
    std::array<std::uint64_t, 2> highest{};  // in this span, and in the one before
    std::uint64_t span_ms = 0;               // when this span began

    std::uint64_t usual() const { return std::max(highest[0], highest[1]); }
  };

  std::map<std::string, Fleet> fleets_;
};

}  // namespace skald::problem
