// Tells the node how much one inbox replica holds: of tenants' totals, and of memory for queues.
//
// A part of the replica (inbox_replica.h). Only the state machine knows what a tenant has stored,
// also after a restart. While no tenant has a limit, the machine just remembers which ones changed.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "mqtt/inbox/state_machine.h"
#include "mqtt/stores/node.h"

namespace skald::stores {

class StoredUsage {
 public:
  explicit StoredUsage(Node& node) : node_(node) {}

  /// The other nodes are told only by the leader, so that no replica counts twice.
  void tell_tenants(inbox::StateMachine& machine, bool leads);
  void tell_memory(const inbox::StateMachine& machine, bool in_memory);
  /// A reload has brought the first limit, or taken the last, since tell_tenants().
  bool is_behind() const { return is_wanted_ != node_.wants_stored(); }
  /// The replica is gone.
  void take_back();

 private:
  struct Held {
    std::uint64_t sessions = 0;
    std::uint64_t bytes = 0;
    std::uint64_t subscriptions = 0;  // not shared
    std::uint64_t shared = 0;
    std::uint64_t queues = 0;
    std::uint64_t queue_bytes = 0;
  };

  template <class Each>
  static void each_difference(const Held& before, const Held& now, Each each);
  void tell(const std::string& tenant, const Held& now);
  void set_leads(bool leads);

  // As the node was told.
  Node& node_;
  std::map<std::string, Held, std::less<>> tenants_;
  bool is_wanted_ = false;
  bool leads_ = false;
  std::uint64_t memory_ = 0;
};

}  // namespace skald::stores
