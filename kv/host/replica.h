// One range on this store, beside its Raft and its state machine: the application derives from it.
//
// The store makes it when the range has its first state here. It never keeps the range, but gets it
// with each call: a replica that was removed may have come back as another object.
//
// It fills the memory of the state machine from the stored records: at the start, and after a
// snapshot or a split. That happens in slices of a few milliseconds, because ticks, leases and
// lives need the same thread (design.md section 3). So it must end before the data is reopened.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "kv/host/ready.h"
#include "kv/range/range.h"
#include "kv/store/data_store.h"

namespace skald::host {

class Replica {
 public:
  virtual ~Replica() = default;

  /// Reads up to so many records. The range is rebuilt when it no longer needs_rebuild(); the state
  /// that a snapshot has replaced is then in `ready`. An Error: its records cannot be read.
  Status rebuild(range::Range& range, store::DataStore& data, std::size_t records, Ready& ready);

  /// Commands were applied and their writes are in the data, or the machine was rebuilt. Their
  /// replies leave afterwards.
  virtual void applied(range::Range& range) = 0;
  virtual void tick(range::Range&) {}
  /// When tick() has something to propose next, by node time; absent: nothing waits for a time.
  virtual std::optional<std::uint64_t> next_due_ms(range::Range&) { return std::nullopt; }
  /// A command of a lane arrives for the range, in a cluster.
  virtual void requested(std::string_view) {}
  /// The reply to Store::propose().
  virtual void proposed(const range::Reply&) {}
  /// Carries out the effects of a command (HostReady::effects).
  virtual void effect(range::Range&, std::string_view) {}
  /// This store no longer has the range. Not called when the process ends.
  virtual void gone() {}

 protected:
  /// Does up to so many units of work; true when it is finished.
  using Stage = std::function<bool(std::size_t)>;
  /// Work that follows the last record of a rebuild, before the range goes on. It is destroyed on
  /// another thread.
  virtual Stage last_stage(range::Range&) {
    return [](std::size_t) { return true; };
  }

 private:
  struct Rebuild {
    std::unique_ptr<range::Applier> replaced;
    std::optional<store::DataCursor> records;  // until all are read
    Stage stage;                               // from then on
  };

  Status begin_rebuild(range::Range& range, store::DataStore& data);
  Status read_some(range::Range& range, std::size_t records);

  std::shared_ptr<Rebuild> rebuild_;
};

}  // namespace skald::host
