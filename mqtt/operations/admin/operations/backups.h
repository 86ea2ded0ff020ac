// The operation (operation.h) that shows how the scheduled backups are doing.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

/// The scheduled backups of one node. Times are in ms since 1970; 0: none.
struct BackupInfo {
  NodeId node;  ///< the node that makes the backups
  /// One of "ok", "running", "failed" (the last try has), or "due" (until the node begins one).
  std::string state;
  std::uint64_t interval_s = 0;  ///< the time from one backup to the next
  std::uint64_t last_ms = 0;     ///< the start of the last good backup, in ms since 1970; 0: none
  std::string file;              ///< that backup, on the node's machine
  std::uint64_t bytes = 0;       ///< its size
  std::uint64_t kept = 0;        ///< the number of backups that the node has
  std::uint64_t next_ms = 0;     ///< when the next one is due, in ms since 1970
  std::uint64_t failures = 0;    ///< the tries that have failed since the node's start
  std::string error;             ///< why the last try has failed; empty if it has not
  /// While the node has the problem `data_missing`: the newest backup of the data that it lacks.
  std::string other_data;
  SKALD_RECORD(node, state, interval_s, last_ms, file, bytes, kept, next_ms, failures, error,
               other_data)
};

struct Backups {
  Scope scope;                      ///< the nodes that have answered
  std::vector<BackupInfo> backups;  ///< one row for each node that has a schedule
  SKALD_RECORD(scope, backups)
};

struct ListBackups {
  using Answer = Backups;
  static constexpr OperationInfo kInfo{
      .name = "backups",
      .help = "the last scheduled backup of each node, and the next",
      .role = config::Role::read,
      .handler = {Handler::parts, Handler::own, Handler::all, Handler::open_stores}};

  void merge(Backups& whole, Backups& part) const {
    join(whole.backups, part.backups, &BackupInfo::node);
  }
  static std::string view(const Backups& answer, const ClusterStatus& status) {
    if (answer.backups.empty()) {
      return absence("No node makes backups by schedule; see [backup] directory.\n", answer.scope) +
             below(answer.scope, status, false);
    }
    Rows rows = {{"NODE", "STATE", "LAST SUCCESS (UTC)", "SIZE", "KEPT", "NEXT (UTC)", "FILE"}};
    std::string errors;
    for (const BackupInfo& one : answer.backups) {
      const std::string node = name_of(status, one.node);
      rows.push_back({node, or_dash(one.state), one.last_ms == 0 ? "never" : time_text(one.last_ms),
                      size_text(one.bytes), std::to_string(one.kept), time_text(one.next_ms),
                      or_dash(one.file)});
      if (!one.error.empty()) errors += node + ": " + config::escaped(one.error) + "\n";
    }
    return table(rows) + errors + below(answer.scope, status, false);
  }
};

}  // namespace skald::admin
