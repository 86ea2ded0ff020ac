// Holds the partitions of streams in one inbox range, applies their operations and tracks their
// deadlines. It is a part of the range's state machine (mqtt/state/inbox/state_machine.h).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/access/tenant/tallies.h"
#include "mqtt/state/queue/machine.h"
#include "mqtt/state/stream/journal.h"
#include "mqtt/state/stream/partition.h"

namespace skald::stream {

/// What one tenant has in one range.
struct Usage {
  std::uint64_t streams = 0;  ///< counted by their partition 0
  std::uint64_t partitions = 0;
  std::uint64_t bytes = 0;
  std::uint64_t memory = 0;     ///< Log::memory(), and the filters
  std::uint64_t max_bytes = 0;  ///< of those `streams`
};

class Machine {
 public:
  using Address = queue::Machine::Address;

  // Both answer `invalid` if the address is not that of a partition.
  queue::Answer append(Step& step, const Address& address, const queue::Append& append);
  Answer apply(Step& step, const Address& address, const Operation& operation);
  void blank(Step& step, std::string_view prefix, const queue::Blank& blank) {
    if (find(prefix) != nullptr) entries_.at(prefix)->partition.blank(step, blank);
  }
  void tick(Step& step);
  /// Takes the records of a deleted tenant's deleted streams out of usages(), so that the next
  /// tenant of its name does not pay for them. They are still erased at their time.
  void write_off(std::string_view tenant);
  /// The time at which the leader must propose a Tick, with the Trims that are due.
  std::optional<std::uint64_t> next_due_ms() const;
  /// The prefixes of partitions, by time.
  using Schedule = std::set<std::pair<std::uint64_t, std::string_view>>;
  /// By Partition::next_trim_ms().
  const Schedule& trims() const { return trims_; }

  // To rebuild, call clear(), then load() for each record in key order, then loaded(). Blocks and
  // indexes may be left out. load() returns false if the record is malformed.
  void clear();
  bool load(const Address& address, const range::Record& record);
  void loaded();
  void boundary_changed(const range::Boundary& boundary);

  /// Null unless the partition belongs to a stream that exists. Valid until the next command.
  const Partition* find(std::string_view prefix) const;
  /// Calls visit(tenant, const Partition&) for each such partition whose prefix follows `after`,
  /// until visit returns false. The journal is left out.
  template <class Visit>
  void visit(std::string_view after, Visit&& visit) const {
    for (auto at = entries_.upper_bound(after); at != entries_.end(); ++at) {
      const Entry& entry = *at->second;
      if (entry.is_journal) continue;
      if (entry.partition.declaration().is_alive() && !visit(entry.tenant, entry.partition)) return;
    }
  }
  /// By tenant. Entries are never removed.
  const auto& usages() const { return usages_.all(); }
  /// The prefixes of the partitions whose FloodWatch had a topic at their last change, with their
  /// tenants.
  const std::map<std::string, std::string>& flooded() const { return flooded_; }
  std::size_t size() const { return entries_.size(); }
  tenant::Tallies<Usage>& tallies() { return usages_; }
  /// The prefixes of the partitions that have got messages since the last call.
  std::set<std::string> take_grown() { return std::exchange(grown_, {}); }
  /// Likewise, those that have begun a chunk or taken a version, so that their stream may now
  /// exceed its max_bytes. A follower leaves them here, in case it comes to lead.
  std::set<std::string> take_unweighed() { return std::exchange(unweighed_, {}); }
  const queue::RecentNumbers& recent() const { return recent_; }

 private:
  struct Entry {
    Entry(const Address& address, const PartitionName& name)
        : tenant(address.tenant), partition(address.prefix, name) {}

    const std::string tenant;
    const bool is_journal = tenant == kJournalTenant;
    Partition partition;
    bool is_written_off = false;
    Usage counted;                                    // its contribution to usages_
    std::optional<std::uint64_t> due_ms;              // its key in due_
    std::optional<std::uint64_t> trim_ms;             // the same for trims_
    std::pair<std::uint64_t, std::uint64_t> weighed;  // its version and open chunk; see unweighed_
  };

  Entry* entry_of(const Address& address);
  void finish(Step& step, Entry& entry);
  void count(Entry& entry, bool stays);

  queue::RecentNumbers recent_;
  // The string_views point into Partition::prefix().
  std::map<std::string_view, std::unique_ptr<Entry>> entries_;
  Schedule due_;
  Schedule trims_;
  tenant::Tallies<Usage> usages_;
  std::map<std::string, std::string> flooded_;
  std::set<std::string> grown_;
  std::set<std::string> unweighed_;
};

}  // namespace skald::stream
