// Formats sizes and durations for operators.
#pragma once

#include <cstdint>
#include <string>

namespace skald {

/// Formats a size, such as "1.5 MiB".
std::string size_text(std::uint64_t bytes);
/// Formats a duration, such as "3 d 4 h", "12 min 5 s" or "5 s".
std::string duration_text(std::uint64_t seconds);

}  // namespace skald
