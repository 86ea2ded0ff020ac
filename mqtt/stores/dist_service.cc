#include "mqtt/stores/dist_service.h"

#include <map>
#include <utility>
#include <variant>

#include "config/base/hex.h"

namespace skald::stores {

namespace {

class DistReplica final : public host::Replica {
 public:
  DistReplica(std::shared_ptr<range::Range> range, Node& node)
      : Replica(std::move(range)), node_(node) {}

 private:
  void applied() override {
    dispatch::take_routes(routes_of(range()), node_.receivers());
    if (range().applier().lanes().ended() == ended_) return;
    ended_ = range().applier().lanes().ended();
    node_.publish_ended(ended_);
  }
  /// The loops' routes are replaced in slices, too.
  Stage last_stage() override {
    return [swap = std::make_shared<dispatch::RouteSwap>(routes_of(range()), node_.receivers())](
               std::size_t filters) { return swap->step(filters); };
  }

  Node& node_;
  std::map<NodeId, LifeNumber> ended_;  // as published
};

}  // namespace

std::shared_ptr<host::Replica> DistService::make_replica(std::shared_ptr<range::Range> range) {
  return std::make_shared<DistReplica>(std::move(range), node());
}

/// dist stays one range. Null if it is not here.
const range::Range* DistService::dist_range() {
  const auto& ranges = store().host()->ranges();
  return ranges.empty() ? nullptr : ranges.begin()->second.get();
}

void DistService::on_tick() {
  Service::on_tick();
  const range::Range* dist = dist_range();
  if (store().options().alone || dist == nullptr || !dist->initialised()) return;
  carry_out(lives_.tick(*dist, life(), node().now_us()), *dist);
}

void DistService::carry_out(NodeLives::Ready todo, const range::Range& dist) {
  const RangeId id = dist.key().range;
  for (const Life life : todo.silent) {
    ready().silent.push_back(life);
    end_life(life);
  }
  if (todo.earlier) end_life(*todo.earlier);
  for (const Life life : todo.over) {
    ready().over.push_back(life);
    end_life(life);
  }
  if (todo.begin) {
    store().request({id, std::move(*todo.begin)}, [this](const range::Reply& reply) {
      if (reply.outcome == range::Outcome::kDone) lives_.known();
    });
  }
  for (const NodeId node : todo.hear_of_lapsed) {
    store().tell(node, host::Frame::Channel::control, lives::encode_life_message(todo.lapsed));
  }
  tell_lapsed();
  if (!todo.renewal) return;
  if (const NodeId at = store().placement().leader_elsewhere(id)) {
    store().tell(at, host::Frame::Channel::lazy, lives::encode_life_message(*todo.renewal));
  } else {
    take(lives_.answer(*todo.renewal, dist, node().now_us()));
  }
}

/// Clients of those nodes that come to this one need not wait for their earlier connections.
void DistService::tell_lapsed() {
  if (!life().number) return;  // told when the node serves
  if (auto changed = lives_.changed_lapsed(node().now_us())) ready().lapsed = std::move(changed);
}

void DistService::take(const lives::RenewalAnswer& answer) {
  lives_.take(answer);
  ready().life_lease = Ready::LifeLease{lives_.until_us(), lives_.ended()};
}

void DistService::hear(NodeId from, std::string_view bytes) {
  if (store().host() == nullptr) return;
  const Result<lives::LifeMessage> message = lives::decode_life_message(bytes);
  if (!message) {
    store().notice(host::Notice::Level::warning,
                   "from node " + hex_id(from.value) + ": " + message.error().message);
  } else if (const auto* answer = std::get_if<lives::RenewalAnswer>(&*message)) {
    take(*answer);
  } else if (const auto* lapsed = std::get_if<lives::Lapsed>(&*message)) {
    lives_.take(*lapsed, node().now_us());
    tell_lapsed();
  } else if (const range::Range* dist = dist_range()) {
    const lives::RenewalAnswer reply =
        lives_.answer(std::get<lives::Renewal>(*message), *dist, node().now_us());
    store().tell(from, host::Frame::Channel::lazy, lives::encode_life_message(reply));
  }
}

}  // namespace skald::stores
