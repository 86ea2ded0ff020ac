// Room that a tenant has been promised, and that no replica has charged yet. It ends when the
// object is destroyed, so keep it until the ranges have answered.
//
// StorageAccounts makes it, and must outlive it.
#pragma once

#include <cstdint>
#include <utility>

#include "mqtt/access/tenant/cost.h"

namespace skald::broker {

struct StorageAccount;

class Reservation {
 public:
  /// The room for commands that their ranges have not answered yet.
  struct Amounts {
    tenant::Amount cost{};
    /// Retained messages that cannot wait. They are not in `cost`, because that would leave less
    /// room for delivering wills to sessions.
    tenant::Amount retained{};
    std::uint64_t space_bytes = 0;  ///< of TotalPersistentSessionSpaceBytes
    std::uint64_t queue_bytes = 0;  ///< of TotalQueueBytes
  };

  Reservation() = default;
  Reservation(Reservation&& other) noexcept
      : account_(std::exchange(other.account_, nullptr)), amounts_(other.amounts_) {}
  Reservation& operator=(Reservation&& other) noexcept {
    if (account_ != nullptr) release();
    account_ = std::exchange(other.account_, nullptr);
    amounts_ = other.amounts_;
    return *this;
  }
  ~Reservation() {
    if (account_ != nullptr) release();
  }

  explicit operator bool() const { return account_ != nullptr; }
  /// Takes over another reservation of the same tenant.
  void merge(Reservation other);

 private:
  friend class StorageAccounts;

  void add(StorageAccount& account, const Amounts& more);
  void release();

  StorageAccount* account_ = nullptr;
  Amounts amounts_;  // meaningless without an account
};

}  // namespace skald::broker
