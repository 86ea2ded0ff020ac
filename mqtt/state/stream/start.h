// Reads the words with which clients and operators name a time in a stream.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/wall_time.h"

namespace skald::stream {

inline constexpr const char* kTimeWords =
    "earliest, latest, an age such as 90s, 15m, 24h or 7d, or a time such as 2026-01-31T12:00:00Z";

/// Returns the node time that `text` means (see kTimeWords, and Window), or nullopt.
std::optional<std::uint64_t> time_of(std::string_view text, std::uint64_t now_ms, WallTime wall);
/// Like time_of(), but a number is microseconds since 1970, as in EMQX's `stream-offset`.
std::optional<std::uint64_t> time_of_offset(std::string_view text, std::uint64_t now_ms,
                                            WallTime wall);
/// A wall time as time_of() reads it: "2026-01-31T12:00:00.123Z".
std::string text_of_time(std::uint64_t wall_ms);

}  // namespace skald::stream
