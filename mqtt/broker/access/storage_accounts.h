// Admission control for everything that a loop wants to store: messages, sessions and filters. It
// compares their cost with their tenant's room (mqtt/tenant/storage_budgets.h), and counts what is
// under way, because replicas charge only what they have applied.
//
// Owned by the LoopState. It has one account for each tenant that the loop has served.
#pragma once

#include <absl/container/node_hash_map.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "mqtt/publication.h"
#include "mqtt/queue/types.h"
#include "mqtt/tenant/budget_guards.h"
#include "mqtt/tenant/storage_budgets.h"
#include "mqtt/tenant/write_pace.h"

namespace skald::broker {

class StorageAccounts {
 public:
  /// The reasons for a refusal, for logs and traces.
  static constexpr const char* kUsedUp = "the tenant has used up its share of disk or memory";
  static constexpr const char* kTooFast =
      "the tenant has too little room for so many large wills, client ids or filters";

  /// Each loop may exceed a share by this much.
  static constexpr tenant::Amount kSmall = {1 << 20, 1 << 20};

  /// A will, client id, filter or topic up to this size is not paced; see admits_request().
  static constexpr std::size_t kSmallRequestBytes = 2048;

  /// The room that `cost` needs if each of `loops` admits as much at the same moment. Beyond
  /// kSmall, disk counts twice, because the log and the tables have it at the same time.
  static tenant::Amount on_all(tenant::Amount cost, std::uint64_t loops) {
    if (!SKALD_GUARD(budget::Guard::kAllLoopsCount)) return cost;
    const tenant::Amount large = cost - kSmall;
    return cost + tenant::Amount{large.disk * (2 * loops - 1), large.memory * (loops - 1)};
  }
  /// The cost of a message of `bytes` in so many sessions and queues.
  static tenant::Amount cost_of_copies(std::size_t bytes, std::size_t sessions, std::size_t queues);

  class Account {
   public:
    /// Asks the budgets at most once a millisecond, and again after each release().
    const tenant::Room& room(tenant::Place place);
    /// True if `cost` fits into the share and its allowance, beside all that is under way.
    bool allows(tenant::Amount cost, tenant::Place place) {
      const tenant::Room& now = room(place);
      return (under_way + cost).fits(now.share + now.allowance);
    }
    /// Like allows(), for a session or filter. A large one also needs memory that is certain,
    /// because a series of them could fill another node before its next report.
    bool allows_request(tenant::Amount cost, tenant::Place place);
    /// Like allows() for the share alone, however late measurements are, and even if each of
    /// `loops` has as much under way as this one.
    bool has_certain_room(tenant::Amount cost, tenant::Place place, std::uint64_t loops) {
      const tenant::Room& now = room(place);
      return cost.fits(now.share) && (under_way * loops + cost).fits(now.certain);
    }
    /// Like allows(), for what cannot wait, and may come on all `loops` at once.
    bool allows_burst(tenant::Amount cost, tenant::Place place, std::uint64_t loops) {
      if (!SKALD_GUARD(budget::Guard::kWillCharged)) return true;
      const tenant::Room& now = room(place);
      return allows(cost, place) &&
             on_all(under_way + cost, loops).fits(now.certain + now.allowance);
    }
    /// The pace of messages; see tenant::WritePace.
    void count_written(std::uint64_t bytes, tenant::Place place, std::uint64_t loops) {
      messages_.count(bytes, room(place), loops, owner_->now_ms_);
    }
    bool writes_too_fast(tenant::Place place) {
      return messages_.is_exceeded(room(place), owner_->now_ms_);
    }
    /// For memory that the loop holds itself; see StorageBudgets::charge().
    void charge(tenant::Amount before, tenant::Amount now);

    tenant::Amount under_way;
    /// The cost of wills and Sparkplug birth copies that the retain range has yet to store. It is
    /// not in `under_way`, because that would leave less room for delivering wills to sessions.
    tenant::Amount to_retain;
    /// The room by which the last publish was admitted. Sessions take their shares of this room,
    /// so that they do not drop a message because the room has gone since.
    tenant::Amount admitted_room;

   private:
    friend class StorageAccounts;
    StorageAccounts* owner_ = nullptr;
    std::string_view tenant_;
    std::array<tenant::Room, 2> rooms_{};  // by place
    std::array<mqtt::TimeMs, 2> asked_ms_{};
    tenant::WritePace messages_;
    tenant::WritePace requests_;  // apart, so that busy publishers keep no client out
  };

  /// A cost that is under way. Release it exactly once, when its range has answered.
  struct Reservation {
    Account* account = nullptr;  ///< null: nothing is reserved
    tenant::Amount cost{};
    tenant::Amount Account::*sum = &Account::under_way;  ///< where it is counted
  };

  /// Both arguments must outlive this object.
  StorageAccounts(tenant::StorageBudgets& budgets, const mqtt::TimeMs& now_ms)
      : budgets_(budgets), now_ms_(now_ms) {}
  StorageAccounts(const StorageAccounts&) = delete;
  StorageAccounts& operator=(const StorageAccounts&) = delete;

  Account& of(std::string_view tenant) {
    return last_ != nullptr && last_->tenant_ == tenant ? *last_ : find(tenant);
  }
  /// Counts a CONNECT, a subscription or the clearing of a retained message towards its tenant's
  /// pace, because its `bytes` go through the log even if nothing stays. False: do not send it.
  bool admits_request(std::string_view tenant, std::uint64_t bytes, tenant::Place place,
                      std::uint64_t loops);
  /// Reserves nothing unless Account::allows_request() the cost.
  Reservation reserve(std::string_view tenant, tenant::Amount cost, tenant::Place place);
  static void release(const Reservation& reservation) {
    if (reservation.account == nullptr) return;
    reservation.account->*reservation.sum -= reservation.cost;
    reservation.account->asked_ms_ = {};
  }

  /// Notes the cost of the publish that was just admitted.
  void admit(Account& account, tenant::Amount cost) { admitted_ = {&account, cost}; }
  /// Reserves that cost, once it is clear that the publish goes to a range.
  Reservation reserve_admitted() {
    if (admitted_.account != nullptr) admitted_.account->under_way += admitted_.cost;
    return std::exchange(admitted_, {});
  }

  /// The share of a session or queue in its tenant's `room`. `each` is the cost of its messages.
  static queue::Share share_of(tenant::Amount room, tenant::Amount each) {
    return {tenant::kShareFactor * room.disk, tenant::kShareFactor * room.memory / each.memory};
  }

 private:
  Account& find(std::string_view tenant);

  tenant::StorageBudgets& budgets_;
  const mqtt::TimeMs& now_ms_;
  absl::node_hash_map<std::string, Account> accounts_;
  Account* last_ = nullptr;
  Reservation admitted_;
};

}  // namespace skald::broker
