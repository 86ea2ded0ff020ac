// The node's budgets of stored state (mqtt/access/tenant/storage_budgets.h) behind a lock, for all
// its threads.
#pragma once

#include <mutex>

#include "mqtt/access/tenant/storage_budgets.h"

namespace skald::actors {

class SharedBudgets final : public tenant::StorageBudgets {
 public:
  void charge(std::string_view tenant, tenant::Amount before, tenant::Amount now) override {
    const std::lock_guard lock(mutex_);
    StorageBudgets::charge(tenant, before, now);
  }
  void count_inbox_replicas(int more) override {
    const std::lock_guard lock(mutex_);
    StorageBudgets::count_inbox_replicas(more);
  }
  void count_stores_behind(int more) override {
    const std::lock_guard lock(mutex_);
    StorageBudgets::count_stores_behind(more);
  }
  void set_backlog(const std::string& tenant, const std::string& inbox,
                   tenant::Amount held) override {
    const std::lock_guard lock(mutex_);
    StorageBudgets::set_backlog(tenant, inbox, held);
  }
  tenant::Room room(std::string_view tenant, tenant::Place place) override {
    const std::lock_guard lock(mutex_);
    return StorageBudgets::room(tenant, place);
  }
  std::vector<Notice> measure(const Measurement& now) override {
    const std::lock_guard lock(mutex_);
    return StorageBudgets::measure(now);
  }
  std::string report() const override {
    const std::lock_guard lock(mutex_);
    return StorageBudgets::report();
  }
  void hear(const std::map<NodeId, std::string_view>& reports) override {
    const std::lock_guard lock(mutex_);
    StorageBudgets::hear(reports);
  }
  void await_only(const std::set<NodeId>& awaited) override {
    const std::lock_guard lock(mutex_);
    StorageBudgets::await_only(awaited);
  }
  std::vector<NodeBudgets> nodes() const override {
    const std::lock_guard lock(mutex_);
    return StorageBudgets::nodes();
  }
  std::pair<tenant::Amount, tenant::Amount> free_and_held(std::string_view tenant) const override {
    const std::lock_guard lock(mutex_);
    return StorageBudgets::free_and_held(tenant);
  }
  std::uint64_t disk_held(std::uint64_t most) const override {
    const std::lock_guard lock(mutex_);
    return StorageBudgets::disk_held(most);
  }

 private:
  mutable std::mutex mutex_;
};

}  // namespace skald::actors
