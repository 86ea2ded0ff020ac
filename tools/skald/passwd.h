// `skald passwd`: hashes passwords, and maintains password files.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "config/base/result.h"

namespace skald::tools {

struct PasswdArguments {
  std::string user;
  std::string file;  // the password file to change; if empty, a [[user]] table is printed
  bool from_stdin = false;
  bool remove = false;
  bool pbkdf2 = false;
  bool scram = false;
  std::optional<std::uint32_t> memory_kib;  // Argon2id's memory cost
  std::optional<std::uint32_t> passes;
};

/// Asks for a password on the terminal, or reads a line of standard input. Returns its hash.
Result<std::string> ask_for_hash();
/// Asks once for an existing password, or reads it from standard input.
std::optional<std::string> ask_for_password();

CLI::App* add_passwd_command(CLI::App& app, PasswdArguments& arguments);
/// Runs `skald passwd`, and returns the exit code.
int run_passwd(const PasswdArguments& arguments);

}  // namespace skald::tools
