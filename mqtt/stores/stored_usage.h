// Reports one inbox replica's resource usage to the node: the amounts stored for each tenant, and
// the memory used by queues.
//
// A part of the replica (inbox_replica.h). The amounts come from the state machine, so they are
// also correct after a restart. While no tenant has a storage limit, the machine just remembers
// which tenants have changed.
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

  /// Reports the changes in each tenant's stored amounts to the node. The node passes them on to
  /// other nodes only if `leads` is true, so that no range is counted twice.
  void tell_tenants(inbox::StateMachine& machine, bool leads);
  void tell_memory(const inbox::StateMachine& machine, bool in_memory);
  /// True if tell_tenants() must be called again, because a configuration reload has added the
  /// first storage limit or removed the last one.
  bool is_behind() const { return is_wanted_ != node_.wants_stored(); }
  /// Withdraws all reported amounts. Call it when the replica is removed.
  void take_back();

 private:
  struct Held {
    std::uint64_t sessions = 0;
    std::uint64_t bytes = 0;
    std::uint64_t subscriptions = 0;  // excluding shared subscriptions
    std::uint64_t shared = 0;
    std::uint64_t queues = 0;
    std::uint64_t queue_bytes = 0;
  };

  template <class Each>
  static void each_difference(const Held& before, const Held& now, Each each);
  void tell(const std::string& tenant, const Held& now);
  void set_leads(bool leads);

  // The node, and the state that was last reported to it.
  Node& node_;
  std::map<std::string, Held, std::less<>> tenants_;
  bool is_wanted_ = false;
  bool leads_ = false;
  std::uint64_t memory_ = 0;
};

}  // namespace skald::stores
