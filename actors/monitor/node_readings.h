// Takes the readings (mqtt/problems/readings.h) that the node's shared state has. Owned by the
// monitor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "actors/state/node_state.h"
#include "mqtt/problems/readings.h"

namespace skald::actors {

class NodeReadings {
 public:
  explicit NodeReadings(const NodeState& node) : node_(node) {}

  /// The caller adds `unanswered` and `clients`.
  problem::Readings take();

 private:
  const std::vector<std::string>& role_warnings(const records::TableRef& records);

  const NodeState& node_;
  // The warnings are computed again only when one of these two changes.
  setup::RulesRef files_;
  std::uint64_t revision_ = 0;
  std::vector<std::string> role_warnings_;
};

}  // namespace skald::actors
