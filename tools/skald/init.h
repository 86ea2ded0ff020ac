// `skald init` writes a safe set-up for one node or several (docs/guides/init.md).
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace skald::tools {

struct InitArguments {
  std::string directory = ".";
  std::string env = "Prod";
  std::vector<std::string> nodes = {"node1"};  ///< each is NAME or NAME=HOST
};

CLI::App* add_init_command(CLI::App& app, InitArguments& arguments);
/// Runs `skald init`, and returns the exit code.
int run_init(const InitArguments& arguments);

}  // namespace skald::tools
