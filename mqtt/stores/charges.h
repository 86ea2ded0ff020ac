// What one replica has charged to its node's budgets.
#pragma once

#include <string>
#include <utility>

#include "mqtt/tenant/storage_budgets.h"

namespace skald::stores {

class Charges {
 public:
  explicit Charges(tenant::StorageBudgets& budgets) : budgets_(budgets) {}

  /// Replaces all charges. Pass an empty ledger when the replica is removed.
  void set(const tenant::Ledger& ledger) {
    const tenant::Ledger::Entries& now = ledger.entries();
    for (const auto& [tenant, amount] : now) {
      const tenant::Amount before = std::exchange(charged_[tenant], amount);
      if (before != amount) budgets_.charge(tenant, before, amount);
    }
    if (charged_.size() == now.size()) return;
    std::erase_if(charged_, [&](const auto& one) {
      if (now.contains(one.first)) return false;
      budgets_.charge(one.first, one.second, {});
      return true;
    });
  }

 private:
  tenant::StorageBudgets& budgets_;
  tenant::Ledger::Entries charged_;
};

}  // namespace skald::stores
