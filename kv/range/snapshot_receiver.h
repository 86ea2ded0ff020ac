// Receives Raft snapshots. Writes their chunks into unused key spaces of the data store, and passes
// each complete snapshot to the StoreHost.
//
// Used on the store's apply thread. Owned by the store's shell. After a crash, the data store
// deletes staged snapshots.
//
// Bounds: at most `staged_max` snapshots are received at a time; further senders are told to try
// later. A snapshot is dropped if no chunk of it arrives for `idle_us`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "kv/range/store_host.h"

namespace skald::range {

class SnapshotReceivers {
 public:
  SnapshotReceivers(store::DataStore& data, std::size_t staged_max, std::uint64_t idle_us)
      : data_(data), staged_max_(staged_max), idle_us_(idle_us) {}

  /// Handles one chunk and returns the ack for its sender. Passes the snapshot to `host` once it is
  /// complete. An Error means that the data store has failed, and the store must stop.
  Result<SnapshotAck> on_chunk(const SnapshotChunk& chunk, StoreHost& host, std::uint64_t now_us);
  /// Like on_chunk(), for a store without room. Refuses the chunk's snapshot, and drops the part
  /// that has arrived. The replica discards its old data, so that the next snapshot may fit.
  Result<SnapshotAck> refuse(const SnapshotChunk& chunk, StoreHost& host);
  Status drop_idle(std::uint64_t now_us);

  std::uint64_t damaged() const { return damaged_; }

 private:
  struct Staging {
    ReplicaId to;
    ReplicaId from;
    std::uint64_t id = 0;
    std::uint64_t next = 1;
    raft::SnapshotMeta meta;
    Descriptor descriptor;
    store::Space space = 0;
    store::Space local_space = 0;
    std::uint64_t heard_us = 0;
  };

  Result<SnapshotAck> begin(const SnapshotChunk& chunk, const StoreHost& host,
                            std::uint64_t now_us);
  Status abandon(const Staging& staging);
  static bool is_of(const Staging& staging, const SnapshotChunk& chunk);

  store::DataStore& data_;
  const std::size_t staged_max_;
  const std::uint64_t idle_us_;
  std::map<RangeId, Staging> staging_;
  std::uint64_t damaged_ = 0;
};

}  // namespace skald::range
