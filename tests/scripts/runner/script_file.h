// A script as a text: its cases, their commands, and the expected output (tests/scripts/README.md).
#pragma once

#include <cstddef>
#include <stdexcept>
#include <string>
#include <vector>

namespace skald::script {

using Lines = std::vector<std::string>;

/// A mistake in a script, as opposed to an output that differs. `--rewrite` never accepts it.
struct ScriptError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct Step {
  std::size_t line = 0;  ///< from 1
  Lines before{};        ///< comments and empty lines
  std::string command{};
  Lines input{};   ///< with their "> "
  Lines output{};  ///< without their indent

  bool begins_case() const { return command.starts_with("case "); }
  std::string input_text() const;
};

struct ScriptFile {
  static ScriptFile parse(const std::string& text);
  std::string text() const;

  std::vector<Step> steps;
  Lines after;  ///< comments at the end
};

Lines lines_of(const std::string& text);
std::string text_of(const Lines& lines);

}  // namespace skald::script
