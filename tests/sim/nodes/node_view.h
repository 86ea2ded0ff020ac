// Shows a simulated node to operations, as actors/state/node_view.h shows a real one. It outlives
// the node's processes.
#pragma once

#include "mqtt/operations/admin/node.h"
#include "tests/sim/nodes/mqtt_node_parts.h"

namespace skald::sim {

class MqttNode::View final : public admin::Node {
 public:
  /// What the monitor of the present process has published.
  struct Published {
    std::uint64_t answered_us = 0;
    admin::ReadingsByTenant readings{};
    std::shared_ptr<const std::vector<admin::NodeStats>> history{};
    std::shared_ptr<const std::vector<tenant::BudgetOutlook>> outlook{};
  };

  explicit View(MqttNode& node) : node_(node) {}

  const config::Options& options() const override { return node_.options_.config; }
  NodeId id() const override { return node_.id_; }
  LivenessEpoch epoch() const override { return node_.epoch_; }
  std::size_t loops() const override { return node_.options_.loops; }
  bool has_cluster() const override { return !node_.alone(); }

  std::uint64_t now_ms() const override { return node_.wall_us() / kMillisecond; }
  std::uint64_t wall_ms() const override { return node_.time_of_day_ms(); }
  WallTime wall_time() const override { return node_.wall_time(); }
  std::uint64_t monotonic_us() const override { return node_.monotonic_us(); }
  std::uint64_t cluster_us() const override { return monotonic_us(); }
  std::uint64_t random() const override { return node_.random_.next(); }

  node::State state() const override { return node_.state(); }
  std::string waits_for() const override { return node_.serves_ ? "" : node_.waits_for_; }
  bool has_lease() const override { return node_.up_ && node_.leases().may_act(); }
  std::uint64_t answered_us() const override { return published.answered_us; }
  std::uint32_t level() const override { return node_.level_; }

  setup::RulesRef rules() const override { return node_.rules_.rules(); }
  std::shared_ptr<const setup::FileOutcome> file_outcome() const override {
    return node_.file_outcome;
  }
  records::TableRef records() const override { return node_.records_; }
  dispatch::ReceiverTries receivers() const override {
    dispatch::ReceiverTries tries;
    std::uint64_t none = 0;
    if (node_.up_) node_.receivers_->refresh(tries, none);
    return tries;
  }
  std::shared_ptr<const retain::RetainSnapshot> retained() const override {
    std::uint64_t none = 0;
    return node_.newer_retained(none);
  }

  tenant::StorageBudgets& budgets() const override { return *node_.budgets_; }
  std::vector<tenant::Usage::Limited> limited(std::string_view tenant) const override {
    return node_.totals_->usage().limited(1, tenant);
  }
  admin::ReadingsByTenant readings(std::string_view first, std::size_t most) const override {
    return admin::page_of(published.readings, first, most);
  }
  std::shared_ptr<const std::vector<admin::NodeStats>> history() const override {
    return published.history;
  }
  std::shared_ptr<const std::vector<tenant::BudgetOutlook>> outlook() const override {
    return published.outlook;
  }

  Published published;

 private:
  MqttNode& node_;
};

}  // namespace skald::sim
