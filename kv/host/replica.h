// The core of one replica: its range, and what the application adds to it by deriving from this.
//
// Its actor owns it, and steps it with what was addressed to the range. Its store, on the same
// thread, then gathers the results: it takes the range's Ready, and applies (replicas.h). A range
// that is removed and comes back, or is recovered, gets a new Replica.
//
// It fills the memory of the state machine from the stored records: at the start, and after a
// snapshot or a split. That happens in slices of a few milliseconds, because ticks, leases and
// liveness epochs need the same thread (design.md section 3).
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
  /// The range has a state, and its machine has been rebuilt.
  bool has_machine() const { return range_->initialised() && !range_->needs_rebuild(); }
  /// On a node alone: a tick at this node time would change nothing.
  bool is_idle(std::uint64_t wall_ms);

  // -- for the store

  /// Reads up to so many records. The range is rebuilt when it no longer needs_rebuild(); the state
  /// that a snapshot has replaced is then in `ready`. An Error: its records cannot be read.
  Status rebuild(store::DataStore& data, std::size_t records, Ready& ready);
  /// The store no longer has the range, or has failed. The replica lets go of the data.
  void end();

  // -- for the application to fill in. The first three require has_machine().

  /// Commands were applied and their writes are in the data, or the machine was rebuilt. Their
  /// replies leave afterwards.
  virtual void applied() = 0;
  /// Carries out the effects of a command (HostReady::effects).
  virtual void effect(std::string_view) {}
  /// When tick() has something to propose next, by node time; absent: nothing waits for a time.
  virtual std::optional<std::uint64_t> next_due_ms() { return std::nullopt; }
  /// The reply to Store::propose().
  virtual void proposed(const range::Reply&) {}
  /// Not empty: all keys with this prefix of `key` are *bulk*: large records that the machine never
  /// reads, and erases roughly in the order of their keys. A rebuild seeks past them, and Upkeep
  /// frees their space by bytes.
  virtual std::string_view bulk_prefix(std::string_view /*key*/) const { return {}; }

 protected:
  /// Only with a machine; after the other inputs of the round.
  virtual void tick() {}
  /// True: tick() has work, though nothing was applied since the last one and nothing is due.
  virtual bool is_busy() { return false; }
  /// A command of a channel arrives for the range.
  virtual void requested(std::string_view) {}
  /// See end(). Not called when the process ends.
  virtual void gone() {}

 private:
  struct Rebuild {
    std::unique_ptr<range::Applier> replaced;
    std::optional<store::DataCursor> records;  // until all are read
  };

  Status begin_rebuild(store::DataStore& data);
  Status read_some(std::size_t records);

  const std::shared_ptr<range::Range> range_;
  std::shared_ptr<Rebuild> rebuild_;
  raft::Index ticked_at_ = 0;  // the applied index at the last tick()
};

}  // namespace skald::host
