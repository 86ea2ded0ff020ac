// The replicated state of operators' records: the part of the dist range that is not routes.
//
// State does no I/O and does not interpret the values of records. It is owned by the range's state
// machine (mqtt/node/stores/dist_machine.h). Records of Kind::own hold the version counters, and
// the number and verdict of each node's last command. So a repeated or late command is not applied,
// and cannot bring back a deleted user.
#pragma once

#include <cstdint>
#include <vector>

#include "kv/range/state_machine.h"
#include "mqtt/access/records/command.h"
#include "mqtt/access/records/table.h"
#include "mqtt/access/tenant/cost.h"

namespace skald::records {

/// Returns a counter that is incremented by every successful command, except for notes.
std::uint64_t version_of(const Table& table);
/// Returns a counter that is incremented by every command that might reduce somebody's rights. Only
/// commands that just add users or note their owners are exempt, except for the very first user.
std::uint64_t revision_of(const Table& table);
/// True if a user has ever been stored, even if all users have since been deleted.
bool has_had_users(const Table& table);
/// The number of the node's last command; 0: there was none.
std::uint64_t last_command_of(const Table& table, NodeId node);

class State {
 public:
  Verdict apply(const Command& command, std::vector<range::Write>& writes);
  /// Loads one stored record during a rebuild. Requires: the record's key begins with
  /// kStoredPrefix.
  Status load(const range::Record& record);

  /// Call it with the range's level before apply() and take_news().
  void set_level(std::uint32_t level);

  const Table& table() const { return table_; }
  /// The memory and disk that each tenant's users and bans take (cost.h).
  tenant::Ledger& ledger() { return ledger_; }
  /// Returns a copy of the table, or null if no command has succeeded since the last call.
  TableRef take_news();

 private:
  Verdict check(const Changes& changes) const;
  void set(std::string_view key, std::string_view value);

  Table table_;
  tenant::Ledger ledger_;
  bool has_news_ = true;
};

}  // namespace skald::records
