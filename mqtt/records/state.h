// The replicated state of operators' records: the part of the dist range that is not routes.
//
// Pure; owned by the range's machine (mqtt/stores/dist_machine.h). It does not interpret values.
// Records of Kind::own hold its counters, and each node's last command with its verdict. So a
// repeated or late command is not applied again, and cannot bring back a deleted user.
#pragma once

#include <cstdint>
#include <vector>

#include "kv/range/state_machine.h"
#include "mqtt/records/command.h"
#include "mqtt/records/table.h"

namespace skald::records {

/// Grows with every change.
std::uint64_t version_of(const Table& table);
/// Grows with every change that might reduce somebody's rights, which is any change except adding a
/// user.
std::uint64_t revision_of(const Table& table);
/// Stays true when the last user is deleted.
bool has_had_users(const Table& table);
/// The number of the node's last command; 0: there was none.
std::uint64_t last_command_of(const Table& table, NodeId node);

class State {
 public:
  Verdict apply(const Command& command, std::vector<range::Write>& writes);
  /// Requires: its key begins with kStoredPrefix.
  Status load(const range::Record& record);

  const Table& table() const { return table_; }
  /// A copy of the table; null if it is the same as at the last call.
  TableRef take_news();

 private:
  Verdict check(const Changes& changes) const;

  Table table_;
  bool has_news_ = true;
};

}  // namespace skald::records
