#include "mqtt/broker/sessions/read_ahead.h"

#include <algorithm>

namespace skald::broker {

ReadAhead::ReadAhead(const MessagesFetched& fetched, inbox::Seq next, tenant::Pool::Holder& memory,
                     mqtt::TimeMs now_ms)
    : memory_(memory),
      since_ms_(now_ms),
      count_(fetched.messages.size()),
      kept_{fetched.session, {}, fetched.next, fetched.at_tail} {
  // Most of the room is left to the messages that need it.
  if (memory_.room() < memory_.held() + kBytesMax) {
    count_ = 0;
    return;
  }
  kept_.messages.assign(std::ranges::lower_bound(fetched.messages, next, {}, &inbox::Message::seq),
                        fetched.messages.end());
  for (const inbox::Message& one : kept_.messages)
    bytes_ += sizeof one + one.publication->size_bytes();
  memory_.add(bytes_);
}

std::span<const inbox::Message> ReadAhead::from(inbox::Seq seq) const {
  return {std::ranges::lower_bound(kept_.messages, seq, {}, &inbox::Message::seq),
          kept_.messages.end()};
}

void ReadAhead::forget_dropped(const inbox::Mark& mark) {
  std::erase_if(kept_.messages, [&mark](const inbox::Message& one) {
    const mqtt::TimeMs expiry_ms = one.publication->info().expiry_ms;
    return one.seq > mark.before && one.seq <= mark.up_to && expiry_ms != 0 &&
           expiry_ms <= mark.stamp_ms;
  });
}

session::Fetch ReadAhead::widened(session::Fetch fetch, mqtt::TimeMs now_ms) const {
  constexpr mqtt::TimeMs kAheadMs = kKeptMs / 2;
  constexpr std::uint64_t kGrowthMax = 4;
  const std::uint64_t wanted = std::min(
      count_ * kAheadMs / std::max(now_ms - since_ms_, kAheadMs / kGrowthMax), kMessagesMax);
  if (wanted <= fetch.max_messages) return fetch;
  return {fetch.from, static_cast<std::uint32_t>(wanted), std::max(fetch.max_bytes, kBytesMax)};
}

}  // namespace skald::broker
