// One simulated store: drives a StoreHost on in-memory log and data engines.
//
// It carries out each HostReady in order. The Raft log is synced through the simulated disk.
// Applied data is written at once, and a crash loses the part that was not flushed.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "kv/range/snapshot_receiver.h"
#include "kv/range/snapshot_sender.h"
#include "kv/route/router.h"
#include "kv/store/memory_engine.h"
#include "kv/store/memory_log_store.h"
#include "tests/sim/engine/disk.h"
#include "tests/sim/engine/faults.h"
#include "tests/sim/engine/network.h"
#include "tests/sim/engine/process.h"
#include "tests/sim/engine/trace.h"
#include "tests/sim/stores/kv_machine.h"

namespace skald::sim {

/// This bit is set in the request id of every read.
inline constexpr std::uint64_t kReadBit = std::uint64_t{1} << 39;

struct StoreOptions {
  std::uint64_t seed = 0;
  std::uint32_t stores = 3;
  std::uint32_t voters = 3;
  Micros tick = 50 * kMillisecond;
  range::RangeOptions range;
  range::SnapshotOptions snapshot;
  route::RouterOptions router;
  NetworkOptions network;
  DiskOptions disk;
  Micros apply_delay_max = 5 * kMillisecond;
  Micros publish_delay_max = 5 * kMillisecond;
  std::uint32_t flush_one_in = 20;      ///< on average, one in this many ticks flushes
  std::uint32_t damage_per_mille = 0;   ///< share of snapshot chunks that arrive damaged
  std::uint32_t no_room_per_mille = 0;  ///< share of snapshot chunks that find no room
  Micros safety = 20 * kSecond;
  Micros liveness = 600 * kSecond;
  Micros fault_interval = 800 * kMillisecond;
  Micros manage_interval = 1500 * kMillisecond;
  std::uint32_t clients = 3;
  std::uint64_t loss_one_in = 200;  ///< one in this many client requests and replies is lost
  Micros op_interval = 20 * kMillisecond;
  FaultSet faults{};
  Reduction less;

  bool has(Fault fault) const { return faults[static_cast<std::size_t>(fault)]; }
};

class StoreNode;

class StoreObserver {
 public:
  virtual ~StoreObserver() = default;
  virtual void on_ready(StoreNode& node, const range::HostReady& ready) = 0;
  /// Called when `set` has become durable.
  virtual void on_durable(StoreNode& node, const store::WriteSet& set) = 0;
  virtual void on_applied(StoreNode& node, RangeId range) = 0;
  /// Called when the store has made new state visible to readers, or its serve lease was extended.
  virtual void on_served(StoreNode& node) = 0;
  virtual void on_reply(StoreNode& node, const range::RangeReady::Answer& answer) = 0;
  virtual void on_packet(const range::Packet& packet) = 0;
  /// Called when the store fails to start, or returns an error although its data engine is healthy.
  virtual void on_broken(StoreNode& node, const std::string& why) = 0;
  /// Called when the data engine fails, which ends the store's process.
  virtual void on_failed(StoreNode& node) = 0;
};

class StoreNode {
 public:
  /// The state of a range that this store has made visible to local readers.
  struct Published {
    range::Boundary boundary;
    std::map<std::string, std::string> values;
  };
  struct Counters {
    std::uint64_t restarts = 0;
    std::uint64_t snapshots = 0;
    std::uint64_t flushes = 0;
    std::uint64_t damaged = 0;
    std::uint64_t discarded = 0;
  };

  StoreNode(range::StoreId id, Scheduler& scheduler, Network& network, Trace& trace,
            StoreObserver& observer, const StoreOptions& options, Random random);

  void start();
  void bootstrap(const range::Descriptor& descriptor);
  void crash();
  void pause(Micros duration) { process_.pause(duration); }
  void disconnected(Machine peer);
  void receive(const range::Packet& packet);
  void request(RangeId range, const range::DataRequest& request);
  void read(RangeId range, const range::ReadRequest& request);
  void manage(RangeId range, const range::ManageRequest& request);
  void drain();
  void flush();
  void tell_flushed();
  void calm();
  /// While `hold` is set, nothing is applied.
  void hold_apply(bool hold);
  /// While `hold` is set, only requested flushes happen.
  void hold_flush(bool hold) { flush_held_ = hold; }
  /// A full store has no room for snapshots.
  void set_full(bool is_full) { is_full_ = is_full; }
  /// The next write or flush of the data engine fails.
  void fail_data() { engine_->fail_next(Error{"injected"}); }

  Machine machine() const { return static_cast<Machine>(id_.value); }
  range::StoreId id() const { return id_; }
  bool up() const { return host_ != nullptr; }
  bool paused() const { return process_.paused(); }
  range::StoreHost& host() { return *host_; }
  store::DataStore& data() { return *data_; }
  store::MemoryLogStore& log() { return log_; }
  Disk& disk() { return disk_; }
  const std::map<RangeId, Published>& published() const { return published_; }
  const std::map<RangeId, std::uint64_t>& serve_until() const { return serve_until_; }
  Micros clock() const;
  /// Returns true if this run uses serve leases.
  bool serves() const { return options_.range.serve_lease_us != 0; }
  const Counters& counters() const { return counters_; }
  KvMachine& kv(range::Range& range) { return static_cast<KvMachine&>(range.machine()); }

 private:
  void schedule_tick();
  void carry_out(range::HostReady ready);
  void send(range::Packet packet);
  void on_chunk(const range::SnapshotChunk& chunk, range::StoreId from);
  void poll_snapshots();
  void schedule_work();
  void work(RangeId range);
  void rebuild(range::Range& range);
  void publish_later(RangeId range);
  void publish(RangeId range);
  /// Returns true if `status` is ok. Otherwise reports the error through the observer's on_broken()
  /// or on_failed(), and returns false.
  bool ok(const Status& status);
  Micros wall() const;

  const range::StoreId id_;
  Scheduler& scheduler_;
  Network& network_;
  Trace& trace_;
  StoreObserver& observer_;
  const StoreOptions& options_;
  Random random_;
  Disk disk_;
  std::uint64_t rate_per_mille_ = 1000;
  Micros wall_offset_ = 0;

  store::MemoryLogStore log_;
  store::MemoryEngine* engine_ = nullptr;
  std::unique_ptr<store::DataStore> data_;

  std::unique_ptr<range::StoreHost> host_;
  std::unique_ptr<range::SnapshotSenders> senders_;
  std::unique_ptr<range::SnapshotReceivers> receivers_;
  std::map<RangeId, Published> published_;
  std::map<RangeId, std::uint64_t> serve_until_;
  std::set<RangeId> publishing_;  ///< ranges for which a call of publish() is scheduled
  std::set<RangeId> working_;     ///< ranges for which an apply or rebuild step is scheduled
  Micros apply_free_at_ = 0;
  Process process_{scheduler_};
  bool draining_ = false;
  bool calm_ = false;  ///< the faults have ended
  bool apply_held_ = false;
  bool flush_held_ = false;
  bool is_full_ = false;
  Counters counters_;
};

}  // namespace skald::sim
