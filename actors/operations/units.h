// Formats sizes and times for tables, and reads durations.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skald::admin {

/// Formats a size, such as "1.5 MiB".
std::string size_text(std::uint64_t bytes);
/// Formats a duration, such as "3 d 4 h", "12 min 5 s" or "5 s".
std::string duration_text(std::uint64_t seconds);
/// Reads a duration such as "90s", "15m", "24h" or "7d"; nullopt if it is none, or too long.
std::optional<std::uint32_t> seconds_in(std::string_view text);
/// Formats milliseconds since 1970 as a UTC date and time: "2026-12-24 18:00:00".
std::string time_text(std::uint64_t ms);
/// Formats milliseconds since 1970 as a UTC time of day: "18:00:00.123".
std::string moment_text(std::uint64_t ms);

}  // namespace skald::admin
