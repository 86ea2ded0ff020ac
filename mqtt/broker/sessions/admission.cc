#include "mqtt/broker/sessions/admission.h"

#include "mqtt/broker/guards.h"

namespace skald::broker {

bool Admission::enter(RangeId range, std::uint64_t session, std::size_t bytes,
                      mqtt::TimeMs now_ms) {
  Line& line = lines_[range];
  if ((line.waiting.empty() && line.open < window_) || !SKALD_GUARD(Guard::kAttachWindow)) {
    ++line.open;
    return true;
  }
  line.waiting.emplace(session, Waiting{now_ms, bytes});
  ++waiting_;
  bytes_ += bytes;
  return false;
}

void Admission::withdraw(RangeId range, std::uint64_t session) {
  bytes_ -= lines_[range].waiting.extract(session).mapped().bytes;
  --waiting_;
}

std::optional<std::uint64_t> Admission::next(mqtt::TimeMs now_ms) {
  if (waiting_ == 0) return std::nullopt;
  for (auto& [range, line] : lines_) {
    if (line.waiting.empty() || line.open >= window_) continue;
    const bool is_long = line.waiting.begin()->second.since_ms + kLongMs <= now_ms;
    const std::uint64_t session =
        is_long ? line.waiting.rbegin()->first : line.waiting.begin()->first;
    withdraw(range, session);
    ++line.open;
    return session;
  }
  return std::nullopt;
}

}  // namespace skald::broker
