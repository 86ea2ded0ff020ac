// Makes an empty option value an error, instead of treating the option as absent.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace skald::tools {

/// Rejects empty values for the non-positional options of `command` and its subcommands. Without
/// this, `--tenant "$UNSET"` would act on the default tenant. The exception is `--after ""`, which
/// asks for the first page. Call this function after all options have been added.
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
