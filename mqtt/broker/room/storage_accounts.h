// The only place where a loop compares what it wants to store with its tenant's room: the shares of
// disk and memory (mqtt/access/tenant/storage_budgets.h), the pace of writes, and the configured
// totals of queued bytes. It counts what is under way, because replicas charge only what they have
// applied.
//
// Owned by the LoopState. It has one account for each tenant that the loop has served.
#pragma once

#include <absl/functional/function_ref.h>

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/access/tenant/write_pace.h"
#include "mqtt/broker/interface/node.h"
#include "mqtt/broker/room/demand.h"

namespace skald::broker {

/// The state of one tenant on one loop. Only StorageAccounts and Reservation use it.
struct StorageAccount {
  std::string_view tenant;
  tenant::Totals* totals = nullptr;  // null once the loop stops
  // The configured totals, 0 for none; and MaxPersistentFanout.
  std::uint64_t max_space_bytes = 0;
  std::uint64_t max_queue_bytes = 0;
  std::uint64_t max_fan_out = 0;
  Reservation::Amounts under_way;
  /// Since the tenant last had a share: what the retained messages that cannot wait have added, and
  /// the most room that they have found, with the allowance.
  struct {
    tenant::Amount added;
    tenant::Amount most;
  } beyond_share;
  std::array<tenant::Room, 2> rooms{};  // by tenant::Place
  std::array<mqtt::TimeMs, 2> asked_ms{};
  tenant::WritePace messages;
  tenant::WritePace requests;  // apart, so that busy publishers keep no client out
};

class StorageAccounts {
 public:
  /// The reasons for a drop or a refused request, for logs and traces.
  static constexpr const char* kUsedUp = "the tenant has used up its share of disk or memory";
  static constexpr const char* kTooFast =
      "the tenant has too little room for so many large wills, client ids or filters";

  /// Payload and properties of a device's status. It is about the least cost of a retained topic.
  static constexpr std::size_t kStatusBytes = 256;

  /// All arguments must outlive this object. For `cannot_commit`, see LoopState.
  StorageAccounts(const Node& node, const mqtt::TimeMs& now_ms, const bool& cannot_commit)
      : node_(node), now_ms_(now_ms), cannot_commit_(cannot_commit) {}
  StorageAccounts(const StorageAccounts&) = delete;
  StorageAccounts& operator=(const StorageAccounts&) = delete;

  /// Reads the tenants' totals. Call it at startup and after a reload.
  void set(const config::Options& options);
  /// Returns all reserved totals to the node, which may be gone when the last reservation ends.
  /// From now on, totals are checked but not reserved.
  void stop();

  // -- messages

  /// Judges the receivers' own limits, once the tenant has room.
  using Receivers = absl::FunctionRef<Verdict(const Grant&)>;
  /// Judges a message. If it is admitted, `grant` tells how, and holds its room. `grant` must be
  /// new. By rules that do not wait, Step::wait means that the tenant writes too fast.
  Verdict admit(const Demand& demand, Grant& grant, Receivers receivers);
  Verdict admit(const Demand& demand, Grant& grant) {
    return admit(demand, grant, [](const Grant&) { return Verdict{}; });
  }
  /// Reserves the total for a slice of a fleet, whose size admit() cannot know. False: it is
  /// reached.
  bool reserve_slice(std::string_view tenant, std::uint64_t bytes, Reservation& to) {
    return reserve_total(of(tenant), config::TenantKey::total_persistent_session_space_bytes, bytes,
                         /*moves=*/false, to) == nullptr;
  }
  /// Counts a message or will of `bytes` towards the limit that its author's role sets for stored
  /// bytes. Returns the refusal by that limit, or null. Requires: `per_second` > 0.
  RefusalRef spend_of_user(const auth::Identity& author, std::uint64_t bytes,
                           std::uint64_t per_second);
  /// The tenant's sessions and groups that have reached their share. Only for `receivers`.
  const std::vector<tenant::Room::Full>& full_backlogs(std::string_view tenant) {
    return of(tenant).rooms[std::to_underlying(tenant::Place::inboxes)].full;
  }
  tenant::Amount under_way(std::string_view tenant) { return of(tenant).under_way.cost; }

  // -- requests: sessions, filters and answers to direct messages

  /// Counts a CONNECT or a subscription towards its tenant's pace, because its `bytes` go through
  /// the log even if nothing stays. False: do not send it.
  bool paces_request(std::string_view tenant, std::uint64_t bytes, tenant::Place place);
  /// The result is empty if there is no room. Requests may use the allowance.
  Reservation reserve(std::string_view tenant, tenant::Amount cost, tenant::Place place);
  /// For a new queue or stream, which may not use the allowance. Null if there is no room.
  std::shared_ptr<Reservation> reserve_for_command(std::string_view tenant, tenant::Amount cost);
  /// For the rest of a request that was granted.
  void reserve_anyway(std::string_view tenant, tenant::Amount cost, Reservation& to) {
    to.add(of(tenant), {cost});
  }
  /// For memory that the loop holds itself; see StorageBudgets::charge().
  void charge(std::string_view tenant, tenant::Amount before, tenant::Amount now);

 private:
  struct Cost;

  StorageAccount& of(std::string_view tenant) {
    return last_ != nullptr && last_->tenant == tenant ? *last_ : find(tenant);
  }
  StorageAccount& find(std::string_view tenant);
  const tenant::Room& room_of(StorageAccount& account, tenant::Place place);
  tenant::Amount replaced_by(const mqtt::PublicationView& publication) const;
  Verdict judge_waiting(StorageAccount& account, const Demand& demand, const Cost& cost,
                        Grant& grant);
  Verdict judge_at_once(StorageAccount& account, const Demand& demand, const Cost& cost,
                        Grant& grant);
  Verdict retain_at_once(StorageAccount& account, const Demand& demand, const Cost& cost,
                         Grant& grant);
  Verdict judge_limits(StorageAccount& account, const Demand& demand, const Cost& cost,
                       Grant& grant, Receivers receivers);
  RefusalRef reserve_totals(StorageAccount& account, const Demand& demand, const Cost& cost,
                            Grant& grant);
  RefusalRef reserve_total(StorageAccount& account, config::TenantKey total, std::uint64_t bytes,
                           bool moves, Reservation& to);

  const Node& node_;
  const mqtt::TimeMs& now_ms_;
  const bool& cannot_commit_;
  std::map<std::string, StorageAccount, std::less<>> accounts_;
  StorageAccount* last_ = nullptr;
  bool is_stopped_ = false;
};

}  // namespace skald::broker
