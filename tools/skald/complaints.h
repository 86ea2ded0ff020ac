// The errors, warnings and notes of all commands. They go to standard error, and are escaped,
// because they may quote names that clients have chosen.
#pragma once

#include <cstdio>
#include <string>

#include "config/base/result.h"
#include "config/keys.h"

namespace skald::tools {

/// Adds a line break. Returns the exit code of a failure.
inline int complain(const std::string& text) {
  std::fputs(config::escaped_lines(text + "\n").c_str(), stderr);
  return 1;
}

inline void warn(const std::string& line) { complain("warning: " + config::escaped(line)); }

/// Prints the error, if it is one, and returns the exit code.
inline int conclude(const Status& outcome, const std::string& prefix = {}) {
  return outcome ? 0 : complain(prefix + outcome.error().message);
}

}  // namespace skald::tools
