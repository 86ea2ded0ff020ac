// Sends snapshots. Reads them from the data store in checksummed chunks, limits the window and the
// rate, and resumes at the chunk that the receiver asks for.
//
// Used on the store's apply thread, because it reads the DataStore. Owned by the store's shell.
//
// Bounds: at most `concurrent_max` snapshots are sent at a time. Further requests fail, and Raft
// retries them. A transfer is abandoned after `give_up_us` without progress, even if the receiver
// still answers. This happens when a late duplicate of the first chunk makes the receiver start
// over, so that it keeps asking for chunks that the sender has discarded.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "kv/range/store_host.h"
#include "kv/timing.h"

namespace skald::range {

struct SnapshotOptions {
  std::uint64_t chunk_bytes = 64 << 10;
  /// The limit on unacked chunks. It grows up to `window_max` while acks come soon, because the log
  /// entries of other ranges wait behind these chunks.
  std::uint64_t window = 4;
  std::uint64_t window_max = 64;
  std::uint64_t bytes_per_second = 64 << 20;  ///< limit for all snapshots together
  std::uint64_t retry_us = timing::kSnapshotRetryUs;
  std::uint64_t give_up_us = timing::kSnapshotGiveUpUs;
  std::size_t concurrent_max = 4;
};

class SnapshotSenders {
 public:
  struct Finished {
    RangeId range;
    ReplicaId to;
    raft::Index index = 0;
    bool ok = false;
  };
  struct Out {
    std::vector<std::pair<StoreId, SnapshotChunk>> chunks;
    std::vector<std::pair<RangeId, ReplicaId>> progress;
    std::vector<Finished> finished;
    Status read;  ///< the error that has ended one of them
  };

  SnapshotSenders(store::DataStore& data, const SnapshotOptions& options, std::uint64_t first_id)
      : data_(data), options_(options), next_id_(first_id) {}

  void start(const HostReady::Snapshot& request, std::uint64_t now_us);
  void on_ack(const SnapshotAck& ack, std::uint64_t now_us);
  /// Returns chunks to send now, and the results of finished snapshots. `delay_us` extends the
  /// timeouts.
  Out poll(std::uint64_t now_us, std::uint64_t delay_us = 0);
  std::size_t running() const { return running_.size(); }

 private:
  struct Position {
    store::DataSnapshot::Part part = store::DataSnapshot::Part::kLocal;
    std::string from;
    bool end = false;
    std::uint64_t sent_us = 0;  ///< of the chunk that begins here
  };
  struct Running {
    HostReady::Snapshot request;
    std::shared_ptr<store::DataSnapshot> snapshot;
    std::uint64_t id = 0;
    std::uint64_t window = 0;
    std::uint64_t acked = 0;         ///< the receiver wants this chunk next
    std::uint64_t next = 0;          ///< the next chunk to send
    std::deque<Position> positions;  ///< where chunks `acked`, `acked` + 1, ... begin
    std::uint64_t heard_us = 0;      ///< time when `acked` last grew
    std::uint64_t sent_us = 0;
    /// No chunk is sent before this time. Set when the receiver answers "retry later".
    std::uint64_t wait_until_us = 0;
  };

  static void rewind(Running& running);
  bool send_one(Running& running, std::uint64_t now_us);
  Result<SnapshotChunk> make(Running& running, const Position& at, Position& after);
  void finish(const Running& running, bool ok);

  store::DataStore& data_;
  const SnapshotOptions options_;
  std::uint64_t next_id_;
  std::map<std::pair<RangeId, ReplicaId>, Running> running_;
  std::uint64_t budget_ = 0;
  std::uint64_t budget_us_ = 0;
  Out out_;
};

/// The checksum over the parts of a chunk that must arrive unchanged.
std::uint32_t checksum(const SnapshotChunk& chunk);

/// The content of a snapshot's chunk 0.
struct SnapshotHead {
  raft::SnapshotMeta meta;
  Descriptor descriptor;
  /// The size on the sender's disk: with its garbage, and without its unflushed writes. 0: unknown.
  std::uint64_t bytes = 0;

  void fields(auto& f) {
    f(meta.index, meta.term);
    embedded_descriptor(f, descriptor);
    if (f.since(2)) f(bytes);
  }
};

std::string encode(const SnapshotHead& head);
Result<SnapshotHead> decode_head(std::string_view bytes);

}  // namespace skald::range
