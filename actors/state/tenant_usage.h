// Tracks each tenant's usage against its tenant-wide limits. Shared by all loops and stores of this
// node.
//
// Wraps the counters of mqtt/access/tenant/usage.h in a lock. It is called when a connection or
// subscription begins or ends. A publish takes the lock only if its tenant has a limit on
// publishing.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "config/options.h"
#include "mqtt/access/tenant/totals.h"
#include "mqtt/access/tenant/usage.h"
#include "mqtt/access/tenant/user_rates.h"

namespace skald::actors {

class TenantUsage final : public tenant::Totals {
 public:
  void set_limits(const config::Options& options) {
    const std::lock_guard lock(mutex_);
    usage_.clear_limits();
    for (const config::TenantOptions& tenant : options.tenants) {
      usage_.set_limits(tenant.name, tenant.settings);
    }
  }
  bool take(std::string_view tenant, Total total) override {
    const std::lock_guard lock(mutex_);
    return usage_.take(tenant, total);
  }
  bool take_connection(std::string_view tenant, bool is_shared) override {
    const std::lock_guard lock(mutex_);
    return usage_.take_connection(tenant, is_shared);
  }
  std::uint64_t free_connections() override {
    const std::lock_guard lock(mutex_);
    return usage_.connections().free();
  }
  void set_connections_max(std::uint64_t most) {
    const std::lock_guard lock(mutex_);
    usage_.connections().resize(most);
  }
  /// The clients of this node that have logged in.
  tenant::BudgetUse connections() {
    const std::lock_guard lock(mutex_);
    return usage_.connections().use();
  }
  void add(std::string_view tenant, Total total) override {
    const std::lock_guard lock(mutex_);
    usage_.add(tenant, total);
  }
  void give_back(std::string_view tenant, Total total) override {
    const std::lock_guard lock(mutex_);
    usage_.give_back(tenant, total);
  }
  bool spend(std::string_view tenant, Total rate, std::uint64_t amount,
             std::uint64_t now_ms) override {
    const std::lock_guard lock(mutex_);
    return usage_.spend(tenant, rate, amount, now_ms);
  }
  bool spend_of_user(std::string_view tenant, std::string_view user, std::uint64_t bytes,
                     std::uint64_t per_second, std::uint64_t now_ms) override {
    const std::lock_guard lock(mutex_);
    return users_.spend(tenant, user, bytes, per_second, now_ms);
  }

  bool reserve(std::string_view tenant, Total total, std::uint64_t amount = 1,
               std::uint64_t beyond = 0) override {
    const std::lock_guard lock(mutex_);
    return usage_.reserve(tenant, total, amount, beyond);
  }
  void release(std::string_view tenant, Total total, std::uint64_t amount = 1) override {
    const std::lock_guard lock(mutex_);
    usage_.release(tenant, total, amount);
  }
  std::uint64_t limit(std::string_view tenant, Total total) override {
    const std::lock_guard lock(mutex_);
    return usage_.limit(tenant, total);
  }
  bool exhausted(std::string_view tenant, Total total, std::uint64_t amount = 1) override {
    const std::lock_guard lock(mutex_);
    return usage_.exhausted(tenant, total, amount);
  }
  void stored(std::string_view tenant, Total total, std::int64_t difference) {
    const std::lock_guard lock(mutex_);
    usage_.stored(tenant, total, difference);
  }
  void led(std::string_view tenant, Total total, std::int64_t difference) {
    const std::lock_guard lock(mutex_);
    usage_.led(tenant, total, difference);
  }
  void set_has_all(bool has_all) {
    const std::lock_guard lock(mutex_);
    usage_.set_has_all(has_all);
  }
  std::optional<tenant::UseNews> news(std::uint64_t now_ms) {
    const std::lock_guard lock(mutex_);
    return usage_.news(now_ms);
  }
  void leave() {
    const std::lock_guard lock(mutex_);
    usage_.leave();
  }
  void heard(NodeId node, tenant::NodeUse use) {
    const std::lock_guard lock(mutex_);
    usage_.heard(node, std::move(use));
  }
  void heard_changes(NodeId node, const tenant::NodeUse& changes) {
    const std::lock_guard lock(mutex_);
    usage_.heard_changes(node, changes);
  }
  std::vector<tenant::Usage::Limited> limited(std::size_t tenants_max,
                                              std::string_view first = {}) {
    const std::lock_guard lock(mutex_);
    return usage_.limited(tenants_max, first);
  }

 private:
  std::mutex mutex_;
  tenant::Usage usage_;
  tenant::UserRates users_;
};

}  // namespace skald::actors
