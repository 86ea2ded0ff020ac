// Reads the durations that operators and clients write.
#pragma once

#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace skald {

/// Reads a duration such as "90s", "15m", "24h" or "7d"; nullopt if it is none, or too long.
inline std::optional<std::uint32_t> seconds_in(std::string_view text) {
  constexpr std::array<std::uint32_t, 4> kSeconds = {1, 60, 3600, 86'400};
  if (text.empty()) return std::nullopt;
  const std::size_t unit = std::string_view("smhd").find(text.back());
  std::uint32_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), &text.back(), count);
  if (unit == text.npos || error != std::errc() || end != &text.back() ||
      count > UINT32_MAX / kSeconds[unit])
    return std::nullopt;
  return count * kSeconds[unit];
}

}  // namespace skald
