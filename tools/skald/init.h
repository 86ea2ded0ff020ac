// `skald init` writes a safe set-up for one node or several, and extends it later
// (docs/guides/first-cluster.md).
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace skald::tools {

struct InitArguments {
  std::string directory = ".";
  std::string env = "Prod";
  std::vector<std::string> nodes;  ///< each is NAME or NAME=HOST
  std::vector<std::string> names;  ///< further hosts for the certificates of all listeners
  bool passwords = false;
  bool browsers = false;
  bool add = false;  ///< `directory` has a set-up already
};

CLI::App* add_init_command(CLI::App& app, InitArguments& arguments);
/// Runs `skald init`, and returns the exit code.
int run_init(const InitArguments& arguments);

}  // namespace skald::tools
