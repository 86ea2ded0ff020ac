// The command `skald import`: imports Mosquitto's configuration and state.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace skald::tools {

/// The arguments of `skald import`. An empty field means that the option was not given.
struct ImportArguments {
  std::string file;
  std::string out;
  std::string config;
  std::string data;
  std::string from;
};

CLI::App* add_import_command(CLI::App& app, ImportArguments& arguments);
int run_import(const ImportArguments& arguments);

}  // namespace skald::tools
