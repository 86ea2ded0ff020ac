#include "tools/skald/line_reader.h"

#include <editline/readline.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <iostream>
#include <utility>

namespace skald::tools {

namespace {

constexpr int kHistoryLines = 1000;

LineReader::Complete complete_word;  // global, because libedit's callback takes no user data
std::vector<std::string> found_words;

/// Returns the next completion. libedit calls it repeatedly until it returns null.
char* next_word(const char*, int state) {
  static std::size_t at = 0;
  if (state == 0) at = 0;
  return at < found_words.size() ? strdup(found_words[at++].c_str()) : nullptr;
}

char** complete_line(const char* word, int start, int) {
  rl_attempted_completion_over = 1;  // do not complete file names
  found_words = complete_word(std::string(rl_line_buffer, static_cast<std::size_t>(start)), word);
  return rl_completion_matches(word, next_word);
}

}  // namespace

LineReader::LineReader(std::string history, Complete complete)
    : history_(std::move(history)), is_terminal_(isatty(STDIN_FILENO) == 1) {
  if (!is_terminal_) return;
  complete_word = std::move(complete);
  rl_readline_name = const_cast<char*>("skald");
  rl_attempted_completion_function = complete_line;
  using_history();
  stifle_history(kHistoryLines);
  if (!history_.empty()) read_history(history_.c_str());
}

LineReader::~LineReader() {
  if (!is_terminal_ || history_.empty()) return;
  const mode_t mask = umask(077);  // keep the file private, because it may contain payloads
  write_history(history_.c_str());
  umask(mask);
}

std::optional<std::string> LineReader::next(const std::string& prompt) {
  if (!is_terminal_) {
    std::string line;
    return std::getline(std::cin, line) ? std::optional(std::move(line)) : std::nullopt;
  }
  char* const read = readline(prompt.c_str());
  if (read == nullptr) return std::nullopt;
  std::string line(read);
  std::free(read);
  if (!line.empty()) add_history(line.c_str());
  return line;
}

}  // namespace skald::tools
