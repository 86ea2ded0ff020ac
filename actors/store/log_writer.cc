#include "actors/store/log_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/loop/envelope.h"
#include "actors/loop/loop.h"
#include "actors/messages/store.h"
#include "actors/process/allocator.h"
#include "actors/process/clock.h"
#include "actors/process/log.h"
#include "actors/process/thread_name.h"
#include "kv/store/group_commit.h"
#include "kv/timing.h"

namespace skald::actors {

namespace {

constexpr std::chrono::seconds kRetryAfter{1};
constexpr std::chrono::milliseconds kIdleAfter{200};
constexpr std::chrono::seconds kMeasureEvery{1};
constexpr std::chrono::microseconds kLookAtBacklogEvery{5000};
constexpr std::uint64_t kEntriesAtOnce = 10'000;

}  // namespace

LogWriter::LogWriter(std::unique_ptr<store::LogStore> log, LogStats& stats,
                     std::function<host::DiskRoom()> disk_room)
    : log_(std::move(log)), stats_(stats), disk_room_(std::move(disk_room)) {}

void LogWriter::start() {
  compactor_.start();
  thread_ = std::thread([this] { run(); });
}

void LogWriter::stop() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
  compactor_.stop();
}

void LogWriter::submit(store::WriteSet set, std::uint64_t commit, caf::actor who, bool is_lazy) {
  constexpr std::chrono::milliseconds kLazy{timing::kLazyWriteMs};
  stats_.waiting.fetch_add(1, std::memory_order_relaxed);
  add({std::move(set), commit, std::move(who)}, is_lazy ? Time::clock::now() + kLazy : Time{});
}

void LogWriter::add(Job job, Time due) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(job));
    if (due >= due_) return;
    due_ = due;
  }
  wake_.notify_one();
}

void LogWriter::read(store::StoreNumber number, range::AppliedIndexes applied, caf::actor who) {
  read_in_turn([this, number, applied = std::move(applied), who = std::move(who)] {
    send_to(who, LogRead{std::make_shared<Result<range::HostStart>>(contents(number, applied))});
  });
}

void LogWriter::fetch(const range::LogFetch& fetch, caf::actor who) {
  read_in_turn([this, fetch, who = std::move(who)] {
    auto entries = range::read_entries(*log_, fetch);
    send_to(who, entries ? LogRead{nullptr, fetch.key, std::move(*entries)}
                         : LogRead{nullptr, fetch.key, {}, entries.error()});
  });
}

void LogWriter::rewrite(caf::actor who) {
  read_in_turn([this, who = std::move(who)] {
    const bool has_begun =
        log_->collect_garbage(kEntriesAtOnce) && log_->counters().garbage_entries == 0 &&
        compact([who](const Status& done) { send_to(who, LogRewritten{done.ok()}); });
    if (!has_begun) send_to(who, LogRewritten{false});
  });
}

void LogWriter::read_in_turn(std::function<void()> read) {
  add({.set = {}, .commit = 0, .who = {}, .read = std::move(read)}, Time{});
}

void LogWriter::run() {
  name_thread("log writer");
  for (;;) {
    std::deque<Job> group;
    stats_.busy_since_us.store(0, std::memory_order_relaxed);
    {
      std::unique_lock lock(mutex_);
      const auto ready = [this] { return stopping_ || !waiting_.empty(); };
      if (noted_) {
        wake_.wait(lock, ready);
      } else if (!wake_.wait_for(lock, kIdleAfter, ready)) {
        lock.unlock();
        stats_.busy_since_us.store(Clock::monotonic_us(), std::memory_order_relaxed);
        idle();
        continue;
      }
      if (waiting_.empty()) break;
      while (!stopping_ && due_ != Time{} && Time::clock::now() < due_)
        wake_.wait_until(lock, Time(due_));
      group.push_back(std::move(waiting_.front()));
      waiting_.pop_front();
      std::size_t bytes = weight(group.front().set);
      while (!group.front().read && !waiting_.empty() && !waiting_.front().read &&
             bytes < disk_room_().group_commit_max()) {
        const std::size_t more = weight(waiting_.front().set);
        if (!merge(group.front().set, waiting_.front().set)) break;
        bytes += more;
        group.push_back(std::move(waiting_.front()));
        waiting_.pop_front();
      }
      if (waiting_.empty()) due_ = Time::max();
    }
    if (!group.front().read && !write_until_done(group.front().set)) break;
    finish(group);
    maybe_compact(false);
    measure();
  }
}

/// Makes one attempt to write `set` to the log and sync it.
Status LogWriter::append(const store::WriteSet& set) {
  const auto begun = std::chrono::steady_clock::now();
  stats_.busy_since_us.store(Clock::monotonic_us(), std::memory_order_relaxed);
  Status written = log_->append(set);
  const auto took = std::chrono::steady_clock::now() - begun;
  if (written) {
    stats_.note_sync(static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(took).count()));
  } else {
    stats_.failures.fetch_add(1, std::memory_order_relaxed);
  }
  return written;
}

