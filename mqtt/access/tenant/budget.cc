#include "mqtt/access/tenant/budget.h"

#include "config/base/assert.h"
#include "mqtt/access/tenant/budget_guards.h"

namespace skald::tenant {

std::uint64_t Budget::Account::room_with(std::uint64_t allowance) const {
  if (!SKALD_GUARD(budget::Guard::kLiveShare)) return budget_.free();
  const std::uint64_t of_others = SKALD_GUARD(budget::Guard::kExcessApart)
                                      ? budget_.shared_ - budget_.within_share(held_)
                                      : budget_.held_ - held_;
  const std::uint64_t most =
      room_of(0, budget_.size_ - std::min(budget_.size_, of_others)) + allowance;
  return most - std::min(most, held_);
}

std::uint64_t Budget::Account::room_for(std::uint64_t held, bool drains) const {
  const std::uint64_t of_tenant =
      room_with(drains && SKALD_GUARD(budget::Guard::kAllowance) ? budget_.allowance_ : 0);
  return SKALD_GUARD(budget::Guard::kHolderShare) ? room_of(held, of_tenant) : of_tenant;
}

void Budget::resize(std::uint64_t size, std::uint64_t allowance) {
  size_ = size;
  allowance_ = allowance;
  largest_share_ = room_of(0, size);
  shared_ = 0;
  for (const auto& [tenant, account] : accounts_) shared_ += within_share(account.held());
}

Budget::Account& Budget::of(std::string_view tenant) {
  const auto found = accounts_.find(tenant);
  if (found != accounts_.end()) return found->second;
  return accounts_.try_emplace(std::string(tenant), *this).first->second;
}

BudgetUse Budget::use() const {
  BudgetUse use{.size = size_, .free = free()};
  if (held_ == 0) return use;
  BudgetUse::Holdings all;
  for (const auto& [tenant, account] : accounts_) {
    if (account.held() > 0) all.emplace_back(account.held(), &tenant);
  }
  use.list(std::move(all));
  return use;
}

Pool::Holder& Pool::of(std::string_view tenant) {
  const auto found = holders_.find(tenant);
  if (found != holders_.end()) return found->second;
  return holders_.try_emplace(std::string(tenant), budget_->of(tenant)).first->second;
}

bool SharedPayloads::is_first(const void* message) {
  return ++references_[message] == 1 || !SKALD_GUARD(budget::Guard::kPayloadOnce);
}

bool SharedPayloads::is_last(const void* message) {
  const auto found = references_.find(message);
  SKALD_ASSERT(found != references_.end());
  if (--found->second > 0) return !SKALD_GUARD(budget::Guard::kPayloadOnce);
  references_.erase(found);
  return true;
}

}  // namespace skald::tenant
