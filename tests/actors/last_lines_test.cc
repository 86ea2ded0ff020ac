// A node that must exit at once writes its last log lines while other threads are still logging.
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "actors/logging.h"

namespace {

/// True if `line` is in the file after write_last_lines() has returned.
bool is_written(const std::string& file, std::string_view line) {
  spdlog::info("{}", line);  // the level `info` triggers no flush
  if (!skald::actors::write_last_lines()) return false;
  std::ifstream in(file);
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  return text.find(line) != std::string::npos;
}

}  // namespace

int main() {
  skald::config::LogOptions options;
  options.file = std::filesystem::temp_directory_path() / ("last-" + std::to_string(getpid()));
  const bool right = skald::actors::start_logging(options, "node1") &&
                     is_written(options.file, "the reason for the end") &&
                     is_written(options.file, "of a thread that has not ended");
  std::filesystem::remove(options.file);
  std::puts(right ? "both lines are written" : "a line is missing");
  return right ? 0 : 1;
}
