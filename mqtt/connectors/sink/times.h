// The times of rows, as text and as numbers. All are in UTC, and count microseconds since 1970.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "mqtt/connectors/sink/value.h"

namespace skald::sink {

/// A count of milliseconds below this, which is in 1973, is rather one of seconds, or the uptime of
/// a device.
inline constexpr std::uint64_t kEarliestTimeMs = 100'000'000'000;

/// "2026-01-02T03:04:05.123456Z"
std::string rfc3339_text(std::uint64_t time_us);

/// Reads a number of milliseconds since 1970, or a text such as RFC 3339's. The text may have a
/// blank for the T, and may lack the zone, which means UTC. Absent for other values, and outside
/// the years 1970 to 2261, which line protocol can hold.
std::optional<std::uint64_t> read_time_us(const Value& value);

}  // namespace skald::sink
