// The value types of the data store: the metadata of a replica, and a batch of changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "config/base/reuse.h"
#include "kv/store/extents.h"

namespace skald::store {

/// The last log entry whose effects are in the data.
struct Applied {
  std::uint64_t index = 0;
  std::uint64_t term = 0;

  bool operator==(const Applied&) const = default;
  void fields(auto& f) { f(index, term); }
};

/// Describes where a replica's data is stored. The replica's bookkeeping (command channels,
/// timestamps) is kept apart in `local_space`, which is not divided when the range splits.
struct ReplicaRecord {
  RangeId range;
  ReplicaId replica;
  Space local_space = 0;
  Extents extents;
  // The encoded range descriptor (boundary, epoch and members). The store does not interpret it.
  std::string config;

  bool operator==(const ReplicaRecord&) const = default;
  void fields(auto& f) {
    f(replica, local_space, config);
    f.at_most(1 << 20, extents);
  }
};

/// An interval of keys that no replica uses any more, and that awaits deletion.
struct Garbage {
  Space space = 0;
  Interval interval;

  bool operator==(const Garbage&) const = default;
  void fields(auto& f) { f(space, interval); }
};

struct DataWrite {
  Space space = 0;
  std::string key;
  std::optional<std::string> value;  // absent: delete the key
  bool is_new = false;               // see WriteView::is_new
};

/// Changes that are written completely or not at all, over any number of ranges of the store.
struct DataBatch {
  std::vector<DataWrite> writes;
  std::vector<std::pair<RangeId, Applied>> applied;
  std::vector<ReplicaRecord> replicas;
  std::vector<RangeId> removed;
  std::vector<Garbage> garbage;

  void put(Space space, std::string key, std::string value, bool is_new = false) {
    writes.push_back({space, std::move(key), std::move(value), is_new});
  }
  void erase(Space space, std::string key) {
    writes.push_back({space, std::move(key), std::nullopt});
  }
  /// Installs a snapshot: `fresh` takes the place of `old`, whose data becomes garbage. Requires:
  /// no space of `old` is in `fresh`.
  void install(const ReplicaRecord& old, ReplicaRecord fresh, Applied at);
  /// Deletes the replica and its data.
  void destroy(const ReplicaRecord& old);
  void clear() { reuse(writes, applied, replicas, removed, garbage); }

 private:
  void discard(const ReplicaRecord& old);
};

}  // namespace skald::store
