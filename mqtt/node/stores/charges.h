// What one replica has charged to its node's budgets.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "mqtt/node/stores/service.h"

namespace skald::stores {

class Charges {
 public:
  explicit Charges(Service& service) : service_(service) {}

  void follow(tenant::Ledger& ledger) {
    ledger.take_changed(charged_,
                        [&](const std::string& tenant) { set(tenant, ledger.get(tenant)); });
  }
  /// Call it when the replica is removed.
  void take_back() {
    for (const auto& [tenant, amount] : charged_) set(tenant, {});
  }

 private:
  void set(const std::string& tenant, tenant::Amount now) {
    const tenant::Amount before = std::exchange(charged_[tenant], now);
    if (before != now) service_.node().budgets().charge(tenant, before, now);
    service_.changed_tenants().insert(tenant);
  }

  Service& service_;
  std::map<std::string, tenant::Amount> charged_;
};

}  // namespace skald::stores
