// Formats and reads sizes and durations for operators.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skald {

/// Formats a size, such as "1.5 MiB".
std::string size_text(std::uint64_t bytes);
/// Formats a duration, such as "3 d 4 h", "12 min 5 s" or "5 s".
std::string duration_text(std::uint64_t seconds);

/// Converts a whole number with a unit, such as "30d" or "2GiB", to `unit`: "s", "ms" or "bytes".
/// Nullopt if the text has no unit of that kind, or the result is too large or not whole.
std::optional<std::int64_t> quantity_in(std::string_view text, std::string_view unit);
/// Continues an error about a text in place of a number; empty if `unit` is none of those.
std::string hint_of_units(std::string_view unit);
/// The unit with which a name such as "max_age_s" ends; empty if it has none.
std::string_view unit_in_name(std::string_view name);

}  // namespace skald
