#include "mqtt/wire/open_items.h"

namespace skald::wire {

void OpenItems::add(LivenessEpoch from, std::uint16_t channel, std::uint64_t number,
                    std::weak_ptr<const void> held) {
  DeliveryChannel& to = channels_[{from.node, channel}];
  if (to.from != from) to = {.from = from, .open = {}};
  to.through = number;
  to.changed = true;
  if (to.open.size() < kOpenMax) to.open.emplace(number, std::move(held));
}

void OpenItems::connected(NodeId node) {
  for (auto& [key, channel] : channels_) channel.changed = channel.changed || key.first == node;
}

std::vector<OpenList> OpenItems::tick() {
  std::vector<OpenList> lists;
  for (auto& [key, channel] : channels_) {
    const std::size_t over =
        std::erase_if(channel.open, [](const auto& one) { return one.second.expired(); });
    if (over == 0 && !channel.changed) continue;
    channel.changed = false;
    OpenList& list = lists.emplace_back(OpenList{.from = channel.from,
                                                 .to = self_,
                                                 .channel = key.second,
                                                 .through = channel.through,
                                                 .open = {}});
    for (const auto& [number, held] : channel.open) list.open.push_back(number);
  }
  return lists;
}

}  // namespace skald::wire
