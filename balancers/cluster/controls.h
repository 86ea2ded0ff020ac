// The settings by which operators steer the balancers of all nodes: on/off switches, numeric
// parameters, and node drains.
//
// A part of Cluster (cluster.h). The settings are stored in the dist range. This class only
// validates an operator's command. The caller commits the result of take_change(), and then answers
// the operator.
//
// The counts of voters and learners are always such settings, so that all leaders agree on them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "balancers/balancer.h"
#include "balancers/cluster/ready.h"
#include "balancers/node_removal.h"
#include "config/base/result.h"

namespace skald::cluster {

class Controls {
 public:
  /// The arguments must outlive this object.
  Controls(const config::Options& options, const Environment& environment, Ready& ready)
      : options_(options), environment_(environment), ready_(ready) {
    take_numbers();
  }

  /// Registers a balancer that runs on this node. Returns its name for operators:
  /// "inbox.range_leader".
  std::string add(StoreKind store, const balancers::Balancer& balancer);
  /// True if the balancer should run on this node. An operator's switch overrides the
  /// configuration, and a balancer that has failed is always off.
  bool is_on(const std::string& balancer) const;
  std::vector<std::string> switched_off() const;
  /// Those of them that the configuration has on, each with the reason.
  std::map<std::string, std::string> interrupted() const;
  Result<std::string> switch_balancer(const std::string& balancer, bool on);
  /// Switches a balancer off on this node only, until the node restarts or this is called with `on`
  /// set. It needs no commit, so it works without a quorum.
  Result<std::string> switch_here(const std::string& balancer, bool on);
  /// Changes a numeric setting of a balancer, and returns all its settings as text. An empty
  /// `value` restores the configured value. If `setting` is empty too, nothing is changed.
  Result<std::string> tune(const std::string& balancer, const std::string& setting,
                           const std::string& value);
  struct Number {
    std::string balancer;
    std::string name;
    std::uint32_t value = 0;
    std::uint32_t configured = 0;
    bool is_tuned = false;
  };
  /// Returns every setting that tune() can change.
  std::vector<Number> numbers() const;
  std::uint32_t time_scale() const { return options_.cluster.time_scale; }
  const std::string& leader_zone() const { return options_.cluster.leader_zone; }
  /// The configured options, overridden by tune().
  const config::StoreOptions& options(StoreKind store) const {
    return balancers::options_of(store, tuned_);
  }

  /// See balancers::View::spreads.
  static bool spreads(StoreKind store) { return store == StoreKind::inbox; }
  balancers::ReplicaCount count(StoreKind store) const {
    return balancers::count_of(options(store), spreads(store));
  }
  /// False while the cluster may have other counts than count().
  bool knows_counts(StoreKind store) const;
  /// The counts that the cluster has no record of yet, with their first values: those of this
  /// node's file, unless that would take a voter from one of `ranges`.
  Settings first_counts(StoreKind store, const balancers::Ranges& ranges) const;

  /// The rate at which `node` is being drained, in clients per second; nullopt if it is not
  /// drained.
  std::optional<std::uint32_t> drain_rate(NodeId node) const;
  void set_drain(NodeId node, std::optional<std::uint32_t> rate);

  /// Changes a setting, on condition that it still has the value that find() returns now.
  void replace(const std::string& name, std::string value);

  struct Change {
    std::string name;
    std::string value;                      ///< empty: deletes the setting
    std::optional<std::string> expected{};  ///< see records::Change
  };
  /// The change that the last command has made, if any.
  std::optional<Change> take_change() { return std::exchange(change_, std::nullopt); }
  /// Applies the committed settings.
  void follow();
  /// Null if there is no such setting.
  const std::string* find(const std::string& name) const;
  bool are_settings_current() const { return are_settings_current_; }
  /// True if this node has seen up-to-date settings at least once since it started.
  bool knows_settings() const { return knows_settings_; }

 private:
  struct Known {
    bool is_enabled = true;
    std::shared_ptr<const std::string> failure;
  };

  Status check(const std::string& balancer) const;
  Status change_number(const std::string& balancer, const std::string& setting,
                       const std::string& value);
  void take_numbers();
  void warn_of_file(const Settings& before);

  const config::Options& options_;
  const Environment& environment_;
  Ready& ready_;
  std::map<std::string, Known> balancers_;
  // The configuration with the changes made by tune(). Only its store options are filled in.
  config::Options tuned_;
  Settings settings_;
  bool knows_settings_ = false;
  bool are_settings_current_ = false;
  std::set<std::string> off_here_;
  std::optional<Change> change_;
};

}  // namespace skald::cluster
