// The receipts of one inbox range, by client, by the message in a queue, and by age.
//
// Owned by the state machine, which decides all changes (direct.cc). All of them are in memory, and
// count in their tenant's Usage::record_bytes. A client has at most kMaxPerClient.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "kv/range/state_machine.h"
#include "mqtt/state/inbox/session.h"

namespace skald::inbox {

class ReceiptTable {
 public:
  static constexpr std::size_t kMaxPerClient = 100'000;
  static constexpr std::size_t kListBytes = 64 << 10;
  using Writes = std::vector<range::Write>;

  /// What a receipt costs in memory, and on disk.
  static std::size_t bytes_of(std::string_view prefix, const Receipt& receipt) {
    return 2 * sizeof(Receipt) + prefix.size() + receipt.id.size() + receipt.topic.size() +
           receipt.response_topic.size() + (receipt.answer ? receipt.answer->payload.size() : 0);
  }

  // `prefix` is the client's inbox_prefix(). Pointers are valid until the next change.
  const Receipt* find(std::string_view prefix, std::uint64_t number) const;
  const Receipt* find_queued(std::string_view prefix, Seq seq) const;
  /// The oldest queued message that has a receipt; 0: none.
  Seq first_queued(std::string_view prefix) const;
  /// Calls visit(prefix, receipt) for the clients above `after` whose prefixes begin with `first`,
  /// until that returns false. `receipt` is the client's of this number, or null.
  void each(std::string_view first, std::string_view after, std::uint64_t number,
            auto visit) const {
    for (auto at = after.empty() ? clients_.lower_bound(first) : clients_.upper_bound(after);
         at != clients_.end() && at->first.starts_with(first); ++at) {
      const auto one = at->second.by_number.find(number);
      if (!visit(at->first, one == at->second.by_number.end() ? nullptr : &one->second)) return;
    }
  }
  bool is_full(std::string_view prefix) const;
  /// Newest first, and without their answers. The list ends once it has kListBytes.
  std::vector<Receipt> newest(std::string_view prefix, std::size_t count) const;

  /// Adds or replaces one in memory. `usage` must outlive it.
  void keep(std::string_view prefix, UsageRef usage, Receipt receipt);
  /// The time at which erase_due() has work. Whole minutes, so that one Tick serves many.
  std::optional<mqtt::TimeMs> next_due_ms() const;
  void erase_due(Writes& writes, mqtt::TimeMs now_ms, std::size_t limit);
  /// Erases a tenant's receipts from before `before_ms`, in steps of `limit` clients or receipts.
  /// `after` is the last client that is done. Returns true at the end.
  bool erase_of(Writes& writes, std::string_view tenant, mqtt::TimeMs before_ms, std::string& after,
                std::size_t limit);
  void erase_one(Writes& writes, std::string_view prefix, std::uint64_t number);
  /// Forgets those outside the boundary.
  void boundary_changed(const range::Boundary& boundary);

 private:
  struct Client {
    UsageRef usage;
    std::map<std::uint64_t, Receipt> by_number;
    absl::btree_map<Seq, std::uint64_t> queued;  // their numbers
  };
  using Clients = std::map<std::string, Client, std::less<>>;

  void unlist(Clients::iterator client, std::uint64_t number);
  void erase(Writes& writes, Clients::iterator client, std::uint64_t number);

  Clients clients_;
  // Those that are in no queue, by their last change. The views point into clients_.
  absl::btree_set<std::tuple<mqtt::TimeMs, std::string_view, std::uint64_t>> by_age_;
};

}  // namespace skald::inbox
