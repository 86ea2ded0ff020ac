// Reads the time of day in `[backup] at`.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

namespace skald::config {

/// The seconds since midnight of a time such as "02:30"; nullopt if it is none.
constexpr std::optional<std::uint32_t> second_of_day(std::string_view text) {
  if (text.size() != 5 || text[2] != ':' || text.substr(0, 2) > "23" || text[3] > '5')
    return std::nullopt;
  std::uint32_t seconds = 0;
  constexpr std::uint32_t kSecondsOfDigit[] = {36'000, 3600, 0, 600, 60};
  for (const std::size_t at : {0U, 1U, 3U, 4U}) {
    if (text[at] < '0' || text[at] > '9') return std::nullopt;
    seconds += static_cast<std::uint32_t>(text[at] - '0') * kSecondsOfDigit[at];
  }
  return seconds;
}

}  // namespace skald::config
