#include "mqtt/state/inbox/qos_order.h"

#include <absl/hash/hash.h>

#include <iterator>

#include "config/base/assert.h"

namespace skald::inbox {

/// Overhead of a waiting message beyond its publication.
constexpr std::size_t kUnloggedBytes = 200;

QosOrder::Link QosOrder::link_of(std::uint64_t inbox, const mqtt::Publisher& publisher) {
  return absl::HashOf(inbox, publisher.epoch.node.value, publisher.session);
}

std::vector<Unlogged> QosOrder::take_behind(OnWay& on_way) {
  for (const Unlogged& message : on_way.behind) {
    const std::size_t bytes = payloads_.remove(*message.publication) + kUnloggedBytes;
    memory_.of(message.publication->tenant()).remove(bytes);
    bytes_ -= bytes;
  }
  return std::exchange(on_way.behind, {});
}

std::vector<Unlogged> QosOrder::begin(Link link) {
  OnWay& on_way = links_[link];
  ++on_way.inserts;
  return on_way.behind.empty() ? std::vector<Unlogged>{} : take_behind(on_way);
}

void QosOrder::end(Link link) {
  const auto found = links_.find(link);
  SKALD_ASSERT(found != links_.end() && found->second.inserts > 0);
  if (--found->second.inserts > 0) return;
  std::vector<Unlogged> behind = take_behind(found->second);
  links_.erase(found);
  ready_.insert(ready_.end(), std::make_move_iterator(behind.begin()),
                std::make_move_iterator(behind.end()));
}

bool QosOrder::pass(Link link, Unlogged message) {
  const auto found = links_.find(link);
  if (found == links_.end()) {
    ready_.push_back(std::move(message));
    return true;
  }
  tenant::Pool::Holder& memory = memory_.of(message.publication->tenant());
  if (memory.room() == 0) return false;
  const std::size_t bytes = payloads_.add(*message.publication) + kUnloggedBytes;
  memory.add(bytes);
  bytes_ += bytes;
  found->second.behind.push_back(std::move(message));
  return true;
}

}  // namespace skald::inbox
