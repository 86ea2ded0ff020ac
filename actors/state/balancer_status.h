// The last decision of each balancer of a node, for operators.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/operations/admin/operations/ranges.h"

namespace skald::actors {

/// Records whether each balancer is on, and its last decision with the outcome. Thread-safe.
class BalancerStatus {
 public:
  void set_on(const std::string& name, bool on) {
    const std::lock_guard lock(mutex_);
    entry(name).on = on;
  }
  void decided(const std::string& name, std::uint64_t now_ms, std::string decision,
               std::string reason) {
    const std::lock_guard lock(mutex_);
    admin::BalancerInfo& seen = entry(name);
    seen.decided_ms = now_ms;
    seen.decision = std::move(decision);
    seen.reason = std::move(reason);
    seen.outcome = "asked";
  }
  void answered(const std::string& name, std::string outcome) {
    const std::lock_guard lock(mutex_);
    entry(name).outcome = std::move(outcome);
  }
  std::vector<admin::BalancerInfo> all() const {
    const std::lock_guard lock(mutex_);
    std::vector<admin::BalancerInfo> seen;
    for (const auto& [name, one] : seen_) seen.push_back(one);
    return seen;
  }

 private:
  admin::BalancerInfo& entry(const std::string& name) {
    admin::BalancerInfo& seen = seen_[name];
    seen.name = name;
    return seen;
  }

  mutable std::mutex mutex_;
  std::map<std::string, admin::BalancerInfo> seen_;
};

}  // namespace skald::actors
