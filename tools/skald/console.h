// `skald console`: inspects and controls a running node over CAF, interactively or with one command
// from the shell.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "tools/skald/operator.h"

namespace skald::tools {

inline constexpr const char* kConsoleHelp = "inspect and control a running node interactively";

struct ConsoleArguments {
  std::string data;
  OperatorArguments command;  ///< the command to run; without one, commands are read from stdin
};

CLI::App* add_console_command(CLI::App& app, ConsoleArguments& arguments);
/// Runs `skald console`, and exits the process with the command's exit code.
int run_console(const ConsoleArguments& arguments);

}  // namespace skald::tools
