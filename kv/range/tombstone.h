// Small records in the log store. A Tombstone marks a replica that was destroyed, a Birth one that
// was created by a split, and a Discard one that has given up its data.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/raft/types.h"
#include "kv/range/descriptor.h"
#include "kv/store/log_types.h"

namespace skald::range {

/// Marks a destroyed replica. This store never again creates a replica of the range with an id up
/// to `highest`. The range's last known descriptor is kept, so that other stores can be referred to
/// its members.
struct Tombstone {
  ReplicaId highest;
  Descriptor descriptor;

  void fields(auto& f) {
    f(highest);
    embedded_descriptor(f, descriptor);
  }
};

std::string tombstone_key(RangeId range);
/// The range that a tombstone's key names; 0 for any other key.
RangeId tombstone_range(std::string_view key);
std::string encode(const Tombstone& tombstone);
Result<Tombstone> decode_tombstone(std::string_view bytes);

/// Records which split created a replica: the parent replica and the log index. It is stored with
/// the child's log. If a crash loses the child's unflushed data, the parent replays its own log up
/// to this index to recreate the data.
struct Birth {
  RangeId parent;
  ReplicaId replica;  ///< the parent's replica on this store
  raft::Index index = 0;

  void fields(auto& f) { f(parent, replica, index); }
};

std::string encode(const Birth& birth);
Result<Birth> decode_birth(std::string_view bytes);

/// Replaces the Birth of a replica whose log restarts at `index`, although it has no snapshot yet.
struct Discard {
  raft::Index index = 0;
  std::uint64_t conf_ver = 0;  ///< of the discarded data, so that the replica keeps its generation

  void fields(auto& f) { f(index, conf_ver); }
};

std::string encode(const Discard& discard);
/// Returns nullopt unless the replica has discarded its data, and has installed no snapshot since.
/// `applied` is the index of the data that is on disk, or 0.
std::optional<Discard> discard_of(const store::ReplicaLog& log, raft::Index applied = 0);

}  // namespace skald::range
