#include "mqtt/node/stores/dist_service.h"

#include <map>
#include <utility>
#include <variant>

#include "config/base/hex.h"
#include "kv/timing.h"
#include "mqtt/node/stores/charges.h"

namespace skald::stores {

namespace {

/// Renewals of a liveness epoch are routine, but clients wait for its first lease.
host::Frame::Channel channel_for(bool is_first) {
  return is_first ? host::Frame::Channel::control : host::Frame::Channel::lazy;
}

}  // namespace

class DistService::DistReplica final : public host::Replica {
 public:
  DistReplica(std::shared_ptr<range::Range> range, DistService& service)
      : Replica(std::move(range)), service_(service), node_(service.node()) {}

 private:
  void gone() override {
    charges_.take_back();
    record_charges_.take_back();
  }
  void applied() override {
    charges_.follow(routes_of(range()).ledger());
    records::State& records = static_cast<DistMachine&>(range().machine()).records();
    record_charges_.follow(records.ledger());
    records.set_level(range().descriptor().level);
    if (auto table = records.take_news()) node_.publish_records(std::move(table));
    if (auto replaced = dispatch::take_routes(routes_of(range()), node_.receivers()))
      service_.replaced_.emplace_back(node_.now_us(), std::move(*replaced));
    if (range().applier().channels().ended() == ended_) return;
    ended_ = range().applier().channels().ended();
    node_.publish_ended(ended_);
  }

  DistService& service_;
  Node& node_;
  Charges charges_{service_};
  Charges record_charges_{service_};
  std::map<NodeId, EpochNumber> ended_;  // as last passed to publish_ended()
};

std::shared_ptr<host::Replica> DistService::make_replica(std::shared_ptr<range::Range> range) {
  return std::make_shared<DistReplica>(std::move(range), *this);
}

/// This node's replica of the only dist range; null if it has none.
const range::Range* DistService::dist_range() {
  const auto& ranges = store().host()->ranges();
  return ranges.empty() ? nullptr : ranges.begin()->second.get();
}

void DistService::serve(LivenessEpoch epoch) {
  Service::serve(epoch);
  if (epoch.number) return tick_liveness();  // clients wait for the first lease
  liveness_.forget_own();
  ready().liveness_lease = Ready::LivenessLease{};
}

void DistService::on_tick() {
  Service::on_tick();
  writer_.tick();
  cleanups_.tick();
  if (!replaced_.empty() && node().now_us() >= replaced_.back().first + 1000 * timing::kQuietMs)
    ready().to_free.push_back(std::make_shared<decltype(replaced_)>(std::exchange(replaced_, {})));
  tick_liveness();
  if (const range::Range* dist = store().host() ? dist_range() : nullptr)
    store().stamp_if_idle(*dist);
}

void DistService::tick_liveness() {
  if (store().options().alone || store().host() == nullptr) return;
  const range::Range* dist = dist_range();
  if (dist == nullptr || !dist->initialised()) return;
  carry_out(liveness_.tick(*dist, epoch(), node().now_us()), *dist);
}

void DistService::carry_out(NodeLiveness::Ready todo, const range::Range& dist) {
  const RangeId id = dist.key().range;
  for (const LivenessEpoch epoch : todo.silent) {
    ready().silent.push_back(epoch);
    end_epoch(epoch);
  }
  if (todo.earlier) end_epoch(*todo.earlier);
  for (const LivenessEpoch epoch : todo.over) {
    ready().over.push_back(epoch);
    end_epoch(epoch);
  }
  if (todo.begin) {
    store().request({id, std::move(*todo.begin)}, [this, own = epoch()](const range::Reply& reply) {
      if (reply.outcome == range::Outcome::kDone && own == epoch()) liveness_.known();
    });
  }
  for (const NodeId node : todo.hear_of_lapsed) {
    store().tell(node, host::Frame::Channel::control,
                 liveness::encode_liveness_message(todo.lapsed, this->node().level()));
  }
  tell_lapsed();
  if (!todo.renewal) return;
  if (const NodeId at = store().placement().leader_elsewhere(id)) {
    store().tell(at, channel_for(liveness_.until_us() == 0),
                 liveness::encode_liveness_message(*todo.renewal, node().level()));
  } else {
    take(liveness_.answer(*todo.renewal, dist, node().now_us()));
  }
}

/// Tells the loops which nodes have lost their serve lease. A client that reconnects from such a
/// node then need not wait for its old connection to close.
void DistService::tell_lapsed() {
  if (!epoch().number) return;  // postponed until the node serves
  if (auto changed = liveness_.changed_lapsed(node().now_us())) ready().lapsed = std::move(changed);
}

void DistService::take(const liveness::RenewalAnswer& answer) {
  liveness_.take(answer);
  ready().liveness_lease = Ready::LivenessLease{liveness_.until_us(), liveness_.ended()};
}

void DistService::hear(NodeId from, std::string_view bytes) {
  if (store().host() == nullptr) return;
  const Result<liveness::LivenessMessage> message = liveness::decode_liveness_message(bytes);
  if (!message) {
    store().notice(Notice::Level::warning,
                   "from node " + hex_id(from.value) + ": " + message.error().message);
  } else if (const auto* answer = std::get_if<liveness::RenewalAnswer>(&*message)) {
    take(*answer);
  } else if (const auto* lapsed = std::get_if<liveness::Lapsed>(&*message)) {
    liveness_.take(*lapsed, this->node().now_us());
    tell_lapsed();
  } else if (const range::Range* dist = dist_range()) {
    const auto& renewal = std::get<liveness::Renewal>(*message);
    const host::Frame::Channel channel = channel_for(liveness_.is_new(renewal.epoch));
    store().tell(from, channel,
                 liveness::encode_liveness_message(
                     liveness_.answer(renewal, *dist, node().now_us()), node().level()));
  }
}

}  // namespace skald::stores
