// `skald token`: makes access tokens for a node's HTTP API and web page.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace skald::tools {

struct TokenArguments {
  std::string name;
  std::string role = "read";
  std::string tenant;
  std::string expires;
  std::string topics;
};

CLI::App* add_token_command(CLI::App& app, TokenArguments& arguments);
/// Runs `skald token`, and returns the exit code.
int run_token(const TokenArguments& arguments);
/// Empty if the system gives no random bytes.
std::string new_token_secret();

}  // namespace skald::tools
