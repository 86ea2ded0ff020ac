// Replication of a simulated store's ranges to other nodes. The twin of
// actors/store/store_replication.cc, store_lives.cc and store_peers.cc.
#include <algorithm>
#include <iterator>
#include <set>

#include "config/base/assert.h"
#include "tests/sim/mqtt_store.h"

namespace skald::sim {
namespace {

constexpr Micros kAnnounce = kSecond;

}  // namespace

void MqttStore::send(range::Packet packet) {
  const NodeId to{packet.to.value};
  const bool control = packet.control;
  host_of_.send(*this, to, control, std::move(packet));
}

/// Sends what has gathered in this round.
void MqttStore::flush_peers() {
  for (auto& [node, replies] : std::exchange(replies_, {})) {
    host_of_.send(*this, node, false, std::move(replies));
  }
  std::vector<std::uint64_t> lost;
  for (auto& [node, requests] : std::exchange(requests_, {})) {
    if (host_of_.send(*this, node, false, requests)) continue;
    for (const wire::Request& request : requests) {
      lost.push_back(std::visit([](const auto& body) { return body.id; }, request.body));
    }
  }
  if (lost.empty()) return;
  for (const std::uint64_t id : lost) {
    answer({id, range::Reply{range::Outcome::kUnknown, {}, 0, {}, {}}});
  }
  host_of_.on_round(*this);
}

broker::InboxPeers::Ready MqttStore::take_sessions() {
  broker::InboxPeers::Ready all;
  for (bool proposed = false;;) {
    broker::InboxPeers::Ready ready = sessions_->take_ready();
    if (ready.empty()) {
      if (proposed) run();
      return all;
    }
    for (auto& [node, message] : ready.messages) {
      wire::Other other{inbox::encode_peer_message(std::move(message))};
      const bool left = host_of_.send(*this, node, false, std::move(other));
      if (!left) sessions_->lose(node, now_ms());
    }
    const auto append = [](auto& to, auto& from) {
      to.insert(to.end(), std::make_move_iterator(from.begin()),
                std::make_move_iterator(from.end()));
    };
    append(all.states, ready.states);
    append(all.fetched, ready.fetched);
    append(all.gone, ready.gone);
    for (const broker::IntentsDone& done : ready.done) {
      if (host_->find(done.range) == nullptr) continue;
      propose(done.range, replica(done.range).intents_done(done.intents));
      proposed = true;
    }
  }
}

void MqttStore::hear(NodeId from, const wire::StoreFrame& frame) {
  std::visit([&](const auto& one) { hear_one(from, one); }, frame);
  run();
}

void MqttStore::hear_one(NodeId, const range::Packet& packet) {
  for (const range::Body& body : packet.bodies) {
    const auto* chunk = std::get_if<range::SnapshotChunk>(&body);
    if (chunk == nullptr) continue;
    Result<range::SnapshotAck> ack = snapshots_in_->on_chunk(*chunk, *host_, scheduler_.now());
    SKALD_ASSERT(ack.ok());
    range::Packet answer{host_->store(), packet.from, true, {}};
    answer.bodies.emplace_back(std::move(*ack));
    send(std::move(answer));
  }
  host_->receive(packet);
}

/// It is not passed on once more.
void MqttStore::hear_one(NodeId from, const std::vector<wire::Request>& requests) {
  for (const wire::Request& request : requests) {
    std::visit(
        [&](auto body) {
          const std::uint64_t id = ++last_ask_;
          asks_.emplace(id, Ask{.from = Ask::From::peer,
                                .id = std::exchange(body.id, id),
                                .peer = from,
                                .since = scheduler_.now()});
          ask_here(request.range, body);
        },
        request.body);
  }
}

void MqttStore::hear_one(NodeId from, const std::vector<wire::Reply>& replies) {
  for (const wire::Reply& reply : replies) {
    const auto ask = asks_.find(reply.id);
    if (ask != asks_.end() && ask->second.at == from) answer({reply.id, reply.reply});
  }
}

void MqttStore::hear_one(NodeId from, const wire::Other& other) {
  if (kind_ == StoreKind::inbox) {
    auto message = inbox::decode_peer_message(other.bytes);
    SKALD_ASSERT(message.ok());
    sessions_->hear(from, *message);
    return;
  }
  const Result<lives::LifeMessage> message = lives::decode_life_message(other.bytes);
  SKALD_ASSERT(message.ok());
  if (const auto* answer = std::get_if<lives::RenewalAnswer>(&*message)) {
    lives_.take(*answer);
  } else if (const auto* lapsed = std::get_if<lives::Lapsed>(&*message)) {
    lives_.take(*lapsed, scheduler_.now());
    tell_lapsed();
  } else if (!host_->ranges().empty()) {
    const range::Range& dist = *host_->ranges().begin()->second;
    const lives::RenewalAnswer answer_to =
        lives_.answer(std::get<lives::Renewal>(*message), dist, scheduler_.now());
    host_of_.send(*this, from, true, wire::Other{lives::encode_life_message(answer_to)});
  }
}

void MqttStore::on_peer(NodeId node, bool connected) {
  if (connected) return lost_parcels(node);
  host_->store_disconnected(range::StoreId{node.value});
  lose_asks(node, scheduler_.now());
  sessions_->lose(node, now_ms());
  run();
}

void MqttStore::poll_snapshots() {
  range::SnapshotSenders::Out out = snapshots_out_->poll(scheduler_.now());
  for (auto& [to, chunk] : out.chunks) {
    range::Packet packet{host_->store(), to, false, {}};
    packet.bodies.emplace_back(std::move(chunk));
    send(std::move(packet));
  }
  for (const auto& [range, to] : out.progress) host_->snapshot_progress(range, to);
  for (const auto& done : out.finished) {
    host_->snapshot_finished(done.range, done.to, done.index, done.ok);
  }
  SKALD_ASSERT(snapshots_in_->drop_idle(scheduler_.now()).ok());
}

void MqttStore::announce() {
  std::vector<std::pair<range::Epoch, bool>> now;
  for (const auto& [id, range] : host_->ranges()) {
    now.emplace_back(range->epoch(), range->leads_up_to_date());
  }
  if (now == announced_ && scheduler_.now() - announced_at_ < kAnnounce) return;
  landscape::StoreAnnouncement says;
  says.store = host_->store();
  says.node = place_.node;
  says.version = scheduler_.now();
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    says.replicas.push_back({range->descriptor(), range->leads_up_to_date(), range->raft().term()});
  }
  announced_ = std::move(now);
  announced_at_ = scheduler_.now();
  learn(says);
  host_of_.announce(*this, says);
}

