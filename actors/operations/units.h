// Formats sizes and times for tables.
#pragma once

#include <cstdint>
#include <string>

namespace skald::admin {

/// Formats a size, such as "1.5 MiB".
std::string size_text(std::uint64_t bytes);
/// Formats a duration, such as "3 d 4 h", "12 min 5 s" or "5 s".
std::string duration_text(std::uint64_t seconds);
/// Formats milliseconds since 1970 as a UTC date and time: "2026-12-24 18:00:00".
std::string time_text(std::uint64_t ms);
/// Formats milliseconds since 1970 as a UTC time of day: "18:00:00.123".
std::string moment_text(std::uint64_t ms);

}  // namespace skald::admin
