// Formats sizes and times for tables.
#pragma once

#include <cstdint>
#include <string>

#include "config/base/units.h"

namespace skald::admin {

/// Formats milliseconds since 1970 as a UTC date and time: "2026-12-24 18:00:00".
std::string time_text(std::uint64_t ms);
/// Formats milliseconds since 1970 as a UTC time of day: "18:00:00.123".
std::string moment_text(std::uint64_t ms);

}  // namespace skald::admin
