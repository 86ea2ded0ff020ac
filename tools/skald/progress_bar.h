// A progress bar on standard error. A terminal gets one line that is redrawn, anything else a line
// for each change.
#pragma once

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>

namespace skald::tools {

class ProgressBar {
 public:
  /// Requires: 0 < all, and left <= all.
  void show(std::uint64_t left, std::uint64_t all, const std::string& words) {
    constexpr std::size_t kWidth = 20;
    std::string bar(kWidth + 1, '.');
    bar.front() = '[';
    std::fill_n(bar.begin() + 1, kWidth - kWidth * left / all, '#');
    show(bar + "] " + words);
  }
  void show(const std::string& line) {
    if (std::exchange(shown_, line) != line)
      std::fprintf(stderr, redraws_ ? "\r%s\033[K" : "%s\n", line.c_str());
  }
  /// Ends the bar's line, so that other text can follow.
  void end() {
    if (redraws_ && !std::exchange(shown_, {}).empty()) std::fputc('\n', stderr);
  }

 private:
  const bool redraws_ = isatty(STDERR_FILENO) != 0;
  std::string shown_;
};

}  // namespace skald::tools
