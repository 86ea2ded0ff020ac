#include "mqtt/broker/publishing/remote_holds.h"

#include <array>

#include "kv/timing.h"
#include "mqtt/broker/loop/guards.h"

namespace skald::broker {

void RemoteHolds::tell() {
  std::map<std::pair<LivenessEpoch, std::uint16_t>, std::array<std::vector<std::uint64_t>, 2>>
      lists;
  for (const auto& loop : std::exchange(told_, {})) lists[loop];
  for (const bool qos0 : {false, true}) {
    for (const auto& [publisher, receivers] : loop_.dispatch.back_pressure().held_elsewhere(qos0)) {
      const bool is_brief = qos0 && !loop_.node.options.mqtt.waits_for_qos0();
      lists[{publisher.epoch, publisher.loop}][is_brief].push_back(publisher.session);
      told_.emplace(publisher.epoch, publisher.loop);
    }
  }
  for (auto& [to, sessions] : lists) {
    loop_.ready.held_lists.push_back({to.first, loop_.node.epoch, to.second, loop_.index,
                                      std::move(sessions[0]), std::move(sessions[1])});
  }
}

void RemoteHolds::on_list(const wire::HeldList& list) {
  if (list.from != loop_.node.epoch) return;
  Held now{.pauses = {}, .heard_us = now_us_};
  const auto pause = [&](const std::vector<std::uint64_t>& sessions, dispatch::PauseReason reason) {
    for (const std::uint64_t number : sessions) {
      if (session::Session* const publisher = loop_.dispatch.find(number))
        now.pauses.push_back(loop_.dispatch.back_pressure().pause(*publisher, reason));
    }
  };
  pause(list.sessions, dispatch::PauseReason::remote_subscriber_behind);
  pause(list.for_qos0, dispatch::PauseReason::qos0_behind);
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
