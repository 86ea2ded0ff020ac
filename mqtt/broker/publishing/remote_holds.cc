#include "mqtt/broker/publishing/remote_holds.h"

#include "kv/timing.h"
#include "mqtt/broker/guards.h"

namespace skald::broker {

void RemoteHolds::tell() {
  std::map<std::pair<LivenessEpoch, std::uint16_t>, std::vector<std::uint64_t>> lists;
  for (const auto& loop : std::exchange(told_, {})) lists[loop];
  for (const auto& [publisher, receivers] : loop_.dispatch.back_pressure().held_elsewhere()) {
    lists[{publisher.epoch, publisher.loop}].push_back(publisher.session);
    told_.emplace(publisher.epoch, publisher.loop);
  }
  for (auto& [to, sessions] : lists) {
    loop_.ready.held_lists.push_back(
        {to.first, loop_.node.epoch, to.second, loop_.index, std::move(sessions)});
  }
}

void RemoteHolds::on_list(const wire::HeldList& list) {
  if (list.from != loop_.node.epoch) return;
  Held now{.pauses = {}, .heard_us = now_us_};
  for (const std::uint64_t number : list.sessions) {
    session::Session* const publisher = loop_.dispatch.find(number);
    if (publisher == nullptr) continue;
    now.pauses.push_back(loop_.dispatch.back_pressure().pause(
        *publisher, dispatch::PauseReason::remote_subscriber_behind));
  }
  held_[{list.to.node, list.loop}] = std::move(now);
}

void RemoteHolds::tick(std::uint64_t now_us) {
  now_us_ = now_us;
  tell();
  std::erase_if(held_, [&](const auto& one) {
    const bool lapses = now_us - one.second.heard_us >= timing::kStuckUs ||
                        loop_.node.shared.silent_us(one.first.first) >= timing::kSilentUs;
    return lapses && SKALD_GUARD(Guard::kHoldsLapse);
  });
}

}  // namespace skald::broker
