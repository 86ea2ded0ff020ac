// Shows the node's shared state to operations. It has no state of its own, and is thread-safe.
#pragma once

#include "actors/process/entropy.h"
#include "actors/state/node_state.h"
#include "mqtt/operations/admin/node.h"

namespace skald::actors {

class NodeView final : public admin::Node {
 public:
  explicit NodeView(NodeState& node) : node_(node) {}

  const config::Options& options() const override { return node_.options; }
  NodeId id() const override { return node_.epoch.node; }
  LivenessEpoch epoch() const override { return node_.epoch; }
  std::size_t loops() const override { return node_.connections.size(); }
  bool has_cluster() const override { return node_.network != nullptr; }

  std::uint64_t now_ms() const override { return node_.clock.now_ms(); }
  std::uint64_t wall_ms() const override { return node_.clock.time_of_day_ms(); }
  WallTime wall_time() const override { return Clock::wall_time(); }
  std::uint64_t monotonic_us() const override { return Clock::monotonic_us(); }
  std::uint64_t cluster_us() const override { return Clock::cluster_us(); }
  std::uint64_t random() const override { return random_u64(); }

  node::State state() const override { return node_.state(); }
  std::string waits_for() const override { return node_.waits_for.get(); }
  bool has_lease() const override { return node_.has_lease(); }
  std::uint64_t answered_us() const override { return node_.answered_us; }
  std::uint32_t level() const override { return node_.level; }

  setup::RulesRef rules() const override { return node_.tenant_rules.newest(); }
  std::shared_ptr<const setup::FileOutcome> file_outcome() const override {
    return node_.file_outcome.newest();
  }
  records::TableRef records() const override { return node_.records.newest(); }
  dispatch::ReceiverTries receivers() const override {
    dispatch::ReceiverTries tries;
    std::uint64_t none = 0;
    node_.receivers.refresh(tries, none);
    return tries;
  }
  std::shared_ptr<const retain::RetainSnapshot> retained() const override {
    std::uint64_t none = 0;
    return node_.retained.newer(none);
  }

  tenant::StorageBudgets& budgets() const override { return node_.budgets; }
  std::vector<tenant::Usage::Limited> limited(std::string_view tenant) const override {
    return node_.usage.limited(1, tenant);
  }
  admin::ReadingsByTenant readings(std::string_view first, std::size_t most) const override {
    return node_.readings.page(first, most);
  }
  std::shared_ptr<const std::vector<admin::NodeStats>> history() const override {
    return node_.stats.newest();
  }
  std::shared_ptr<const std::vector<tenant::BudgetOutlook>> outlook() const override {
    return node_.outlook.newest();
  }

 private:
  NodeState& node_;
};

}  // namespace skald::actors
