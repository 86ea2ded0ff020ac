#include "mqtt/broker/connections/admission.h"

#include "mqtt/broker/loop/guards.h"

namespace skald::broker {

bool Admission::enter(RangeId range, std::uint64_t session, std::size_t bytes,
                      mqtt::TimeMs now_ms) {
  WaitQueue& queue = queues_[range];
  if ((queue.waiting.empty() && queue.open < window_) || !SKALD_GUARD(Guard::kAttachWindow)) {
    ++queue.open;
    return true;
  }
  queue.waiting.emplace(session, Waiting{now_ms, bytes});
  ++waiting_;
  bytes_ += bytes;
  return false;
}

void Admission::withdraw(RangeId range, std::uint64_t session) {
  bytes_ -= queues_[range].waiting.extract(session).mapped().bytes;
  --waiting_;
}

std::optional<std::uint64_t> Admission::next(mqtt::TimeMs now_ms) {
  if (waiting_ == 0) return std::nullopt;
  for (auto& [range, queue] : queues_) {
    if (queue.waiting.empty() || queue.open >= window_) continue;
    const bool is_long = queue.waiting.begin()->second.since_ms + kLongMs <= now_ms;
    const std::uint64_t session =
        is_long ? queue.waiting.rbegin()->first : queue.waiting.begin()->first;
    withdraw(range, session);
    ++queue.open;
    return session;
  }
  return std::nullopt;
}

}  // namespace skald::broker
