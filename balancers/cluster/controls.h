// The settings by which operators steer the balancers of all nodes: switches, numbers and drains.
//
// A part of Cluster (cluster.h). They are settings of the gossip (gossip/settings.h), so a node
// learns them again after a restart. Each command returns its answer for the operator.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "balancers/balancer.h"
#include "balancers/cluster/ready.h"
#include "config/base/result.h"

namespace skald::cluster {

class Controls {
 public:
  /// The references outlive it.
  Controls(const config::Options& options, gossip::Gossip& gossip, const Environment& environment,
           Ready& ready)
      : options_(options), gossip_(gossip), environment_(environment), ready_(ready) {
    take_numbers();
  }

  /// A balancer that runs on this node. Returns its name for operators: "inbox.range_leader".
  std::string add(StoreKind store, const balancers::Balancer& balancer);
  /// An operator's switch overrides the configuration. A balancer that has failed is off.
  bool is_on(const std::string& balancer) const;
  std::vector<std::string> switched_off() const;
  Result<std::string> switch_balancer(const std::string& balancer, bool on);
  /// Without `setting` and `value` it only tells. An empty value is the configured one.
  Result<std::string> tune(const std::string& balancer, const std::string& setting,
                           const std::string& value);
  /// As configured, or as tuned.
  const config::StoreOptions& options(StoreKind store) const {
    return balancers::options_of(store, tuned_);
  }

  /// Clients a second; nothing: the node is not drained.
  std::optional<std::uint32_t> drain_rate(NodeId node) const;
  Status set_drain(NodeId node, std::optional<std::uint32_t> rate);

  /// Any setting of the cluster.
  Status change(const std::string& key, std::string value);
  /// Follows the settings that gossip has brought.
  void follow();

 private:
  struct Known {
    bool is_enabled = true;
    std::shared_ptr<const std::string> failure;
  };

  Status check(const std::string& balancer) const;
  Status change_number(const std::string& balancer, const std::string& setting,
                       const std::string& value);
  void take_numbers();

  const config::Options& options_;
  gossip::Gossip& gossip_;
  const Environment& environment_;
  Ready& ready_;
  std::map<std::string, Known> balancers_;
  config::Options tuned_;  // only those of stores
  std::uint64_t followed_hash_ = 0;
};

}  // namespace skald::cluster
