// Replication of a store's ranges to other nodes: Raft packets, snapshots, and the ranges that the
// stores of one kind tell each other.
#include <spdlog/spdlog.h>

#include <caf/send.hpp>
#include <utility>

#include "actors/store/store_actor.h"
#include "kv/timing.h"
#include "mqtt/broker/store_view.h"
#include "mqtt/inbox/keys.h"

namespace skald::actors {

namespace {

/// Further chunks are dropped, and sent again. The windows of their senders allow far fewer.
constexpr std::size_t kChunksMax = 256;

}  // namespace

void StoreActor::collect() {
  for (const PeerFrames& frames : peers_.collect()) hear(frames);
}

void StoreActor::hear(const PeerFrames& frames) {
  for (const std::string& bytes : frames.frames) {
    Result<wire::StoreFrame> frame = wire::decode_store_frame(bytes);
    if (!frame) {
      spdlog::warn("store {}: from node {:x}: {}", name(), frames.from.value,
                   frame.error().message);
      continue;
    }
    // After a failure of the disk, others ask again. But sessions here must hear of evictions.
    const bool is_for_sessions =
        kind_ == StoreKind::inbox && std::holds_alternative<wire::Other>(*frame);
    if (!host_ && !is_for_sessions) continue;
    std::visit([&](auto& one) { hear(frames.from, one); }, *frame);
  }
}

void StoreActor::hear(NodeId from, const range::Packet& packet) {
  if (packet.from != store_of(from) || packet.to != host_->store()) return;  // meant for another
  if (!is_routine(packet)) {
    awake();
  } else if (!packet.calm) {
    hurried_ticks_ = 2;  // leases are granted by the next tick
    rest(resting_);
  }
  for (const range::Body& body : packet.bodies) {
    const auto* chunk = std::get_if<range::SnapshotChunk>(&body);
    if (chunk != nullptr && chunks_.size() < kChunksMax) chunks_.emplace_back(packet.from, *chunk);
  }
  host_->receive(packet);
}

/// Writes one chunk of a snapshot. Returns false if none waits, or the data engine has failed.
bool StoreActor::stage_chunk() {
  if (chunks_.empty()) return false;
  const auto [from, chunk] = std::move(chunks_.front());
  chunks_.pop_front();
  Result<range::SnapshotAck> ack = snapshots_in_->on_chunk(chunk, *host_, Clock::monotonic_us());
  if (!ack) return !failed(ack.error());
  range::Packet answer{host_->store(), from, true, {}};
  answer.bodies.emplace_back(std::move(*ack));
  peers_.send(std::move(answer));
  return true;
}

void StoreActor::peer_changed(const PeerChanged& change) {
  collect();  // what came before
  if (change.connected) return lost_parcels(change.node);
  if (!host_) return;
  awake();
  host_->store_disconnected(store_of(change.node));
  lose_asks(change.node, now_ms_);
  with_sessions([&](auto& sessions) { sessions.lose(change.node, now_ms_); });
}

/// Whoever matches must know before anything else leaves.
void StoreActor::note_serving(const std::vector<range::HostReady::Serve>& changes) {
  for (const range::HostReady::Serve& change : changes) {
    serve_until_us_[change.range] = change.until_us;
    if (host_->find(change.range) == nullptr) serve_until_us_.erase(change.range);
  }
  std::uint64_t until_us = serve_until_us_.empty() ? 0 : ~std::uint64_t{0};
  for (const auto& [range, until] : serve_until_us_) until_us = std::min(until_us, until);
  node_.serve_until_us[static_cast<std::size_t>(kind_)] = until_us;
}

void StoreActor::poll_snapshots() {
  const std::uint64_t now_us = Clock::monotonic_us();
  range::SnapshotSenders::Out out = snapshots_out_->poll(now_us);
  for (auto& [to, chunk] : out.chunks) {
    range::Packet packet{host_->store(), to, false, {}};
    packet.bodies.emplace_back(std::move(chunk));
    peers_.send(std::move(packet));
  }
  for (const auto& [range, to] : out.progress) host_->snapshot_progress(range, to);
  for (const auto& done : out.finished) {
    host_->snapshot_finished(done.range, done.to, done.index, done.ok);
  }
  failed(snapshots_in_->drop_idle(now_us));
}

/// Who leads what, here and elsewhere.
void StoreActor::stores_seen(const StoresSeen& seen) {
  landscape_ = seen.landscape;
  for (const auto& [id, descriptor] : landscape_->routes().ranges()) learn(descriptor);
  if (!host_) return;
  std::set<range::StoreId> peers;
  for (const auto& [store, view] : landscape_->stores()) peers.insert(store);
  host_->set_peers(std::move(peers));
}

/// Inbox keys begin with a hash, so the middle of the keys is near the middle of the data. A search
/// for the exact one would read keys, and delay ticks.
range::StoredHalves StoreActor::stored_halves(const range::Range& inbox_range) {
  const std::string middle = inbox::middle_of(inbox_range.descriptor().boundary);
  const auto [below, above] = store::split_extents(inbox_range.applier().record().extents, middle);
  return {middle, data_->approximate_bytes(below), data_->approximate_bytes(above)};
}

void StoreActor::announce() {
  std::vector<std::pair<range::Epoch, bool>> now;
  for (const auto& [id, range] : host_->ranges()) {
    now.emplace_back(range->epoch(), range->leads_up_to_date());
  }
  if (now == announced_ && now_ms_ - announced_ms_ < timing::kAnnounceMs) return;
  StoreAnnounced announced{.store = kind_, .says = {}};
  for (const auto& [id, range] : host_->ranges()) {
    if (range->initialised()) {
      const bool leads = range->leads_up_to_date();
      announced.says.replicas.push_back({range->descriptor(), leads, range->raft().term()});
      const auto replica = replicas_.find(id);
      if (kind_ != StoreKind::inbox || !leads || replica == replicas_.end()) continue;
      range::LoadReport& load = announced.loads[id];
      load = static_cast<InboxReplica*>(replica->second)->load(range->descriptor().boundary);
      if (!in_memory_) load.stored = stored_halves(*range);
    } else {
      announced.says.empty.push_back(id);
    }
  }
  announced_ = std::move(now);
  announced_ms_ = now_ms_;
  if (kind_ == StoreKind::inbox) node_.usage.set_has_all(broker::holds_all(*host_));
  send(node_.cluster, std::move(announced));
}

/// Whether clients can be served as far as this store goes. Alone: every range leads. In a cluster:
/// every range has a leader, and what this node matches on may be matched.
bool StoreActor::may_serve() {
  if (peers_.alone()) return broker::leads_all(*host_);
  if (!landscape_ || !broker::all_led(known_, *landscape_)) return false;
  return kind_ == StoreKind::inbox || broker::serves_all(*host_, Clock::monotonic_us());
}

}  // namespace skald::actors
