// Keeps the books of a budget that tenants share by the rule of share.h: memory, connections or
// requests. Amounts are in the budget's unit.
//
// Nothing here refuses or evicts: a caller asks for room, and then adds what it takes. Not thread
// safe. A tenant's entry is never removed, so pass only names of tenants that exist.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "mqtt/access/tenant/share.h"

namespace skald::tenant {

class Budget {
 public:
  /// The part of one tenant.
  class Account {
   public:
    explicit Account(Budget& budget) : budget_(budget) {}

    void add(std::uint64_t amount) { set(held_ + amount); }
    /// Requires: the amount was added before.
    void remove(std::uint64_t amount) { set(held_ - amount); }
    std::uint64_t held() const { return held_; }
    /// How much the tenant can add until it has its share.
    std::uint64_t room() const { return room_with(0); }
    /// How much one holder within the tenant can add, if it has `held`. A holder that `drains` may
    /// use the tenant's allowance, too.
    std::uint64_t room_for(std::uint64_t held, bool drains) const;
    /// A cheap test for hot paths. If it is false, room_for(held, false) is at least `held`.
    bool may_be_tight(std::uint64_t held) const { return budget_.held_ + held > budget_.size_ / 2; }

   private:
    std::uint64_t room_with(std::uint64_t allowance) const;
    void set(std::uint64_t held) {
      budget_.shared_ += budget_.within_share(held) - budget_.within_share(held_);
      budget_.held_ += held - held_;
      held_ = held;
    }

    Budget& budget_;
    std::uint64_t held_ = 0;
  };

  explicit Budget(std::uint64_t size = UINT64_MAX) { resize(size); }
  Budget(const Budget&) = delete;
  Budget& operator=(const Budget&) = delete;

  /// `allowance` is how far each tenant may exceed its share for holders that drain.
  void resize(std::uint64_t size, std::uint64_t allowance = 0);
  /// The reference is valid as long as the budget.
  Account& of(std::string_view tenant);
  std::uint64_t held() const { return held_; }
  std::uint64_t free() const { return size_ - std::min(size_, held_); }
  BudgetUse use() const;

 private:
  /// A tenant can exceed the largest share: by its allowance, by one large message, or by amounts
  /// that are never refused. That excess does not reduce the room of the others.
  std::uint64_t within_share(std::uint64_t held) const { return std::min(held, largest_share_); }

  std::uint64_t size_ = 0;
  std::uint64_t allowance_ = 0;
  std::uint64_t largest_share_ = 0;
  std::uint64_t held_ = 0;
  std::uint64_t shared_ = 0;  // the sum of within_share() over all accounts
  std::map<std::string, Account, std::less<>> accounts_;
};

/// A place where messages of all tenants wait on their way, such as the channel to another node.
/// It is one holder within each tenant's room, so a blocked place leaves room to the others.
class Pool {
 public:
  class Holder {
   public:
    explicit Holder(Budget::Account& account) : account_(account) {}

    void add(std::uint64_t amount) {
      held_ += amount;
      account_.add(amount);
    }
    void remove(std::uint64_t amount) {
      held_ -= amount;
      account_.remove(amount);
    }
    std::uint64_t held() const { return held_; }
    std::uint64_t room() const { return account_.room_for(held_, true); }

   private:
    Budget::Account& account_;
    std::uint64_t held_ = 0;
  };

  /// `budget` must outlive the pool.
  explicit Pool(Budget& budget) : budget_(&budget) {}

  /// The reference is valid as long as the pool.
  Holder& of(std::string_view tenant);

 private:
  Budget* budget_;
  std::map<std::string, Holder, std::less<>> holders_;
};

/// Counts a message once, however many receivers refer to it. A message is known by its address,
/// and must live until its last remove().
class SharedPayloads {
 public:
  /// A message up to this size counts for each receiver, because a lookup would slow it down.
  static constexpr std::size_t kSmallBytes = 256;

  /// Returns the bytes to charge for one more reference.
  std::size_t add(const auto& message) {
    const std::size_t bytes = message.size_bytes();
    return bytes <= kSmallBytes || is_first(&message) ? bytes : 0;
  }
  /// Returns the bytes to give back for one reference less.
  std::size_t remove(const auto& message) {
    const std::size_t bytes = message.size_bytes();
    return bytes <= kSmallBytes || is_last(&message) ? bytes : 0;
  }

 private:
  bool is_first(const void* message);
  bool is_last(const void* message);

  absl::flat_hash_map<const void*, std::uint32_t> references_;
};

}  // namespace skald::tenant
