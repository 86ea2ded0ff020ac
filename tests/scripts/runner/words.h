// The words of a command in a script. All functions throw ScriptError for a wrong one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/scripts/runner/script_file.h"
#include "tests/sim/engine/scheduler.h"

namespace skald::script {

/// A command, split at spaces outside of quotes.
struct Pipeline {
  static Pipeline parse(const std::string& line);

  Lines words;
  std::vector<Lines> filters;  ///< each followed a `|`
  bool waits = true;           ///< false if it ends with `&`
};

/// Each function takes what it reads out of the words. Take the options first.
class Words {
 public:
  explicit Words(Lines words) : words_(std::move(words)) {}

  bool has(std::string_view name) const;
  bool flag(std::string_view name);
  std::optional<std::string> option(std::string_view name);
  Lines options(std::string_view name);
  /// It may have a unit, as in 64KiB or 1h, or be hexadecimal, as in 0x80.
  template <class Number = std::uint64_t>
  std::optional<Number> number(std::string_view name, Number most = static_cast<Number>(~0ULL)) {
    const auto text = option(name);
    return text ? std::optional(static_cast<Number>(number_in(*text, most))) : std::nullopt;
  }
  /// `what` names the word for the error.
  std::string next(std::string_view what);
  std::optional<std::string> next();
  Lines rest() { return std::exchange(words_, {}); }
  /// Fails if a word is left.
  void end() const;

  static std::uint64_t number_in(const std::string& text, std::uint64_t most = ~0ULL);
  /// Such as 500ms, 10s, 5m, 1h or 2d.
  static sim::Micros duration_in(const std::string& text);

 private:
  Lines words_;
};

}  // namespace skald::script
