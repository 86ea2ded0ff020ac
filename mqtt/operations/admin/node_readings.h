// Takes the readings (mqtt/operations/problems/readings.h) that admin::Node has. Owned by the
// monitor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/problems/readings.h"

namespace skald::admin {

class NodeReadings {
 public:
  explicit NodeReadings(const Node& node) : node_(node) {}

  /// The caller adds those of Statistics::add_to(), and of the process.
  problem::Readings take();

 private:
  const std::vector<std::string>& role_warnings(const records::TableRef& records);
  void follow_tokens(const records::Table& records, std::int64_t now_s);

  const Node& node_;
  // The warnings are computed again only when one of these two changes.
  setup::RulesRef files_;
  std::uint64_t revision_ = 0;
  std::vector<std::string> role_warnings_;
  // Likewise the tokens.
  setup::RulesRef token_files_;
  std::uint64_t token_revision_ = 0;
  std::shared_ptr<const problem::Readings::Tokens> tokens_;
};

}  // namespace skald::admin
