// A simulated disk, as the group-commit thread of a machine sees it.
//
// Jobs become durable in order. Jobs that arrive during a sync share the next sync. A crash loses
// all unsynced jobs. The sync in progress happens entirely or not at all, because a batch of the
// log engine is atomic. These faults can be injected:
// * slow syncs and stalls;
// * a failing sync, after which the disk completes no job until the machine restarts;
// * a full disk, which stays full across a restart.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "config/base/random.h"
#include "tests/sim/engine/scheduler.h"

namespace skald::sim {

struct DiskOptions {
  Micros sync_min = 100;
  Micros sync_spread = 900;
  std::uint32_t slow_per_mille = 0;  ///< share of syncs that get an extra delay of up to `slow`
  Micros slow = 300 * kMillisecond;
};

class Disk {
 public:
  struct Job {
    std::function<void()> persist;  ///< makes the write durable
    std::function<void()> done;     ///< notifies the machine that the write is durable
  };
  struct Counters {
    std::uint64_t jobs = 0;
    std::uint64_t syncs = 0;
    std::uint64_t finished = 0;  ///< syncs that have ended well
    Micros took = 0;             ///< all of those
    std::uint64_t lost = 0;
    std::uint64_t failures = 0;
  };

  Disk(Scheduler& scheduler, Random random, const DiskOptions& options)
      : scheduler_(scheduler), random_(random), options_(options) {}

  /// The job starts no sync for `lazy`, but shares that of any later job.
  void submit(Job job, Micros lazy = 0);
  /// Simulates a power loss or the death of the process.
  void crash();
  /// Adds the delay `by` to every later sync.
  void slow_down(Micros by) { slower_ = by; }
  void stall(Micros duration);
  /// The next sync fails and calls `failed`. Either all or none of its data becomes durable.
  void fail_next(std::function<void()> failed);
  /// The disk is full for `duration`; each sync calls `failed`.
  void fill(Micros duration, std::function<void()> failed);
  void calm();
  /// The duration so far of the present sync.
  Micros busy_for() const { return syncing_.empty() ? 0 : scheduler_.now() - began_; }
  const Counters& counters() const { return counters_; }

 private:
  void begin();
  void finish();

  Scheduler& scheduler_;
  Random random_;
  DiskOptions options_;
  std::vector<Job> waiting_;
  bool is_due_ = false;  ///< waiting_ has a job that must not wait
  std::vector<Job> syncing_;
  std::function<void()> failed_;
  std::function<void()> full_;
  Micros full_until_ = 0;
  std::uint64_t generation_ = 0;  ///< incremented by each crash, to cancel the scheduled sync
  bool poisoned_ = false;
  bool nothing_written_ = false;  ///< the failed sync has written nothing
  Micros began_ = 0;
  Micros slower_ = 0;
  Micros stalled_until_ = 0;
  Counters counters_;
};

}  // namespace skald::sim
