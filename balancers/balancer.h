// The balancers of the stores of one kind: their names, and how they plan.
//
// RangeBootstrap is not among them: it decides before there are any ranges. What an older epoch
// left behind is removed by the stores themselves, on proof only (RedundantEpochRemoval, see
// kv/range/host_messages.cc).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "balancers/view.h"
#include "config/options.h"

namespace skald::balancers {

struct Balancer {
  std::string name;  ///< as in the configuration
  bool is_enabled = true;
  /// How long a command has to be wanted before it leaves.
  std::uint64_t patience_us = 0;
  std::function<std::vector<Command>(const View&)> plan;
  /// Of a plug-in: why plan() has given up for good; empty while it works. Same thread as plan().
  std::shared_ptr<const std::string> failure = nullptr;
};

/// `may_split`: not for dist and retain, of which every node has everything anyway.
std::vector<Balancer> balancers_of(const config::StoreOptions& options, bool may_split);

}  // namespace skald::balancers
