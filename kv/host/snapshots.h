// The snapshots that a store sends to other nodes, and those that it receives.
//
// A part of a store (store.h). It reads the data, and must end before that is reopened. An Error
// of any function comes from the data, which has failed then.
//
// Bounds: those of its senders and receivers, and kChunksMax chunks that wait to be written.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "kv/host/ready.h"
#include "kv/range/snapshot_receiver.h"
#include "kv/range/snapshot_sender.h"

namespace skald::host {

class Snapshots {
 public:
  /// `first_id`: above the ids of earlier starts. The other arguments outlive it.
  Snapshots(range::StoreHost& host, store::DataStore& data, Ready& ready, std::uint64_t first_id);

  /// Starts the snapshots that the ranges want, and goes on with those that were acknowledged.
  Status carry_out(const range::HostReady& from, std::uint64_t now_us);
  /// On every tick.
  Status poll(std::uint64_t now_us);

  /// Keeps the chunks in it for write_chunk().
  void hear(const range::Packet& packet);
  bool has_chunk() const { return !chunks_.empty(); }
  /// Requires: has_chunk().
  Status write_chunk(std::uint64_t now_us);

 private:
  void send(range::StoreId to, bool control, range::Body body);

  range::StoreHost& host_;
  Ready& ready_;
  range::SnapshotSenders senders_;
  range::SnapshotReceivers receivers_;
  std::deque<std::pair<range::StoreId, range::SnapshotChunk>> chunks_;
};

}  // namespace skald::host
