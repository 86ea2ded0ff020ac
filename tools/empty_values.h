// An option with an empty value is an error, not an option that was never given.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace skald::tools {

/// For the named options of `command` and of all commands below it; call it when they are complete.
/// Otherwise `--tenant "$UNSET"` would act on the default tenant. `--after ""` asks for the first
/// page, and is allowed.
inline void reject_empty_values(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    if (option->get_positional() || option->get_expected_min() == 0) continue;
    if (option->get_name() == "--after") continue;
    option->check([](const std::string& value) {
      return std::string(value.empty() ? "the value is empty" : "");
    });
  }
  for (CLI::App* below : command.get_subcommands([](CLI::App*) { return true; })) {
    reject_empty_values(*below);
  }
}

}  // namespace skald::tools
