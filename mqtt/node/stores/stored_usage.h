// Reports to the node what one inbox replica stores for each tenant: for its configured limits, and
// for its share of the budgets.
//
// A part of the replica (inbox_replica.h). The amounts come from the state machine, so they are
// also correct after a restart.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "mqtt/node/stores/service.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::stores {

class StoredUsage {
 public:
  explicit StoredUsage(Service& service) : service_(service) {}

  /// Reports the changes in each tenant's stored amounts to the node. The node passes them on to
  /// other nodes only if `leads` is true, so that no range is counted twice.
  void tell_tenants(inbox::StateMachine& machine, bool leads);
  /// Withdraws all reported amounts. Call it when the replica is removed.
  void take_back();
  /// The disk and memory that this replica has charged to all tenants together.
  tenant::Amount cost() const { return cost_; }

 private:
  struct Held {
    std::uint64_t sessions = 0;
    std::uint64_t bytes = 0;
    std::uint64_t subscriptions = 0;  // excluding shared subscriptions
    std::uint64_t shared = 0;
    std::uint64_t queues = 0;
    std::uint64_t queue_bytes = 0;
    tenant::Amount cost{};
  };

  template <class Each>
  static void each_difference(const Held& before, const Held& now, Each each);
  static Held held_by(std::string_view tenant, const inbox::StateMachine& machine);
  void tell(const std::string& tenant, const Held& now);
  void set_leads(bool leads);

  Service& service_;
  Node& node_ = service_.node();
  // The amounts that the node was last told:
  std::map<std::string, Held, std::less<>> tenants_;
  tenant::Amount cost_;
  bool is_counted_ = false;  // among the node's inbox replicas
  bool leads_ = false;
};

}  // namespace skald::stores
