// Explains TOML syntax errors in plain words.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skald::config {

/// Describes the error, and quotes the line unless it may hold a password. `description` is the
/// parser's message, used if we have no better one.
std::string about_syntax(const std::string& text, std::uint32_t line_number,
                         std::string_view description);

/// Replaces the line by spaces if it is a simple assignment, and returns false otherwise. A line
/// whose value is a multi-line string, an array or an inline table is kept, because later lines may
/// depend on it.
bool blank_line(std::string& text, std::uint32_t line_number);

}  // namespace skald::config
