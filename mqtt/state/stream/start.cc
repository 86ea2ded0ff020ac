#include "mqtt/state/stream/start.h"

#include <absl/time/time.h>

#include <algorithm>
#include <charconv>

#include "config/base/duration.h"
#include "mqtt/state/stream/types.h"

namespace skald::stream {
namespace {

std::uint64_t node_time(std::int64_t wall_ms, WallTime wall) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, wall_ms - wall.ahead_ms));
}

}  // namespace

std::optional<std::uint64_t> time_of(std::string_view text, std::uint64_t now_ms, WallTime wall) {
  if (text == "earliest") return 0;
  if (text == "latest") return Window::kNever;
  if (const std::optional<std::uint32_t> age_s = seconds_in(text))
    return now_ms - std::min(now_ms, std::uint64_t{1000} * *age_s);
  // Abseil would also take longer years, blanks, and words for infinity.
  absl::Time time;
  if (text.find_first_not_of("0123456789") != 4 || text.contains(' ') ||
      !absl::ParseTime(absl::RFC3339_full, {text.data(), text.size()}, &time, nullptr))
    return std::nullopt;
  return node_time(absl::ToUnixMillis(time), wall);
}

std::optional<std::uint64_t> time_of_offset(std::string_view text, std::uint64_t now_ms,
                                            WallTime wall) {
  std::uint64_t us = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), us);
  if (error != std::errc() || end != text.data() + text.size()) return time_of(text, now_ms, wall);
  return node_time(static_cast<std::int64_t>(us / 1000), wall);
}

std::string text_of_time(std::uint64_t wall_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                          absl::FromUnixMillis(static_cast<std::int64_t>(wall_ms)),
                          absl::UTCTimeZone());
}

}  // namespace skald::stream
