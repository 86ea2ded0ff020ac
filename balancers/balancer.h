// The list of balancers for each kind of store, with their names and planning functions.
//
// RangeBootstrap is not among them: it decides before there are any ranges (range_bootstrap.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "balancers/view.h"
#include "config/base/store_kind.h"
#include "config/options.h"
#include "kv/range/reply.h"

namespace skald::host {
class Store;
}

namespace skald::balancers {

struct Balancer {
  std::string name;  ///< as in the configuration
  bool is_enabled = true;
  /// A command is sent only after the balancer has kept proposing it for this long.
  std::uint64_t delay_us = 0;
  std::function<std::vector<Command>(const View&)> plan;
  /// For plug-ins only: the error that has permanently disabled plan(), or empty while it works.
  /// Read it on the thread that calls plan().
  std::shared_ptr<const std::string> failure = nullptr;
};

const config::StoreOptions& options_of(StoreKind store, const config::Options& options);
std::vector<Balancer> balancers_of(StoreKind store, const config::Options& options);

/// Submits a balancer's command to `store`, and calls `done` with the outcome. Call it on the
/// store's thread. A failed store drops the command without calling `done`.
void carry_out(const Command& command, host::Store& store,
               std::function<void(range::Outcome)> done);

}  // namespace skald::balancers
