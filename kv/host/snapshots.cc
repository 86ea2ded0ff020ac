#include "kv/host/snapshots.h"

#include <variant>

#include "kv/host/guards.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"

namespace skald::host {

namespace {

constexpr std::size_t kReceivedAtOnce = 4;
/// The limit on received chunks that wait to be written. Further chunks are dropped, and their
/// senders resend them. The senders' flow control normally keeps the number far lower.
constexpr std::size_t kChunksMax = 256;

}  // namespace

Snapshots::Snapshots(range::StoreHost& host, store::DataStore& data, Ready& ready,
                     std::uint64_t first_id)
    : host_(host),
      ready_(ready),
      senders_(data, {}, first_id),
      receivers_(data, kReceivedAtOnce, timing::kSnapshotIdleUs) {}

void Snapshots::send(range::StoreId to, bool control, range::Body body) {
  range::Packet packet{host_.store(), to, control, {}};
  packet.bodies.push_back(std::move(body));
  ready_.frames.push_back(
      {node_of(to), control ? Frame::Channel::control : Frame::Channel::bulk, std::move(packet)});
}

Status Snapshots::carry_out(const range::HostReady& from, std::uint64_t now_us) {
  for (const auto& wanted : from.snapshots) senders_.start(wanted, now_us);
  for (const range::SnapshotAck& ack : from.acks) senders_.on_ack(ack, now_us);
  return poll(now_us);
}

Status Snapshots::poll(std::uint64_t now_us) {
  range::SnapshotSenders::Out out = senders_.poll(now_us, delay_us_);
  if (!out.read) read_ = out.read;
  for (auto& [to, chunk] : out.chunks) send(to, false, std::move(chunk));
  for (const auto& [range, to] : out.progress) host_.snapshot_progress(range, to);
  for (const auto& done : out.finished) {
    host_.snapshot_finished(done.range, done.to, done.index, done.ok);
  }
  return receivers_.drop_idle(now_us - std::min(now_us, delay_us_));
}

void Snapshots::hear(const range::Packet& packet) {
  for (const range::Body& body : packet.bodies) {
    const auto* chunk = std::get_if<range::SnapshotChunk>(&body);
    if (chunk != nullptr && chunks_.size() < kChunksMax) chunks_.emplace_back(packet.from, *chunk);
  }
}

bool Snapshots::has_room(const range::SnapshotChunk& chunk, std::size_t bytes, std::uint64_t now_us,
                         const Fits& fits) {
  std::erase_if(refused_until_us_, [now_us](const auto& one) { return one.second <= now_us; });
  if (refused_until_us_.contains(chunk.range)) return false;
  if (chunk.number > 0) {
    // All chunks are about equally large, except for the last one.
    if (chunk.number * bytes < kSmallCatchUpBytes || fits(bytes)) return true;
    refused_until_us_[chunk.range] = now_us + timing::kSnapshotNoRoomUs;
    return false;
  }
  const auto head = range::decode_head(chunk.head);
  if (head && head->bytes >= kSmallCatchUpBytes && SKALD_GUARD(Guard::kSnapshotSizeFirst) &&
      !fits(head->bytes)) {
    const std::uint64_t since_us = too_large_since_us_.emplace(chunk.range, now_us).first->second;
    if (now_us < since_us + timing::kSnapshotTrialUs) return false;
  }
  too_large_since_us_.erase(chunk.range);
  return true;
}

Result<std::size_t> Snapshots::write_chunk(std::uint64_t now_us, const Fits& fits) {
  const auto [from, chunk] = std::move(chunks_.front());
  chunks_.pop_front();
  std::size_t bytes = 0;
  for (const store::KeyValue& item : chunk.items) bytes += item.key.size() + item.value.size();
  const bool takes = has_room(chunk, bytes, now_us, fits);
  const Result<range::SnapshotAck> ack =
      takes ? receivers_.on_chunk(chunk, host_, now_us) : receivers_.refuse(chunk, host_);
  SKALD_RETURN_IF_ERROR(ack);
  send(from, true, *ack);
  written_us_ = now_us;
  return written_bytes_ = takes ? bytes : 0;
}

}  // namespace skald::host
