// One simulated machine. It hosts a replica of the Raft group, and does the I/O for it.
//
// It carries out each Ready by the contract (kv/raft/ready.h): messages go to the network, writes
// to the disk, and committed entries to a state machine that applies them later. Only `Durable`
// survives a crash. The state machine is a hash chain over the commands. Like the data engine of
// kv/store, it loses unflushed commands and applies them again.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "kv/raft/memory_log.h"
#include "kv/raft/raft.h"
#include "tests/sim/engine/disk.h"
#include "tests/sim/engine/network.h"
#include "tests/sim/engine/process.h"
#include "tests/sim/engine/trace.h"
#include "tests/sim/raft_group/group_options.h"

namespace skald::sim {

/// The replicated state, and the log position up to which it is applied.
struct GroupState {
  raft::Index index = 0;
  raft::Term term = 0;
  std::uint64_t hash = 0;
  raft::Config config;
};

struct Durable {
  raft::MemoryLog log;
  raft::HardState hard_state;
  GroupState flushed;
};

/// Puts a simulated cache in front of the durable log. As in the log engine, older entries must be
/// fetched from disk before they can be read.
class CachedLog final : public raft::LogView {
 public:
  explicit CachedLog(const raft::MemoryLog& log) : log_(log) {}

  raft::Index first_index() const override { return log_.first_index(); }
  raft::Index last_index() const override { return log_.last_index(); }
  std::optional<raft::Term> term(raft::Index index) const override { return log_.term(index); }
  raft::Fetch entries(raft::Index low, raft::Index high, std::size_t bytes_max) const override;

  /// From now on only the last `entries` entries are cached.
  void limit(std::uint64_t entries) { hot_ = entries; }
  /// The log index that missed the cache and has to be fetched, or 0 if there is none.
  raft::Index wanted() const { return wanted_; }
  void fetched(raft::Index low) {
    warm_ = low;
    wanted_ = 0;
  }

 private:
  const raft::MemoryLog& log_;
  std::uint64_t hot_ = ~0ULL;
  raft::Index warm_ = 0;  ///< where the last fetched run of entries begins
  mutable raft::Index wanted_ = 0;
};

class GroupNode;

/// The interface through which the checkers and the workload learn of each event on a machine.
class GroupObserver {
 public:
  virtual ~GroupObserver() = default;
  virtual void on_ready(GroupNode& node, const raft::Ready& ready) = 0;
  virtual void on_applied(GroupNode& node, const raft::Entry& entry) = 0;
  virtual void on_read(GroupNode& node, const raft::ReadResult& read) = 0;
  virtual void on_delivered(GroupNode& node, const raft::Message& message) = 0;
  virtual void on_tick(GroupNode& node) = 0;
  /// Called when a message arrives for a replica that this machine does not currently host.
  virtual void on_stranger(GroupNode& node, const raft::Message& message) = 0;
  /// Called when a message arrives, just before the machine's receive().
  virtual void on_arrival(Machine to, const raft::Message& message, const GroupState& snapshot) = 0;
};

class GroupNode {
 public:
  struct Counters {
    std::uint64_t ticks = 0;
    std::uint64_t applied = 0;
    std::uint64_t snapshots = 0;
    std::uint64_t restarts = 0;
  };

  GroupNode(Machine machine, Scheduler& scheduler, Network& network, Trace& trace,
            GroupObserver& observer, const GroupOptions& options, Random random);

  /// Starts a new replica. `config` is empty unless it is a founding member.
  void create(ReplicaId id, const raft::Config& config);
  void restart();
  void crash();
  /// Stops a removed replica, and erases all its state.
  void destroy();
  void pause(Micros duration) { process_.pause(duration); }
  void wake() { process_.wake(); }
  void disconnected(Machine peer);
  /// Carries out Raft's pending output (Ready). Call it after each input.
  void drain();
  void receive(const raft::Message& message, const GroupState& snapshot);
  void calm();

  static Machine machine_of(ReplicaId id) { return static_cast<Machine>(id.value % 100); }

  Machine machine() const { return machine_; }
  ReplicaId id() const { return id_; }
  bool exists() const { return static_cast<bool>(id_); }
  bool up() const { return raft_ != nullptr; }
  bool paused() const { return process_.paused(); }
  raft::Raft& raft() { return *raft_; }
  const Durable& durable() const { return durable_; }
  const GroupState& state() const { return state_; }
  std::uint64_t ticks() const { return counters_.ticks; }
  const Counters& counters() const { return counters_; }
  Disk& disk() { return disk_; }

 private:
  void schedule_tick();
  void send(const raft::Message& message, const GroupState& snapshot, Micros extra);
  void write(raft::Write write);
  void persist(const raft::Write& write, const GroupState& staged);
  void apply_later(std::vector<raft::Entry> entries);
  void apply(const raft::Entry& entry);
  void send_snapshot(const raft::SnapshotRequest& request);
  void maybe_flush();
  void maybe_fetch();
  raft::Options raft_options() const;

  const Machine machine_;
  Scheduler& scheduler_;
  Network& network_;
  Trace& trace_;
  GroupObserver& observer_;
  const GroupOptions& options_;
  Random random_;
  Disk disk_;
  Durable durable_;

  ReplicaId id_;
  std::unique_ptr<CachedLog> view_;
  std::unique_ptr<raft::Raft> raft_;
  Process process_{scheduler_};
  Micros tick_length_;
  GroupState state_;
  GroupState staged_;         ///< state of a received snapshot that is not yet on disk
  Micros apply_free_at_ = 0;  ///< the time at which the apply thread becomes idle
  bool draining_ = false;
  bool fetching_ = false;
  Counters counters_;
};

}  // namespace skald::sim
