// Prepares a TOML file for the parser: returns the same file in ASCII, or why it is rejected.
//
// toml++ 3.3 and 3.4 have undefined behaviour when a non-ASCII character appears in an unexpected
// place: their check for white space hits __builtin_unreachable (found by tests/fuzz/config_fuzz).
// So we keep such characters from the parser. They are escaped in strings, replaced by
// question marks in comments, and rejected elsewhere. Line numbers stay the same.
//
// toml++ also copies and destroys its tables recursively, and does not limit the parts of a dotted
// key. So we reject deep nesting, which would overflow the stack.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace skald::config {

/// The largest text that `export` prints, and that `diff` and `apply` take.
inline constexpr std::size_t kMaxSetUpBytes = 64 << 20;
/// The most keys and values of a text, counted by their punctuation. Each costs the parser memory.
inline constexpr std::size_t kMaxTomlItems = 1 << 20;
/// The most dots and open brackets that lead to a value, or to the end of a table's header.
inline constexpr std::size_t kMaxTomlLevels = 32;

struct ScanProblem {
  std::size_t line = 0;
  std::string_view what;
};

struct ScannedToml {
  std::optional<ScanProblem> problem;  // the first offending byte
  std::string ascii;                   // for the parser; set if there is no problem
  bool has_too_many = false;           // the problem is kMaxTomlItems
};

/// Converts `text` to ASCII. This is not a full syntax check; that is left to the parser.
ScannedToml scan_toml(std::string_view text);

}  // namespace skald::config
