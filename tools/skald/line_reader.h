// Reads lines from a terminal, with editing, history and completion, or unmodified from a pipe.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace skald::tools {

class LineReader {
 public:
  /// Returns the completions of `word`. `before` is the text in front of it on the line.
  using Complete =
      std::function<std::vector<std::string>(const std::string& before, const std::string& word)>;

  /// Only one reader may exist at a time. `history` names a file that only the user can read; if it
  /// is empty, no history is saved.
  LineReader(std::string history, Complete complete);
  ~LineReader();
  LineReader(const LineReader&) = delete;
  LineReader& operator=(const LineReader&) = delete;

  /// Reads the next line. Returns nullopt at the end of input.
  std::optional<std::string> next(const std::string& prompt);

 private:
  const std::string history_;
  const bool is_terminal_;
};

}  // namespace skald::tools
