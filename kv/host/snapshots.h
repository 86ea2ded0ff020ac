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
#include <functional>
#include <map>
#include <utility>

#include "kv/host/disk_room.h"
#include "kv/host/ready.h"
#include "kv/range/snapshot_receiver.h"
#include "kv/range/snapshot_sender.h"

namespace skald::host {

/// A replica takes a snapshot or a backlog of log below this size even without room, because it may
/// hold the deletions that make room.
inline constexpr std::size_t kSmallCatchUpBytes = 256 << 10;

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

  /// The last failed read for a snapshot that was to be sent.
  Status take_read_status() { return std::exchange(read_, {}); }

  /// Extends all timeouts by LinkState::delay_us.
  void set_delay(std::uint64_t delay_us) { delay_us_ = delay_us; }

  /// Queues the packet's chunks for write_chunk().
  void hear(const range::Packet& packet);
  bool has_chunk() const { return !chunks_.empty(); }
  /// False while the next chunk must wait for compactions, or for the flush of the store's
  /// `unflushed` bytes. Those count against its room, so it might otherwise be refused.
  bool may_write(std::uint64_t now_us, const DiskRoom& room, std::uint64_t unflushed) const {
    return now_us >= written_us_ + room.delay_us(written_bytes_) && unflushed < room.garbage_max();
  }
  /// Writes the oldest queued chunk to the data store, answers its sender, and returns the bytes
  /// written. Refuses a snapshot that is not small unless it `fits`: first as a whole, and then
  /// chunk by chunk. Requires: has_chunk().
  using Fits = std::function<bool(std::uint64_t bytes)>;
  Result<std::size_t> write_chunk(std::uint64_t now_us, const Fits& fits);

 private:
  bool has_room(const range::SnapshotChunk& chunk, std::size_t bytes, std::uint64_t now_us,
                const Fits& fits);
  void send(range::StoreId to, bool control, range::Body body);

  range::StoreHost& host_;
  Ready& ready_;
  range::SnapshotSenders senders_;
  range::SnapshotReceivers receivers_;
  std::deque<std::pair<range::StoreId, range::SnapshotChunk>> chunks_;
  std::map<RangeId, std::uint64_t> refused_until_us_;    // after room has run out on the way
  std::map<RangeId, std::uint64_t> too_large_since_us_;  // by the sizes in their heads
  Status read_;
  std::uint64_t delay_us_ = 0;
  // The last chunk:
  std::uint64_t written_us_ = 0;
  std::size_t written_bytes_ = 0;
};

}  // namespace skald::host
