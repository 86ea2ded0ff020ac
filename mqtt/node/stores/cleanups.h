// Drives the bulk deletions (cleanup.h) of one node: those that operators ask it for, and, while it
// leads the dist range, the purges of deleted tenants. A part of the dist store's service.
//
// A deleted tenant is purged in *rounds*, until one finds nothing. Each round first confirms the
// tenant's mark by a linearizable read, and then deletes only things that existed in the round
// before. So a deposed leader or a delayed command cannot harm the next tenant of that name. The
// mark is the only stored state: a new leader begins again.
//
// An erasure goes in rounds, too, because messages move between queues while it searches. Its last
// step orders all nodes to rewrite their files. For a tenant's token that order is paced, and is
// left out unless this erasure, or an earlier one that did not end, may have erased something.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>

#include "mqtt/node/stores/cleanup.h"
#include "mqtt/node/stores/record_writer.h"
#include "mqtt/node/stores/service.h"

namespace skald::stores {

class Cleanups {
 public:
  /// Deletions under way. Tenants share them by the rule of tenant::may_grow().
  static constexpr std::size_t kJobsMax = 32;
  /// Deleted tenants that are purged at once. The others wait.
  static constexpr std::size_t kPurgesMax = 8;
  /// An erasure ends after so many rounds, even if the last one has found something.
  static constexpr std::uint32_t kRoundsMax = 5;
  /// After a rewrite, one for a tenant waits a second for each kRewriteBytesPerS that tenants have
  /// stored on this node, but at least kRewritePauseMs.
  static constexpr std::uint64_t kRewritePauseMs = 60'000;
  static constexpr std::uint64_t kRewriteBytesPerS = 1 << 20;
  /// The text of an error is shown to the operator.
  using Told = std::function<void(Result<CleanupCounts>)>;

  /// Both must outlive this object.
  Cleanups(Service& dist, RecordWriter& writer) : dist_(dist), writer_(writer) {}

  /// Works on the order for about timing::kCleanupAnswerUs, and calls `told` once. If there is
  /// more, an equal order within timing::kCleanupTimeoutUs goes on from there.
  void run(const CleanupOrder& order, Told told);
  /// Takes a deletion back after a step.
  void stepped(const CleanupRef& cleanup);
  void tick();
  /// Call this when the store has failed, because tick() is then no longer called.
  void give_up();
  bool is_busy() const { return !jobs_.empty(); }
  std::size_t size() const { return jobs_.size(); }

 private:
  struct Job {
    const CleanupOrder order;
    const CleanupRef cleanup;
    bool is_waiting = false;  // for a step, read or write; the job must stay until then
    std::uint64_t resume_us = 0;
    // For an operator:
    Told told{};
    std::uint64_t asked_us = 0;
    std::uint64_t stepped_us = 0;  // the time of the last step that succeeded
    std::uint32_t rounds = 0;      // of an erasure; kRoundsMax once it has ended the last one
    std::uint64_t note = 0;        // its value of records::erasing_key()
    // For a deleted tenant:
    std::string mark{};  // the value of its record
    std::uint64_t marked_us = 0;
    std::uint64_t round_us = 0;  // when the last round began
  };

  Job& add(const CleanupOrder& order);
  void go_on(Job& job);
  void end_round_of_erasure(Job& job);
  bool notes_erasure(Job& job);
  void end_erasure(Job& job);
  void order_rewrite(records::Changes changes, bool is_paced, RecordWriter::Done done);
  bool is_over(const Job& job);
  host::Replica* leader();
  const records::Table* led_records();
  bool is_marked(const Job& job);
  void find_deleted_tenants();
  void begin_round(Job& job);
  void finish_purge(Job& job);

  Service& dist_;
  RecordWriter& writer_;
  std::list<Job> jobs_;
  std::optional<std::uint64_t> searched_;  // the revision of the records at the last search
};

}  // namespace skald::stores
