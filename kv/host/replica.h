// The core of one replica. It holds the range; the application derives from this class to add its
// own parts.
//
// The replica's actor owns it and steps it with the range's inputs. The store, on the same thread,
// then takes the range's Ready and applies entries (replicas.h). A range that is removed and comes
// back, or is recovered, gets a new Replica.
//
// At startup, and after a snapshot or a split, the replica rebuilds the state machine's in-memory
// state from the stored records. It works for only a few milliseconds at a time, because the same
// thread must also handle ticks and renew leases (design.md section 3).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "kv/host/ready.h"
#include "kv/range/input.h"
#include "kv/range/range.h"
#include "kv/store/data_store.h"

namespace skald::host {

class Replica {
 public:
  explicit Replica(std::shared_ptr<range::Range> range) : range_(std::move(range)) {}
  virtual ~Replica() = default;

  void step(const range::Inputs& inputs);

  range::Range& range() const { return *range_; }
  RangeId id() const { return range_->key().range; }
  /// True if the range is initialised and its state machine has been rebuilt from the stored
  /// records.
  bool has_machine() const { return range_->initialised() && !range_->needs_rebuild(); }
  /// True until a replica that was reopened has replayed all that it had applied before. Its state
  /// is then older than the one that the node has shown, so applied() is not called.
  bool is_replaying() const { return range_->applier().applied().index < replays_to_; }
  /// True if a tick at this node time would change nothing. Only for a node without a cluster.
  bool is_idle(std::uint64_t wall_ms);

  // -- for the store

  /// Continues to rebuild the state machine by reading up to `records` more records. Call it until
  /// the range's needs_rebuild() returns false. The last call puts the old state into `ready` to be
  /// freed. Fails if the records cannot be read.
  Status rebuild(store::DataStore& data, std::size_t records, Ready& ready);
  /// See is_replaying().
  void replay_to(raft::Index index) { replays_to_ = index; }
  raft::Index replays_to() const { return replays_to_; }
  /// Abandons any rebuild, and calls gone(). Called when the store no longer has the range, or has
  /// failed.
  void end();

  // -- for the application to override. The first three require has_machine().

  /// Called after a rebuild, and after commands were applied and written to the data. The commands'
  /// replies are sent afterwards.
  virtual void applied() = 0;
  /// Carries out the effects of a command (HostReady::effects).
  virtual void effect(std::string_view) {}
  /// The node time at which tick() next has something to propose; nullopt if there is no deadline.
  virtual std::optional<std::uint64_t> next_due_ms() { return std::nullopt; }
  /// Receives the reply to Store::propose().
  virtual void proposed(const range::Reply&) {}
  /// If `key` belongs to a *bulk* record, returns a prefix of the key that only bulk records share.
  /// Otherwise returns an empty view.
  /// Bulk records are large, are never read by the state machine, and are erased roughly in key
  /// order. A rebuild skips them, and Maintenance compacts them based on their size.
  virtual std::string_view bulk_prefix(std::string_view /*key*/) const { return {}; }
  /// Gives a record the form that is equal on all replicas, whatever library has compressed it.
  virtual void uncompress(std::string_view /*key*/, std::string& /*value*/) const {}

 protected:
  /// Lets the application do periodic work. Called in each round that includes a tick, after all
  /// inputs have been handled, and only if has_machine().
  virtual void tick() {}
  /// Return true to keep getting tick() calls even when there are no new commands and no deadline
  /// has passed.
  virtual bool is_busy() { return false; }
  /// Called when a command for the range arrives on a command channel.
  virtual void requested(std::string_view) {}
  /// Called by end(), when the store drops the range or fails. Not called at process exit.
  virtual void gone() {}

 private:
  struct Rebuild {
    std::unique_ptr<range::Applier> replaced;
    std::optional<store::DataCursor> records;  // open until all records are read
  };

  Status begin_rebuild(store::DataStore& data);
  Status read_some(std::size_t records);

  const std::shared_ptr<range::Range> range_;
  std::shared_ptr<Rebuild> rebuild_;
  raft::Index ticked_at_ = 0;  // the applied index at the last tick()
  raft::Index replays_to_ = 0;
};

}  // namespace skald::host
