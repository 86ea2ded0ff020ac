// Makes the backups that `[backup]` asks for, on a thread of its own.
//
// Owned by the admin actor. It follows the reloads of the configuration, and reports through
// NodeState::backups. A file gets its name only after it has been read back and verified.
//
// A node that has started without its data writes to a folder of its own, and runs no command. So
// its backups neither displace the good ones, nor pass for the newest.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include "actors/backup/backup_directory.h"
#include "actors/process/background.h"
#include "actors/state/blocking_ask.h"
#include "actors/state/node_state.h"
#include "mqtt/node/backup_schedule.h"
#include "mqtt/operations/admin/operations/backups.h"

namespace skald::actors {

class ScheduledBackups {
 public:
  ScheduledBackups(NodeState& node, BlockingAsk::Send send);
  /// Interrupts a running backup.
  ~ScheduledBackups() { ask_.stop(); }

  /// Call about once a second. It starts no thread until the node has a schedule.
  void tick();

 private:
  // These run on the thread.
  void look(const config::BackupOptions& options);
  void begin(const config::BackupOptions& options);
  Status check_origin();
  Status open();
  Status back_up(std::uint64_t now_s);
  Status note_origin(std::uint64_t now_s);
  void run_command(std::uint64_t backup_s);
  void report(bool is_running);

  NodeState& node_;
  BlockingAsk ask_;
  std::atomic<bool> is_busy_ = false;
  // Only the thread uses these.
  config::BackupOptions options_;
  std::optional<BackupDirectory> directory_;
  std::optional<node::BackupSchedule> schedule_;
  node::BackupNotes notes_;
  bool is_checked_ = false;  // check_origin() has run with these options
  ClusterId cluster_;
  NodeId self_;
  std::string backup_error_;
  std::string command_error_;
  admin::BackupInfo info_;
  std::optional<Background> thread_;  // last, so that it ends first
};

}  // namespace skald::actors
