// The readings of each tenant that this node has seen, for operators. The monitor updates those
// that have changed, once a second. Thread-safe.
#pragma once

#include <mutex>

#include "mqtt/operations/admin/tenant_readings.h"

namespace skald::actors {

class SharedTenantReadings {
 public:
  void set(std::string_view tenant, const admin::TenantReadings& readings) {
    const std::lock_guard lock(mutex_);
    all_[std::string(tenant)] = readings;
  }
  void erase(const std::string& tenant) {
    const std::lock_guard lock(mutex_);
    all_.erase(tenant);
  }
  void clear() {
    const std::lock_guard lock(mutex_);
    all_.clear();
  }
  admin::ReadingsByTenant page(std::string_view first, std::size_t most) const {
    const std::lock_guard lock(mutex_);
    return admin::page_of(all_, first, most);
  }

 private:
  mutable std::mutex mutex_;
  admin::ReadingsByTenant all_;
};

}  // namespace skald::actors
