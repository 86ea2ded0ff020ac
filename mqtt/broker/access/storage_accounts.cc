#include "mqtt/broker/access/storage_accounts.h"

#include "mqtt/inbox/client.h"

namespace skald::broker {

tenant::Amount StorageAccounts::cost_of_copies(std::size_t bytes, std::size_t sessions,
                                               std::size_t queues) {
  // The sessions of one hash byte share a large payload.
  const std::size_t copies =
      bytes < inbox::kSharedFromBytes ? sessions : std::min<std::size_t>(sessions, 256);
  return tenant::kDiskByte * (bytes * (copies + queues)) + tenant::kSessionMessage * sessions +
         tenant::kQueueMessage * queues;
}

const tenant::Room& StorageAccounts::Account::room(tenant::Place place) {
  const auto at = static_cast<std::size_t>(place);
  if (std::exchange(asked_ms_[at], owner_->now_ms_) != owner_->now_ms_)
    rooms_[at] = owner_->budgets_.room(tenant_, place);
  return rooms_[at];
}

bool StorageAccounts::Account::allows_request(tenant::Amount cost, tenant::Place place) {
  const tenant::Room& now = room(place);
  const bool is_certain = cost.memory <= kSmallRequestBytes || now.share.memory == 0 ||
                          (under_way + cost).memory <= now.certain.memory;
  return allows(cost, place) && (is_certain || !SKALD_GUARD(budget::Guard::kRequestsCertain));
}

bool StorageAccounts::admits_request(std::string_view tenant, std::uint64_t bytes,
                                     tenant::Place place, std::uint64_t loops) {
  if (bytes <= kSmallRequestBytes || !SKALD_GUARD(budget::Guard::kRequestsPaced)) return true;
  Account& account = of(tenant);
  const tenant::Room& room = account.room(place);
  if (account.requests_.is_exceeded(room, now_ms_) ||
      !on_all(tenant::kDiskByte * bytes, loops).fits(room.share + room.allowance + kSmall))
    return false;
  account.requests_.count(bytes, room, loops, now_ms_);
  return true;
}

void StorageAccounts::Account::charge(tenant::Amount before, tenant::Amount now) {
  owner_->budgets_.charge(tenant_, before, now);
  asked_ms_ = {};
}

StorageAccounts::Account& StorageAccounts::find(std::string_view tenant) {
  auto& [name, account] =
      *accounts_.try_emplace(absl::string_view(tenant.data(), tenant.size())).first;
  account.owner_ = this;
  account.tenant_ = name;
  return *(last_ = &account);
}

StorageAccounts::Reservation StorageAccounts::reserve(std::string_view tenant, tenant::Amount cost,
                                                      tenant::Place place) {
  Account& account = of(tenant);
  if (!account.allows_request(cost, place)) return {};
  account.under_way += cost;
  return {&account, cost};
}

}  // namespace skald::broker
