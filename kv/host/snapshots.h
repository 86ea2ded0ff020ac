// The snapshots that a store sends to other nodes, and those that it receives.
//
// A part of a store (store.h). This object reads the data store, so destroy it before reopening the
// data store. An Error from any function means that the data store has failed.
//
// Bounds: at most kChunksMax chunks wait to be written. The senders and receivers have their own
// limits.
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
  /// `first_id` must be higher than every id used before a restart. The other arguments must
  /// outlive this object.
  Snapshots(range::StoreHost& host, store::DataStore& data, Ready& ready, std::uint64_t first_id);

  /// Starts the snapshots that the ranges request, and continues transfers whose chunks were
  /// acknowledged.
  Status carry_out(const range::HostReady& from, std::uint64_t now_us);
  /// Sends the chunks that are due, and drops incoming snapshots that have gone idle. Call it on
  /// every tick.
  Status poll(std::uint64_t now_us);

  /// Queues the packet's chunks for write_chunk().
  void hear(const range::Packet& packet);
  bool has_chunk() const { return !chunks_.empty(); }
  /// Writes the oldest queued chunk to the data store, and answers its sender. Requires:
  /// has_chunk().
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