/// Updates the stats, once a second or when the thread becomes idle.
void LogWriter::measure() {
  const auto now = std::chrono::steady_clock::now();
  if (now - measured_at_ < kMeasureEvery) return;
  measured_at_ = now;
  const store::LogCounters counters = log_->counters();
  stats_.entries.store(counters.entries, std::memory_order_relaxed);
  stats_.bytes.store(counters.bytes, std::memory_order_relaxed);
  stats_.garbage.store(counters.garbage_entries, std::memory_order_relaxed);
  const store::LogStore::Size size = log_->size();
  truncated_bytes_ = size.truncated_bytes;
  live_bytes_ = size.disk_bytes - size.truncated_bytes;
  stats_.memory_bytes.store(size.memory_bytes, std::memory_order_relaxed);
  stats_.disk_bytes.store(size.disk_bytes, std::memory_order_relaxed);
}

/// See host::DiskRoom::delay_us().
void LogWriter::wait_for_backlog(std::size_t bytes) {
  for (std::chrono::microseconds waited{0};; waited += kLookAtBacklogEvery) {
    const std::chrono::microseconds delay(disk_room_().delay_us(bytes));
    if (waited >= delay) return;
    std::unique_lock lock(mutex_);
    const auto pause = std::min(delay - waited, kLookAtBacklogEvery);
    if (wake_.wait_for(lock, pause, [this] { return stopping_; })) return;
  }
}

/// Retries the write until it succeeds. Returns false if the node stops first.
bool LogWriter::write_until_done(const store::WriteSet& set) {
  noted_ = false;
  wait_for_backlog(weight(set));
  Status written = append(set);
  if (!written) {
    failing_ = true;
    log_error("cannot write the log; nothing is acknowledged until that works again: {}",
              written.error().message);
  }
  while (!written) {
    stats_.busy_since_us.store(0, std::memory_order_relaxed);  // a disk that refuses does not hang
    {
      std::unique_lock lock(mutex_);
      if (wake_.wait_for(lock, kRetryAfter, [this] { return stopping_; })) return false;
    }
    if (!wait_for_compaction()) return false;
    written = log_->reopen();
    if (written) written = append(set);
  }
  if (failing_.exchange(false)) log_warning("writing the log works again");
  return true;
}

/// Waits until no compaction is running, so that the log store can be reopened. Returns false if
/// the node stops first.
bool LogWriter::wait_for_compaction() {
  std::unique_lock lock(mutex_);
  wake_.wait(lock, [this] { return stopping_ || !compacting_; });
  return !stopping_;
}

Result<range::HostStart> LogWriter::contents(store::StoreNumber number,
                                             const range::AppliedIndexes& applied) {
  if (!log_->status()) {
    if (!wait_for_compaction()) return Error{"the log cannot be read: the node is stopping"};
    SKALD_RETURN_IF_ERROR(log_->reopen());
  }
  return range::read_log(*log_, number, applied);
}

void LogWriter::finish(const std::deque<Job>& done) {
  for (const Job& job : done) {
    if (job.read) return job.read();  // reads are never batched with other jobs
    stats_.waiting.fetch_sub(1, std::memory_order_relaxed);
    const Loop::Deferral deferral(job.who);
    send_to(job.who, LogSynced{job.commit});
  }
}

/// Called when there is nothing to write. Marks the last write as complete, so that we can tell
/// later if the disk has lost it. Also deletes truncated entries.
void LogWriter::idle() {
  noted_ = true;
  std::unique_lock lock(mutex_);
  const bool was_compacting = compacting_;
  lock.unlock();
  measured_at_ = {};
  measure();
  if (!log_->note_idle()) return;  // the next write will hit the same error and handle it
  if (!log_->collect_garbage(kEntriesAtOnce)) return;
  noted_ = log_->counters().garbage_entries == 0 && !was_compacting;
  if (noted_) maybe_compact(true);
}

void LogWriter::maybe_compact(bool is_idle) {
  const store::LogCounters now = log_->counters();
  if (now.deleted_entries == compacted_deletes_) return;
  // The write-ahead log cannot be measured, so after any deletion, recent writes count as garbage.
  const std::uint64_t recent = now.deleted_entries == 0 ? 0 : now.bytes - compacted_bytes_;
  using enum host::DiskRoom::LogMoment;
  const bool is_cut = std::exchange(seen_deletes_, now.deleted_entries) != now.deleted_entries &&
                      now.garbage_entries == 0;
  if (!disk_room_().is_log_worth_compacting(std::max(recent, truncated_bytes_), live_bytes_,
                                            is_idle  ? idle
                                            : is_cut ? truncated
                                                     : busy))
    return;
  // If it fails, the next write reports that.
  compact([is_idle](const Status&) {
    if (is_idle) release_free_memory();  // the compaction has freed a memtable
  });
}

/// Returns false if another compaction is running. Otherwise calls `then` on another thread.
bool LogWriter::compact(std::function<void(const Status&)> then) {
  const store::LogCounters now = log_->counters();
  noted_ = false;  // makes idle() look again
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(compacting_, true)) return false;
  }
  truncated_bytes_ = 0;
  compacted_bytes_ = now.bytes;
  compacted_deletes_ = now.deleted_entries;
  compactor_.submit([this, then = std::move(then)] {
    then(log_->compact());
    {
      const std::lock_guard lock(mutex_);
      compacting_ = false;
    }
    wake_.notify_one();
  });
  return true;
}

}  // namespace skald::actors
