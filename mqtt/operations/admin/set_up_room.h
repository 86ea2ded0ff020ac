// Bounds what tenants' tokens add to the set-up, so that `export` stays possible for the operator.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "config/base/result.h"
#include "mqtt/operations/admin/node.h"

namespace skald::admin {

class Question;

/// An upper bound on the bytes that `export` prints. It visits each definition, but reads no text.
std::size_t set_up_bytes_at_most(const Node& node);

/// The dispatcher of each node has one.
class SetUpRoom {
 public:
  /// Fails if a command of a tenant's token would let the tenant's queues and streams take more
  /// than half of config::kMaxSetUpBytes.
  Status admit(const Question& command, const Node& node);

 private:
  /// The bytes that each tenant may add before its queues and streams are counted again.
  std::map<std::string, std::size_t> credits_;
};

}  // namespace skald::admin
