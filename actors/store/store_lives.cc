// Lives of nodes: the dist store carries out what broker::NodeLives decides.
#include <spdlog/spdlog.h>

#include <caf/send.hpp>

#include "actors/store/store_actor.h"
#include "kv/timing.h"

namespace skald::actors {

void StoreActor::tick_lives() {
  if (host_->ranges().empty()) return;
  const range::Range& range = *host_->ranges().begin()->second;  // dist stays one range
  if (!range.initialised()) return;
  const RangeId id = range.key().range;
  broker::NodeLives::Ready ready = lives_.tick(range, life(), Clock::monotonic_us());
  for (const Life life : ready.silent) {
    spdlog::warn("node {:x} has not been heard for {} s: its life ends, its sessions are detached",
                 life.node.value, timing::kLifeUs / 1'000'000);
    end_life({life}, nullptr);
  }
  if (ready.earlier) end_life({*ready.earlier}, nullptr);
  for (const Life life : ready.over) end_everywhere(life);
  if (ready.begin) {
    ask({id, std::move(*ready.begin)}, host_->store(),
        {.from = Ask::From::begun_life, .range = id});
  }
  for (const NodeId node : ready.hear_of_lapsed) {
    peers_.tell(node, lives::encode_life_message(ready.lapsed), Channel::control);
  }
  tell_lapsed();
  if (!ready.renewal) return;
  if (const NodeId at = leader_elsewhere(id)) {
    peers_.tell_soon(at, lives::encode_life_message(*ready.renewal));
  } else {
    take(lives_.answer(*ready.renewal, range, Clock::monotonic_us()));
  }
}

/// Clients of those nodes that come to this one need not wait for their earlier connections.
void StoreActor::tell_lapsed() {
  if (serves_.post_offices.empty()) return;  // told when the node serves
  const auto changed = lives_.changed_lapsed(Clock::monotonic_us());
  if (!changed) return;
  for (const caf::actor& loop : serves_.post_offices) send(loop, LivesLapsed{*changed});
}

/// Every range of every kind, wherever it is led.
void StoreActor::end_everywhere(Life life) {
  const EndLifeEverywhere end{life};
  end_life(end, nullptr);
  for (const StoreKind kind : {StoreKind::inbox, StoreKind::retain}) {
    caf::anon_send(node_.stores[static_cast<std::size_t>(kind)], end);  // nobody waits for it
  }
}

void StoreActor::take(const lives::RenewalAnswer& answer) {
  lives_.take(answer);
  if (lives_.ended() && !node_.life_ended.exchange(true)) {
    spdlog::error("the other nodes have ended this node's life: it closes its clients");
  }
  node_.life_until_us = lives_.until_us();
}

void StoreActor::hear_of_lives(NodeId from, const wire::Other& other) {
  const Result<lives::LifeMessage> message = lives::decode_life_message(other.bytes);
  if (!message) {
    spdlog::warn("store {}: from node {:x}: {}", name(), from.value, message.error().message);
  } else if (const auto* answer = std::get_if<lives::RenewalAnswer>(&*message)) {
    take(*answer);
  } else if (const auto* lapsed = std::get_if<lives::Lapsed>(&*message)) {
    lives_.take(*lapsed, Clock::monotonic_us());
    tell_lapsed();
  } else if (!host_->ranges().empty()) {
    const auto& renewal = std::get<lives::Renewal>(*message);
    const range::Range& dist = *host_->ranges().begin()->second;
    peers_.tell_soon(
        from, lives::encode_life_message(lives_.answer(renewal, dist, Clock::monotonic_us())));
  }
}

}  // namespace skald::actors
