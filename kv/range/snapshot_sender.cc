#include "kv/range/snapshot_sender.h"

#include <algorithm>

#include "config/base/fields.h"
#include "kv/range/guards.h"
#include "kv/store/crc32c.h"

namespace skald::range {
namespace {

using Part = store::DataSnapshot::Part;
constexpr Format kHeadFormat{1, "snapshot head"};
/// The speed of a slow network. A chunk does not count as lost before it could have arrived at this
/// speed.
constexpr std::uint64_t kBytesPerUs = 8;

}  // namespace

std::uint32_t checksum(const SnapshotChunk& chunk) {
  std::string bytes;
  FieldWriter f(bytes);
  f(chunk.range, chunk.id, chunk.number, static_cast<unsigned>(chunk.part), chunk.last, chunk.head);
  for (const store::KeyValue& item : chunk.items) f(item.key, item.value);
  return store::crc32c(bytes);
}

std::string encode(const SnapshotHead& head) {
  return kHeadFormat.encode(head.descriptor.level, head);
}

Result<SnapshotHead> decode_head(std::string_view bytes) {
  Result<SnapshotHead> head = kHeadFormat.decode<SnapshotHead>(bytes);
  if (head) head->meta.config = config_of(head->descriptor);
  return head;
}

void SnapshotSenders::start(const HostReady::Snapshot& request, std::uint64_t now_us) {
  const std::pair key(request.range, request.request.to);
  const auto old = running_.find(key);
  if (old != running_.end()) running_.erase(old);  // Raft has abandoned the older snapshot
  Running running;
  running.request = request;
  if (running_.size() >= options_.concurrent_max) return finish(running, false);
  auto snapshot = data_.snapshot(request.range);
  if (!snapshot.ok() || *snapshot == nullptr || (*snapshot)->record().replica != request.from) {
    return finish(running, false);
  }
  running.snapshot = std::move(*snapshot);
  running.id = next_id_++;
  running.window = options_.window;
  running.heard_us = now_us;
  running.positions.emplace_back();
  running_.emplace(key, std::move(running));
}

void SnapshotSenders::finish(const Running& running, bool ok) {
  const raft::Index index = running.snapshot ? running.snapshot->applied().index : 0;
  out_.finished.push_back({running.request.range, running.request.request.to, index, ok});
}

void SnapshotSenders::on_ack(const SnapshotAck& ack, std::uint64_t now_us) {
  const auto found = running_.find({ack.range, ack.from});
  if (found == running_.end() || found->second.id != ack.id) return;
  Running& running = found->second;
  if (ack.status == SnapshotAck::Status::kDone || ack.status == SnapshotAck::Status::kRefuse) {
    finish(running, ack.status == SnapshotAck::Status::kDone);
    running_.erase(found);
    return;
  }
  // Report every ack to Raft as progress, even if the transfer has not advanced. This class has its
  // own timeout for stuck snapshots.
  out_.progress.emplace_back(ack.range, ack.from);
  if (!SKALD_GUARD(Guard::kSnapshotMoves)) running.heard_us = now_us;
  if (ack.status == SnapshotAck::Status::kLater) {
    // Ignore a delayed "retry later": the receiver has already accepted a chunk.
    if (running.acked > 0) return;
    rewind(running);
    running.wait_until_us = now_us + options_.retry_us;
    return;
  }
  while (running.acked < ack.next && running.positions.size() > 1) {
    ++running.acked;
    const bool is_soon = now_us < running.positions.front().sent_us + timing::kSnapshotQueueUs;
    running.window = std::clamp(is_soon ? running.window + 1 : running.window - 1, options_.window,
                                options_.window_max);
    running.positions.pop_front();
    running.heard_us = now_us;
  }
  running.next = std::max(running.next, running.acked);
}

/// Goes back to the first unacknowledged chunk, so that it and all later chunks are sent again.
void SnapshotSenders::rewind(Running& running) {
  running.next = running.acked;
  running.positions.resize(1);
}

SnapshotSenders::Out SnapshotSenders::poll(std::uint64_t now_us, std::uint64_t delay_us) {
  const std::uint64_t most = std::max(options_.bytes_per_second / 10, options_.chunk_bytes);
  const std::uint64_t earned = (now_us - budget_us_) * (options_.bytes_per_second / 1000) / 1000;
  budget_ = std::min(most, budget_ + earned);
  budget_us_ = now_us;
  for (auto at = running_.begin(); at != running_.end();) {
    Running& running = at->second;
    if (now_us - running.heard_us > options_.give_up_us + delay_us) {
      finish(running, false);
      at = running_.erase(at);
      continue;
    }
    if (running.next > running.acked && now_us > running.sent_us + options_.retry_us + delay_us) {
      rewind(running);
      running.window = options_.window;
    }
    // Raft must not give up while a large chunk is on its way.
    if (now_us > running.heard_us + options_.retry_us && now_us < running.heard_us + 2 * delay_us)
      out_.progress.push_back(at->first);
    bool ok = true;
    // Send only the first chunk until it is accepted, because the receiver would refuse the others.
    const std::uint64_t window = running.acked == 0 ? 1 : running.window;
    while (ok && budget_ > 0 && now_us >= running.wait_until_us &&
           running.next < running.acked + window && !running.positions.back().end) {
      ok = send_one(running, now_us);
    }
    if (ok) {
      ++at;
    } else {
      finish(running, false);
      at = running_.erase(at);
    }
  }
  return std::exchange(out_, {});
}

bool SnapshotSenders::send_one(Running& running, std::uint64_t now_us) {
  Position after;
  Result<SnapshotChunk> chunk = make(running, running.positions.back(), after);
  if (!chunk.ok()) {
    out_.read = chunk.error();
    return false;
  }
  std::uint64_t bytes = chunk->head.size();
  for (const store::KeyValue& item : chunk->items) bytes += item.key.size() + item.value.size();
  budget_ -= std::min(budget_, bytes);
  chunk->checksum = checksum(*chunk);
  out_.chunks.emplace_back(running.request.to, std::move(*chunk));
  running.positions.back().sent_us = now_us;
  running.positions.push_back(std::move(after));
  ++running.next;
  running.sent_us = now_us + bytes / kBytesPerUs;
  return true;
}

Result<SnapshotChunk> SnapshotSenders::make(Running& running, const Position& at, Position& after) {
  SnapshotChunk chunk;
  chunk.range = running.request.range;
  chunk.from = running.request.from;
  chunk.to = running.request.request.to;
  chunk.term = running.request.request.term;
  chunk.id = running.id;
  chunk.number = running.next;
  if (chunk.number == 0) {
    const store::DataSnapshot& snapshot = *running.snapshot;
    Result<Descriptor> descriptor = decode_descriptor(snapshot.record().config);
    if (!descriptor.ok()) return descriptor.error();
    const raft::SnapshotMeta meta{snapshot.applied().index, snapshot.applied().term, {}};
    chunk.head =
        encode(SnapshotHead{meta, *descriptor, data_.approximate_bytes(snapshot.record().extents)});
    after = at;
    return chunk;
  }
  Result<store::DataSnapshot::Chunk> read =
      running.snapshot->read(at.part, at.from, options_.chunk_bytes);
  if (!read.ok()) return read.error();
  chunk.part = at.part;
  chunk.items = std::move(read->items);
  if (read->next) {
    after = {at.part, *read->next, false};
  } else if (at.part == Part::kLocal) {
    after = {Part::kData, {}, false};
  } else {
    after = {Part::kData, {}, true};
    chunk.last = true;
  }
  return chunk;
}

}  // namespace skald::range
