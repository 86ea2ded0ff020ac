// `skald salvage DIR FILE`: writes a backup of what can be read in a damaged data directory, and
// lists what is lost.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace skald::tools {

struct SalvageArguments {
  std::string directory;
  std::string file;
};

CLI::App* add_salvage_command(CLI::App& app, SalvageArguments& arguments);
/// Returns the exit code, which is 0 if the file was written.
int run_salvage(const SalvageArguments& arguments);

}  // namespace skald::tools
