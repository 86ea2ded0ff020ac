// Watches the large backlogs of the sessions and groups in one inbox range, and compares them with
// their shares (docs/guides/room.md).
//
// A part of the replica (inbox_replica.h). Every replica lists them in its node's budgets, so that
// loops refuse the publishes for a full one. The leader also reports them as problems, cuts off the
// forgotten ones, and ends overdue sessions of a full tenant (mqtt/state/inbox/backlogs.cc).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "config/problems/symptoms.h"
#include "mqtt/access/tenant/storage_budgets.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::stores {

class BacklogReview {
 public:
  /// `budgets` must outlive this object.
  explicit BacklogReview(tenant::StorageBudgets& budgets) : budgets_(budgets) {}

  /// Call it with each tick. Returns the operations to propose; a follower has none.
  std::vector<inbox::Operation> step(inbox::StateMachine& machine, mqtt::TimeMs now_ms, bool leads);
  /// Takes the range's backlogs out of the budgets.
  void take_back();
  std::vector<problem::Symptom> take_symptoms() { return symptoms_.take(); }

 private:
  using Backlog = inbox::StateMachine::Backlog;

  void judge(const inbox::Name& name, const Backlog& backlog, std::uint64_t percent,
             mqtt::TimeMs now_ms, std::vector<inbox::Operation>& found);
  void end_overdue(const inbox::StateMachine& machine, mqtt::TimeMs now_ms,
                   std::vector<inbox::Operation>& found);

  tenant::StorageBudgets& budgets_;
  std::set<std::string, std::less<>> watched_;  // by prefix
  problem::Symptoms symptoms_;
  std::map<std::string, mqtt::TimeMs, std::less<>> full_since_;  // by tenant; see end_overdue()
  mqtt::TimeMs next_look_ms_ = 0;
};

}  // namespace skald::stores
