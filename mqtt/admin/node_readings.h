// Takes the readings (mqtt/problems/readings.h) that admin::Node has. Owned by the monitor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "mqtt/admin/node.h"
#include "mqtt/problems/readings.h"

namespace skald::admin {

class NodeReadings {
 public:
  explicit NodeReadings(const Node& node) : node_(node) {}

  /// The caller adds those of Statistics::add_to(), and of the process.
  problem::Readings take();

 private:
  const std::vector<std::string>& role_warnings(const records::TableRef& records);

  const Node& node_;
  // The warnings are computed again only when one of these two changes.
  setup::RulesRef files_;
  std::uint64_t revision_ = 0;
  std::vector<std::string> role_warnings_;
};

}  // namespace skald::admin
