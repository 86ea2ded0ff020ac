#include "mqtt/node/stores/inbox_service.h"

#include <string>
#include <utility>

#include "config/base/hex.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::stores {

namespace {

/// The tag that marks a frame as a PeerBatch. Frames sent by InboxPeers have no tag.
constexpr std::uint8_t kPeerBatch = 1;

/// Estimates the stored bytes in each half of the range. Inbox keys begin with a hash, so the
/// middle of the key space is near the middle of the data. Finding the exact middle would mean
/// reading keys, which would delay ticks.
range::StoredHalves stored_halves(const range::Range& range, store::DataStore& data) {
  const std::string middle = inbox::middle_of(range.descriptor().boundary);
  const auto [below, above] = store::split_extents(range.applier().record().extents, middle);
  return {middle, data.approximate_bytes(below), data.approximate_bytes(above)};
}

}  // namespace

InboxService::InboxService(const Options& options, store::DataStore& data, Node& node)
    : Service(options, data, node), sessions_(*this, out_, node.wall_us() << 8) {
  out_.batches.resize(options.loops);
}

std::shared_ptr<host::Replica> InboxService::make_replica(std::shared_ptr<range::Range> range) {
  return std::make_shared<InboxReplica>(std::move(range), *this, out_);
}

void InboxService::on_round_end() {
  sessions_.end_round();
  Service::on_round_end();
  for (auto& [node, batch] : std::exchange(out_.elsewhere, {})) {
    sessions_.thin_out(node, batch);
    store().tell(node, host::Frame::Channel::bulk,
                 inbox::encode_peer_message(std::move(batch), this->node().level()), kPeerBatch);
  }
  if (!epoch().number) return;
  for (std::size_t loop = 0; loop < out_.batches.size(); ++loop) {
    if (out_.batches[loop].empty()) continue;
    ready().batches.emplace_back(loop, std::exchange(out_.batches[loop], {}));
  }
  ready().removals.swap(out_.removals);
}

/// Drops the presence events that have not been handed to the loops yet. Older events may have been
/// lost when the last liveness epoch ended, and these newer ones must not overtake them. The ranges
/// then resend all unfinished events in order.
void InboxService::on_next_epoch() {
  for (broker::InboxBatch& batch : out_.batches) batch.events.clear();
}

void InboxService::add_to(host::Announcement& announcement) {
  using landscape::rounded;
  for (landscape::StoreAnnouncement::Replica& says : announcement.says.replicas) {
    auto* const replica = static_cast<InboxReplica*>(store().replica(says.descriptor.id));
    if (replica == nullptr || !says.leads) continue;
    range::LoadReport& load = announcement.loads[says.descriptor.id];
    load = replica->load();
    if (!store().options().in_memory) load.stored = stored_halves(replica->range(), store().data());
    const tenant::Amount cost = replica->cost();
    says.weight = {{rounded(cost.disk), rounded(cost.memory)}, rounded(load.operations_per_s)};
  }
  const tenant::Amount free = node().budgets().free_and_held({}).first;
  announcement.says.free = {rounded(free.disk), rounded(free.memory)};
  node().set_has_all(store().placement().holds_all());
}

/// Tells InMemorySessions which client ids have a stored session. These clients must get their
/// session from the inbox range instead of a new in-memory one
/// (mqtt/state/inbox/in_memory_sessions.h).
void InboxService::on_started() {
  if (!store().options().alone) return;
  for (const auto& [id, range] : store().host()->ranges()) {
    inbox_of(*range).for_each_name(
        [this](std::string_view prefix) { node().in_memory_sessions().recorded(prefix); });
  }
}

/// Runs even after a disk failure, because local sessions must still learn of their evictions.
void InboxService::hear(NodeId from, std::string_view bytes) {
  store().wake();
  auto message = inbox::decode_peer_message(bytes);
  if (message) return sessions_.hear(from, *message);
  store().notice(Notice::Level::warning,
                 "from node " + hex_id(from.value) + ": " + message.error().message);
}

void InboxService::not_sent(NodeId node, std::uint8_t tag) {
  if (tag == kPeerBatch) return lost_batches(node);
  sessions_.lose(node, store().now_ms());
}

/// Tells all replicas that messages to the sessions on `node` may have been lost.
void InboxService::lost_batches(NodeId node) {
  for (const auto& [id, replica] : store().replicas()) {
    static_cast<InboxReplica&>(*replica).lost(node);
  }
}

}  // namespace skald::stores