void MqttStore::learn(const landscape::StoreAnnouncement& says) {
  landscape_.announce(says);
  for (const auto& [id, descriptor] : landscape_.routes().ranges()) learn(descriptor);
  std::set<range::StoreId> peers;
  for (const auto& [store, view] : landscape_.stores()) peers.insert(store);
  host_->set_peers(std::move(peers));
}

void MqttStore::tick_lives() {
  const range::Range& range = *host_->ranges().begin()->second;
  if (!range.initialised()) return;
  const RangeId id = range.key().range;
  broker::NodeLives::Ready ready = lives_.tick(range, host_of_.life(), scheduler_.now());
  for (const Life life : ready.silent) {
    host_of_.life_is_silent(life);
    end_life(life, nullptr);
  }
  if (ready.earlier) end_life(*ready.earlier, nullptr);
  for (const Life life : ready.over) host_of_.life_is_over(life);
  if (ready.begin) {
    ask({id, std::move(*ready.begin)}, host_->store(),
        {.from = Ask::From::begun_life, .range = id});
  }
  for (const NodeId node : ready.hear_of_lapsed) {
    host_of_.send(*this, node, true, wire::Other{lives::encode_life_message(ready.lapsed)});
  }
  tell_lapsed();
  if (!ready.renewal) return;
  if (const NodeId at = leader_elsewhere(id)) {
    host_of_.send(*this, at, true, wire::Other{lives::encode_life_message(*ready.renewal)});
  } else {
    lives_.take(lives_.answer(*ready.renewal, range, scheduler_.now()));
  }
}

void MqttStore::tell_lapsed() {
  if (!host_of_.life().number) return;  // told when the node serves
  if (const auto changed = lives_.changed_lapsed(scheduler_.now())) host_of_.have_lapsed(*changed);
}

std::uint64_t MqttStore::serve_until_us() const {
  std::uint64_t until = serve_until_us_.empty() ? 0 : ~std::uint64_t{0};
  for (const auto& [range, one] : serve_until_us_) until = std::min(until, one);
  return until;
}

}  // namespace skald::sim
