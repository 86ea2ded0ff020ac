#include "mqtt/broker/subscriptions/fed_memory.h"

#include <algorithm>

namespace skald::broker {

bool FedMemory::Fed::because_of(std::string_view filter) const {
  return std::ranges::find(filters, filter) != filters.end();
}

void FedMemory::add(std::uint64_t number, std::string_view filter, const mqtt::Publication& message,
                    mqtt::TimeMs now_ms) {
  const mqtt::PublicationInfo& info = message.info();
  if (info.stamp_ms + kWindowMs <= now_ms || line_.size() >= kMax) return;
  const Key key(number, message.topic());
  line_.emplace_back(now_ms + kWindowMs, key);
  Fed& fed = fed_[key];
  if (!fed.is(info)) fed = {.publisher = info.publisher, .sequence = info.sequence, .filters = {}};
  fed.filters.emplace_back(filter);
}

std::optional<FedMemory::Fed> FedMemory::take(std::uint64_t number, std::string_view topic) {
  if (fed_.empty()) return std::nullopt;
  const auto found = fed_.find(Key(number, topic));
  if (found == fed_.end()) return std::nullopt;
  Fed fed = std::move(found->second);
  fed_.erase(found);
  return fed;
}

void FedMemory::tick(mqtt::TimeMs now_ms) {
  for (; !line_.empty() && line_.front().first <= now_ms; line_.pop_front()) {
    fed_.erase(line_.front().second);
  }
}

}  // namespace skald::broker
