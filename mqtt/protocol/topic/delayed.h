// The topic of a delayed publish, `$delayed/SECONDS/TOPIC`, as EMQX spells it
// (docs/guides/queues.md).
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>

namespace skald::topic {

inline constexpr std::string_view kDelayed = "$delayed/";
/// The longest delay, 497 days. A greater number is a Unix time.
inline constexpr std::uint64_t kMaxDelayS = 42'949'669;

struct Delayed {
  std::uint64_t seconds = 0;
  std::string_view topic{};  ///< empty if the text has not the right form

  /// The delay of a message that was received at this Unix time. A time that has passed gives 0.
  std::uint64_t delay_ms(std::uint64_t unix_ms) const {
    return seconds * 1000 - (seconds <= kMaxDelayS ? 0 : std::min(seconds * 1000, unix_ms));
  }
};

/// Requires: `name` begins with kDelayed.
inline Delayed parse_delayed(std::string_view name) {
  constexpr std::size_t kMaxDigits = 15;
  name.remove_prefix(kDelayed.size());
  const std::size_t slash = name.find('/');
  if (slash == 0 || slash > kMaxDigits) return {};
  std::uint64_t seconds = 0;
  if (std::from_chars(name.data(), name.data() + slash, seconds).ptr != name.data() + slash)
    return {};
  return {seconds, name.substr(slash + 1)};
}

/// The reason to refuse a publish with this name at this Unix time, or null. Requires: `name`
/// begins with kDelayed.
inline const char* fault_of_delay(std::string_view name, std::uint64_t unix_ms) {
  const Delayed delayed = parse_delayed(name);
  if (delayed.topic.empty())
    return "write $delayed/SECONDS/TOPIC, with whole seconds or a Unix time";
  if (delayed.topic.starts_with(kDelayed)) return "a delayed message cannot be delayed again";
  if (delayed.seconds <= kMaxDelayS) return nullptr;
  const std::uint64_t now_s = unix_ms / 1000;
  const bool is_near =
      std::max(delayed.seconds, now_s) - std::min(delayed.seconds, now_s) <= kMaxDelayS;
  return is_near ? nullptr : "a delay is at most 42949669 s, and a Unix time at most as far away";
}

/// The topic to which a publish with this name finally goes.
inline std::string_view destination_of(std::string_view name) {
  const std::string_view inner = name.starts_with(kDelayed) ? parse_delayed(name).topic : "";
  return inner.empty() ? name : inner;
}

}  // namespace skald::topic
