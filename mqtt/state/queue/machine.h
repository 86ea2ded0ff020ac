// Holds all queues of one inbox range, applies their operations and tracks their deadlines. It is a
// part of the range's state machine (mqtt/state/inbox/state_machine.h).
//
// A queue is a kind of inbox, so it uses the range's command channels, splits, outbox and backup.
// It is identified by the prefix of its keys.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/access/tenant/tallies.h"
#include "mqtt/state/drops.h"
#include "mqtt/state/queue/queue.h"

namespace skald::queue {

/// The resource usage of one tenant in one range. Gauges reflect the current state. Counters start
/// at zero when the machine is created.
struct Usage {
  std::uint64_t queues = 0;
  std::uint64_t messages = 0;  ///< waiting or claimed
  std::uint64_t bytes = 0;     ///< size of those messages
  Counters counters{};
  std::uint64_t key_bytes = 0;    ///< tenant::key_bytes(), as if each message had its own block
  std::uint64_t histories = 0;    ///< messages that have a Returned record
  std::uint64_t state_bytes = 0;  ///< SinkState::bytes()
};

/// The messages that one queue has lately given up, for the list of problems.
struct Losses {
  Counters counters{};         ///< the growth of kLossCounters
  std::string dead_letters{};  ///< the queue that gets those
  std::uint64_t last_ms = 0;
};
/// By tenant and the queue's name.
using LossesByQueue = std::map<std::pair<std::string, std::string>, Losses>;
inline constexpr Counter kLossCounters[] = {
    &Counters::dead_letters,     &Counters::dropped_oldest,     &Counters::dropped_passed,
    &Counters::dropped_in_doubt, &Counters::dropped_deliveries, &Counters::dropped_rejected};
/// The reason of each counter of dropped messages. The publisher's loop counts `dropped_full`.
inline constexpr std::pair<Counter, mqtt::Drop> kDropCounters[] = {
    {&Counters::dropped_oldest, mqtt::Drop::oldest},
    {&Counters::dropped_expired, mqtt::Drop::expired},
    {&Counters::dropped_passed, mqtt::Drop::unreadable},
    {&Counters::dropped_in_doubt, mqtt::Drop::in_doubt},
    {&Counters::dropped_deliveries, mqtt::Drop::max_deliveries},
    {&Counters::dropped_purged, mqtt::Drop::purged},
    {&Counters::dropped_with_end, mqtt::Drop::ended},
    {&Counters::dropped_rejected, mqtt::Drop::rejected}};

class Machine {
 public:
  struct Address {
    std::string_view prefix;
    std::string_view tenant;
    std::string_view inbox;  ///< the queue's name in the inbox range; see names.h
  };

  // To apply a command, call any of these four, then end_command().
  Answer apply(Step& step, const Address& address, const Operation& operation);
  void blank(Step& step, std::string_view prefix, const Blank& blank);
  void end_epoch(LivenessEpoch epoch);
  void tick(std::uint64_t now_ms);
  /// True if end_command() has work to do.
  bool is_touched() const { return !touched_.empty() || ticked_; }
  void end_command(Step& step);

  /// The time at which the leader must propose a Tick.
  std::optional<std::uint64_t> next_due_ms() const;

  // To rebuild, call clear(), then load() for each record in key order, then loaded(). Block
  // records may be left out. load() returns false if the record is malformed.
  void clear();
  bool load(const Address& address, const range::Record& record);
  void loaded();
  void boundary_changed(const range::Boundary& boundary);

  /// Returns null if there is no such queue. The pointer is valid until the next command.
  const Queue* find(std::string_view prefix) const;
  /// Calls visit(tenant, const Queue&) for each queue whose prefix follows `after`, until visit
  /// returns false.
  template <class Visit>
  void visit(std::string_view after, Visit&& visit) const {
    for (auto at = queues_.upper_bound(after); at != queues_.end(); ++at) {
      if (at->second->queue.is_alive() &&
          !visit(at->second->tenant, std::as_const(at->second->queue)))
        return;
    }
  }
  /// The key prefixes of the queues that have messages to move elsewhere, such as to a member's
  /// inbox or a dead-letter queue (see Transfer).
  const std::set<std::string_view>& transferring() const { return transferring_; }
  /// Returns the usage of each tenant, keyed by tenant name. Entries are never removed.
  const auto& usages() const { return usages_.all(); }
  tenant::Tallies<Usage>& tallies() { return usages_; }
  /// Those since the last call, of up to 256 queues.
  LossesByQueue take_losses() { return std::exchange(losses_, {}); }
  /// The growth of kDropCounters since the owner has last emptied it.
  mqtt::DropsByTenant& drops() { return drops_; }
  const RecentNumbers& recent() const { return recent_; }

 private:
  struct Entry {
    Entry(const Address& address, RecentNumbers& recent);

    const std::string tenant;
    Queue queue;
    Usage counted;                        // this queue's contribution to usages_
    std::optional<std::uint64_t> due_ms;  // this queue's key in due_
    bool is_touched = false;
  };

  Entry* entry_of(const Address& address);
  void touch(Entry& entry);
  void note_losses(const Entry& entry, std::uint64_t now_ms);
  void index(Entry& entry);
  void unindex(Entry& entry);

  RecentNumbers recent_;
  // All string_views below point into Queue::prefix().
  std::map<std::string_view, std::unique_ptr<Entry>> queues_;
  std::set<std::pair<std::uint64_t, std::string_view>> due_;
  std::set<std::string_view> transferring_;
  tenant::Tallies<Usage> usages_;
  LossesByQueue losses_;
  mqtt::DropsByTenant drops_;
  std::vector<Entry*> touched_;
  bool ticked_ = false;
};

}  // namespace skald::queue
