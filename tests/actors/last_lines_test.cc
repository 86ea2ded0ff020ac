// Tests that write_last_lines(), which a node calls before an abrupt exit, flushes the log to its
// file, and that logging still works afterwards. A flood of lines loses none.
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "actors/process/log.h"
#include "actors/process/logging.h"

namespace {

/// Logs `line` and calls write_last_lines(). Returns true if the line is then in the file.
bool is_written(const std::string& file, std::string_view line) {
  skald::actors::log_info("{}", line);
  if (!skald::actors::write_last_lines()) return false;
  std::ifstream in(file);
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  return text.contains(line);
}

bool is_flood_written(const std::string& file) {
  constexpr int kLines = 3000;
  for (int i = 0; i < kLines; ++i) skald::actors::log_info("flood {}", i);
  if (!skald::actors::write_last_lines()) return false;
  std::ifstream in(file);
  int next = 0;
  for (std::string line; std::getline(in, line);)
    next += line.ends_with(" flood " + std::to_string(next));
  return next == kLines;
}

}  // namespace

int main() {
  skald::config::LogOptions options;
  options.file = std::filesystem::temp_directory_path() / ("last-" + std::to_string(getpid()));
  const bool right = skald::actors::start_logging(options, "node1") &&
                     is_written(options.file, "the reason for the end") &&
                     is_written(options.file, "of a thread that has not ended") &&
                     is_flood_written(options.file);
  std::filesystem::remove(options.file);
  std::puts(right ? "all lines are written" : "a line is missing");
  return right ? 0 : 1;
}
