// A store (kv/host/store.h) plus the logic specific to its kind: dist, inbox or retain.
//
// A Service does no I/O. Its owner (the shell) feeds inputs to store() and to the functions here,
// and then carries out the actions in ready(). This base class does the work common to all kinds:
// it ends liveness epochs in every range, and keeps the ranges at the cluster's level
// (range_levels.h).
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "config/base/random.h"
#include "config/base/store_kind.h"
#include "kv/host/store.h"
#include "mqtt/node/stores/epoch_ends.h"
#include "mqtt/node/stores/node.h"
#include "mqtt/node/stores/range_levels.h"
#include "mqtt/node/stores/read_turns.h"
#include "mqtt/node/stores/ready.h"
#include "mqtt/state/drops.h"

namespace skald::stores {

class Cleanups;
class InboxPeers;
class RecordWriter;

struct Options {
  StoreKind kind = StoreKind::dist;
  NodeId node;
  std::size_t loops = 1;
  std::uint64_t hash_seed = 0;  ///< for the node's table of receivers
  /// Maximum number of routes that one command removes after a liveness epoch has ended.
  std::uint32_t sweep = 1000;
  /// Retained payloads of this size stay on disk.
  std::size_t retained_on_disk_bytes = tenant::kRetainedOnDiskBytes;
  /// make_service() fills in the options that depend on the kind of store and on the node.
  host::Options store{};
};

class Service : protected host::Application {
 public:
  virtual ~Service() = default;

  /// Tells the store that the node's liveness epoch has begun. Before this call, the store holds
  /// back its messages to the loops and the route keeper. Pass epoch number 0 when the epoch has
  /// ended and the loops have stopped. The store then reports Ready::started again.
  virtual void serve(LivenessEpoch epoch);
  /// Ends this epoch and all earlier epochs of its node in all ranges. Ready::ended_here reports
  /// the result.
  void end_epoch(LivenessEpoch epoch);
  /// Returns the object that handles the loops' requests about sessions. Null except in the inbox
  /// store.
  virtual InboxPeers* sessions() { return nullptr; }
  /// The handler of operators' changes. Null except in the dist store.
  virtual RecordWriter* record_writer() { return nullptr; }
  /// Reads payloads for a loop. Only the retain store does.
  virtual void read(broker::RetainedRead) {}
  /// The driver of bulk deletions. Null except in the dist store.
  virtual Cleanups* cleanups() { return nullptr; }
  /// The operations that the replicas have applied. 0 except in the inbox store.
  virtual std::uint64_t operations() const { return 0; }
  /// Takes an element of another store's Ready::cleanups.
  void take_cleanup(const std::shared_ptr<Cleanup>& cleanup);
  /// Has a step of a scan run at the end of this round, or of a later one.
  void in_turn(const std::string& tenant, ReadTurns::Scan scan, ReadTurns::Step step) {
    turns_.add(tenant, scan, std::move(step), node_.now_us());
  }

  StoreKind kind() const { return kind_; }
  host::Store& store() { return store_; }
  RangeLevels& levels() { return levels_; }
  Ready& ready() { return ready_; }
  Node& node() { return node_; }
  /// The tenants whose figures in some replica have changed. Whoever reports them empties it.
  absl::flat_hash_set<std::string>& changed_tenants() { return changed_tenants_; }
  /// The drops that this node counts for the cluster. The shell empties it when it reports.
  mqtt::DropsByTenant& drops() { return drops_; }
  /// This node's liveness epoch; its number is 0 until the node serves.
  LivenessEpoch epoch() const { return epoch_; }

 protected:
  /// Called when the node begins another liveness epoch, before unfinished outbox work is repeated.
  virtual void on_next_epoch() {}
  Service(const Options& options, store::DataStore& data, Node& node);

  void on_tick() override;
  void on_round_end() override;
  bool is_busy() const override { return !ends_.empty(); }

 private:
  void ask(const EpochEnds::EndRequest& end);
  void rewrite_files();

  const StoreKind kind_;
  Node& node_;
  LivenessEpoch epoch_;
  bool is_noting_ = false;  // see rewrite_files()
  bool has_served_ = false;
  bool is_behind_ = false;  // as told to the budgets
  absl::flat_hash_set<std::string> changed_tenants_;
  mqtt::DropsByTenant drops_;
  EpochEnds ends_;
  ReadTurns turns_;
  Ready ready_;
  host::Store store_;
  RangeLevels levels_{store_, node_};
};

/// `data` and `node` must outlive the service.
std::unique_ptr<Service> make_service(Options options, store::DataStore& data, Node& node);

/// The ranges with which a cluster begins, for Environment::first_ranges(). A `level` of 0 means
/// the newest of this release.
std::vector<range::Descriptor> first_ranges(StoreKind kind, unsigned inbox_ranges,
                                            const std::vector<range::Replica>& replicas, Random ids,
                                            std::uint32_t level = 0);

}  // namespace skald::stores
