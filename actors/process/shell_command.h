// Runs a command of the node's configuration, and waits for it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace skald::actors {

struct ShellOutcome {
  std::string failure;  ///< such as "has ended with exit code 1"; empty after a success
  std::string output;   ///< the end of what the command has printed
};

/// Runs `command` in /bin/sh, with `argument` as $1. It inherits the environment, but no
/// descriptor, blocked signal or ignored signal. Its process group is killed before this returns.
ShellOutcome run_in_shell(const std::string& command, const std::string& argument,
                          std::uint32_t timeout_s, const std::function<bool()>& is_interrupted);

}  // namespace skald::actors
