#include "actors/backup/scheduled_backups.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <memory>
#include <utility>

#include "actors/backup/backup.h"
#include "actors/process/log.h"
#include "actors/process/new_file.h"
#include "actors/process/shell_command.h"
#include "config/keys.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/restore/restore.h"

namespace skald::actors {

namespace {

std::uint64_t wall_s() { return Clock::wall_ms() / 1000; }

bool is_meant(const NodeState& node) {
  return records::noted(*node.records.newest(), records::own_data_key()) != 0;
}

/// Fails if the bytes would leave the disk of the node's data less than twice its reserve. Tenants
/// are refused well before the reserve itself.
Status check_room(const std::string& directory, const config::NodeOptions& node,
                  std::size_t bytes) {
  struct stat own{}, data{};
  struct statvfs disk{};
  if (stat(directory.c_str(), &own) != 0 || stat(node.data_dir.c_str(), &data) != 0 ||
      own.st_dev != data.st_dev || statvfs(directory.c_str(), &disk) != 0 ||
      disk.f_bavail * disk.f_frsize >= 2 * node.disk_reserve_bytes + bytes)
    return {};
  return Error{directory +
               " is on the disk of the node's data, where a backup must leave twice "
               "node.disk_reserve_bytes free; use another disk, or delete old backups"};
}

}  // namespace

ScheduledBackups::ScheduledBackups(NodeState& node, BlockingAsk::Send send)
    : node_(node), ask_(std::move(send)) {
  if (const auto before = node.backups.newest()) info_.failures = before->failures;
}

void ScheduledBackups::tick() {
  const auto rules = node_.tenant_rules.newest();
  if (!rules) return;
  const bool has_work = !rules->options->backup.directory.empty() || node_.backups.newest();
  if (!has_work || is_busy_.exchange(true)) return;
  if (!thread_) thread_.emplace().start();
  thread_->submit([this, options = rules->options->backup] {
    look(options);
    is_busy_ = false;
  });
}

void ScheduledBackups::look(const config::BackupOptions& options) {
  if (options.directory.empty() || options.paused) {
    schedule_.reset();
    return node_.backups.publish(nullptr);
  }
  if (!schedule_ || options != options_) begin(options);
  const std::uint64_t now_s = wall_s();
  const node::State state = node_.state();
  schedule_->tick(now_s, state.clock_in_doubt);
  const bool was_confirmed = !info_.other_data.empty() && is_meant(node_) && backup_error_.empty();
  if (schedule_->next_s(now_s) <= now_s || (state.has_loops() && (!is_checked_ || was_confirmed))) {
    Status done = state.has_loops() ? check_origin() : Status{};
    if (done) done = open();
    if (done && schedule_->next_s(now_s) <= now_s && state.has_loops()) done = back_up(now_s);
    if (ask_.is_stopping()) return;
    backup_error_ = done ? "" : done.error().message;
    if (!done) {
      log_error("backup: failed: {}", config::escaped(backup_error_));
      ++info_.failures;
      schedule_->failed(wall_s());
    }
  }
  schedule_->tick(wall_s(), node_.state().clock_in_doubt);
  const std::uint64_t backup_s = schedule_->to_send_s(wall_s(), notes_);
  if (backup_s != 0 && info_.other_data.empty()) run_command(backup_s);
  report(false);
}

void ScheduledBackups::begin(const config::BackupOptions& options) {
  options_ = options;
  directory_.emplace(options.directory, node_.options.node.name);
  schedule_.emplace(options);
  is_checked_ = false;
  info_.other_data.clear();
  backup_error_.clear();
  command_error_.clear();
}

/// Chooses the folder. Requires: the node serves, so that its records are current.
Status ScheduledBackups::check_origin() {
  is_checked_ = true;
  const auto status = admin::expect<admin::ClusterStatus>(ask_(admin::ShowStatus{}));
  SKALD_RETURN_IF_ERROR(status);
  cluster_ = status->cluster;
  self_ = status->self;
  info_.other_data.clear();
  directory_.emplace(options_.directory, node_.options.node.name);
  SKALD_RETURN_IF_ERROR(open());
  if (notes_.follow(cluster_.value, self_.value)) return directory_->write_notes(notes_);
  if (schedule_->size() == 0 || is_meant(node_)) return {};
  if (!notes_.are_of_other_data(cluster_.value, self_.value)) return {};
  info_.other_data = directory_->path_of(schedule_->last_s(UINT64_MAX));
  directory_.emplace(options_.directory + "/unconfirmed", node_.options.node.name);
  return {};
}

/// Reads the directory before each backup, because an operator may have moved files away.
Status ScheduledBackups::open() {
  Result<std::set<std::uint64_t>> made = directory_->open();
  SKALD_RETURN_IF_ERROR(made);
  const Result<node::BackupNotes> notes = directory_->read_notes();
  SKALD_RETURN_IF_ERROR(notes);
  notes_ = *notes;
  schedule_->found(std::move(*made));
  return {};
}

Status ScheduledBackups::back_up(std::uint64_t now_s) {
  report(true);
  const std::string path = directory_->path_of(now_s);
  const auto is_interrupted = [this] { return ask_.is_stopping(); };
  NewFile file(path);
  SKALD_RETURN_IF_ERROR(file.create());
  const auto write = [&](std::string_view bytes) {
    const Status fits = check_room(options_.directory, node_.options.node, bytes.size());
    return fits ? file.write(bytes) : fits;
  };
  const Result<BackupMade> made =
      make_backup({[this](const admin::Question& question) { return ask_(question); }, write,
                   is_interrupted, options_.rate});
  SKALD_RETURN_IF_ERROR(made);
  store::PosixFileSystem files;
  if (const auto read = restore::verify_backup(files, file.temporary_path(), is_interrupted); !read)
    return read.error();
  SKALD_RETURN_IF_ERROR(note_origin(now_s));
  SKALD_RETURN_IF_ERROR(file.finish());
  log_info("backup: {} is written and verified, {} bytes", config::escaped(path), made->bytes);
  for (const std::uint64_t old_s : schedule_->succeeded(now_s, notes_)) {
    if (const Status gone = directory_->remove(old_s); !gone)
      log_warning("backup: {}", config::escaped(gone.error().message));
  }
  return {};
}

Status ScheduledBackups::note_origin(std::uint64_t now_s) {
  // By a wrong clock, the earlier backups cannot be told from the later ones.
  if (schedule_->is_in_doubt() && schedule_->size() > 0) return {};
  if (notes_.continue_with(cluster_.value, self_.value, schedule_->last_s(now_s), now_s)) {
    log_warning(
        "backup: {} and older files may be of other data than this node has now, so they stay "
        "until you delete them",
        config::escaped(directory_->path_of(notes_.spared_s)));
  }
  return directory_->write_notes(notes_);
}

/// The command's output may have secrets, so it goes only to the log, and not to the API.
void ScheduledBackups::run_command(std::uint64_t backup_s) {
  report(true);
  const std::string path = directory_->path_of(backup_s);
  const ShellOutcome outcome = run_in_shell(options_.command, path, options_.command_timeout_s,
                                            [this] { return ask_.is_stopping(); });
  if (outcome.failure.empty()) {
    log_info("backup: the command has succeeded for {}", config::escaped(path));
    command_error_.clear();
    notes_.sent_s = backup_s;
    if (const Status noted = directory_->write_notes(notes_); !noted)
      log_warning("backup: {}", config::escaped(noted.error().message));
  } else if (!ask_.is_stopping()) {
    log_error("backup: failed: [backup] command {}: {}", outcome.failure,
              config::escaped(outcome.output));
    command_error_ = "[backup] command " + outcome.failure + "; the node's log has its output";
    ++info_.failures;
    schedule_->command_failed(wall_s());
  }
}

void ScheduledBackups::report(bool is_running) {
  const std::uint64_t now_s = wall_s();
  const std::uint64_t last_s = schedule_->last_s(now_s);
  const std::string file = last_s == 0 ? "" : directory_->path_of(last_s);
  if (std::exchange(info_.file, file) != file) info_.bytes = directory_->size_of(last_s);
  info_.error = backup_error_.empty() ? command_error_ : backup_error_;
  info_.interval_s = options_.interval_s;
  info_.last_ms = last_s * 1000;
  info_.kept = schedule_->size();
  info_.next_ms = schedule_->next_s(now_s) * 1000;
  info_.state = is_running                      ? "running"
                : !info_.error.empty()          ? "failed"
                : info_.next_ms <= now_s * 1000 ? "due"
                                                : "ok";
  node_.backups.publish(std::make_shared<const admin::BackupInfo>(info_));
}

}  // namespace skald::actors
