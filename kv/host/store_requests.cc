// The way of a request to the store that leads its range, and the frames of other nodes.
#include <algorithm>
#include <variant>

#include "kv/host/guards.h"
#include "kv/host/store.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"

namespace skald::host {

range::Range* Store::led_here(std::string_view key) {
  if (!host_) return nullptr;
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised() || range->needs_rebuild() || !range->leads_up_to_date()) continue;
    if (range->descriptor().boundary.contains(key)) return range.get();
  }
  return nullptr;
}

/// `guess`: the asker's, for when this store does not know better.
NodeId Store::leader_elsewhere(RangeId range, range::StoreId guess) {
  if (options_.alone || !host_) return {};
  const range::StoreId leader = placement_.leader_of(range, find(range), guess);
  return leader == host_->store() ? NodeId{} : node_of(leader);
}

NodeId Store::leader_elsewhere(std::string_view key) {
  const range::Descriptor* range = options_.alone ? nullptr : placement_.known().find(key);
  return range == nullptr ? NodeId{} : leader_elsewhere(range->id);
}

/// `at`: the node to pass it on to; 0: the replica here gets it.
void Store::ask(wire::Request request, Requests::Origin origin, NodeId at) {
  requests_.open(request, std::move(origin), at, now_ms_);
  if (at) return requests_.pass_on(at, std::move(request));
  if (const auto* data = std::get_if<range::DataRequest>(&request.body)) {
    Replica* here = options_.alone || !data->seq ? nullptr : replica(request.range);
    if (here != nullptr) here->requested(data->bytes);
    host_->request(request.range, *data);
  } else if (const auto* read = std::get_if<range::ReadRequest>(&request.body)) {
    host_->read(request.range, *read);
  } else {
    host_->manage(request.range, std::get<range::ManageRequest>(request.body));
  }
}

void Store::request(Asker asker, const std::vector<route::Router::Request>& requests) {
  if (!host_) return;
  wake();
  // An Attach gets its incarnation from this: it must not be older than a session that has ended.
  host_->set_wall(environment_.wall_us());
  for (const route::Router::Request& request : requests) {
    const NodeId at = leader_elsewhere(request.range, request.to);
    std::visit(
        [&](const auto& body) {
          ask({request.range, body}, {.asker = asker, .id = body.id}, at);
        },
        request.body);
  }
}

void Store::request(wire::Request request, Done done) {
  const NodeId at = leader_elsewhere(request.range);
  ask(std::move(request), {.done = std::move(done)}, at);
}

void Store::request_here(wire::Request request, Done done) {
  wake();
  ask(std::move(request), {.done = std::move(done)}, {});
}

void Store::propose(RangeId id, std::string bytes) {
  const range::Range* range = find(id);
  if (range == nullptr) return;
  range::DataRequest command{
      .boundary_ver = range->epoch().boundary_ver, .lane = {}, .bytes = std::move(bytes)};
  request_here({id, std::move(command)}, [this, id](const range::Reply& reply) {
    if (Replica* proposer = replica(id)) proposer->proposed(reply);
  });
}

void Store::answer(std::uint64_t id, NodeId from, range::Reply reply) {
  if (!from && reply.outcome == range::Outcome::kTooLarge) {
    notice(Notice::Level::error, "a command was refused: it is larger than a range takes");
  }
  requests_.answer(id, from, std::move(reply));
}

// -- other nodes ----------------------------------------------------------------------------------

void Store::hear(NodeId from, wire::StoreFrame frame) {
  if (const auto* other = std::get_if<wire::Other>(&frame)) {
    return application_.hear(from, other->bytes);
  }
  if (!host_) return;  // they ask again
  if (const auto* packet = std::get_if<range::Packet>(&frame)) return hear_packet(from, *packet);
  if (auto* replies = std::get_if<std::vector<wire::Reply>>(&frame)) {
    for (wire::Reply& one : *replies) answer(one.id, from, std::move(one.reply));
    return;
  }
  // The other node takes these ranges to be led here. Nothing is passed on a second time.
  wake();
  host_->set_wall(environment_.wall_us());
  for (wire::Request& request : std::get<std::vector<wire::Request>>(frame)) {
    const std::uint64_t id = id_of(request);
    ask(std::move(request), {.peer = from, .id = id}, {});
  }
}

void Store::hear_packet(NodeId from, const range::Packet& packet) {
  if (packet.from != store_of(from) || packet.to != host_->store()) return;  // meant for another
  if (is_routine(packet)) {
    idle_.heard(packet);
  } else {
    wake();
    snapshots_->hear(packet);
  }
  host_->receive(packet);
}

void Store::tell(NodeId to, Frame::Channel channel, std::string bytes, std::uint8_t tag) {
  ready_.frames.push_back({to, channel, wire::Other{std::move(bytes)}, tag});
}

/// Raft repeats its packets, and the other node its requests when their replies are lost.
void Store::not_sent(const Frame& frame) {
  if (const auto* requests = std::get_if<std::vector<wire::Request>>(&frame.body)) {
    requests_.not_sent(frame.to, *requests, ready_);
  } else if (std::holds_alternative<wire::Other>(frame.body)) {
    application_.not_sent(frame.to, frame.tag);
  }
}

void Store::on_peer(NodeId node, bool connected) {
  if (connected) return application_.on_connected(node);
  if (!host_) return;
  wake();
  host_->store_disconnected(store_of(node));
  give_up(node, 0);
}

/// The node (0: any node) will not answer what it was asked so long ago, or earlier.
void Store::give_up(NodeId node, std::uint64_t age_ms) {
  if (now_ms_ < age_ms) return;
  requests_.give_up(node, now_ms_ - age_ms);
  application_.give_up(node, now_ms_ - age_ms);
}

/// A node that stands still answers nothing, and keeps its connections. Ask again: by then another
/// one may lead its ranges. A store that starts, or whose disk has failed, answers nothing either,
/// though its node does. That shows when others lead all ranges.
void Store::give_up_silent() {
  give_up({}, timing::kPassedOnMs);
  if (placement_.others() == nullptr || !SKALD_GUARD(Guard::kSilentGivenUp)) return;
  for (const auto& [store, view] : placement_.others()->stores()) {
    if (store == host_->store()) continue;
    if (environment_.silent_us(node_of(store)) >= timing::kStalledPeerUs) {
      give_up(node_of(store), 0);
    } else if (!placement_.leads_any(store, *host_)) {
      give_up(node_of(store), timing::kFormerLeaderMs);
    }
  }
}

}  // namespace skald::host
