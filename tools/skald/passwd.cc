#include "tools/skald/passwd.h"

#include <sys/random.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <optional>
#include <string>

#include "config/keys.h"
#include "config/load.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/password.h"
#include "tools/skald/complaints.h"
#include "tools/skald/password_file.h"

namespace skald::tools {

namespace {

/// PBKDF2 iterations. The default of mosquitto_passwd, 101, is too low for today's hardware.
constexpr std::uint32_t kIterations = 210'000;
constexpr std::uint32_t kMemoryKib = 19 * 1024;
constexpr std::uint32_t kPasses = 2;

termios terminal_before{};  // the terminal settings to restore; global for the signal handler

/// Restores the terminal, then lets the signal have its usual effect.
void restore_terminal(int signal) {
  tcsetattr(STDIN_FILENO, TCSAFLUSH, &terminal_before);
  std::signal(signal, SIG_DFL);
  raise(signal);  // the signal is delivered when this handler returns
}

/// Turns terminal echo off during its lifetime. The user's shell must not be left without echo, so
/// a fatal signal restores the terminal first, and Ctrl-Z is disabled.
class WithoutEcho {
 public:
  WithoutEcho() : terminal_(tcgetattr(STDIN_FILENO, &terminal_before) == 0) {
    if (!terminal_) return;
    struct sigaction restoring{};
    restoring.sa_handler = restore_terminal;
    for (std::size_t i = 0; i < kEnds.size(); ++i) sigaction(kEnds[i], &restoring, &old_[i]);
    termios quiet = terminal_before;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    quiet.c_cc[VSUSP] = _POSIX_VDISABLE;
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
  }
  ~WithoutEcho() {
    if (!terminal_) return;
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &terminal_before);
    for (std::size_t i = 0; i < kEnds.size(); ++i) sigaction(kEnds[i], &old_[i], nullptr);
  }
  WithoutEcho(const WithoutEcho&) = delete;
  WithoutEcho& operator=(const WithoutEcho&) = delete;

 private:
  static constexpr std::array kEnds = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

  std::array<struct sigaction, kEnds.size()> old_{};
  bool terminal_;
};

/// Reads one line from standard input, without its line break. Returns nullopt at the end of input.
std::optional<std::string> read_line() {
  std::string line;
  for (int c = std::getchar(); c != EOF; c = std::getchar()) {
    if (c == '\n') return line;
    line.push_back(static_cast<char>(c));
  }
  if (line.empty()) return std::nullopt;
  return line;
}

std::optional<std::string> ask(const char* prompt) {
  std::fprintf(stderr, "%s: ", prompt);
  const WithoutEcho quiet;
  std::optional<std::string> line = read_line();
  std::fputc('\n', stderr);
  return line;
}

Result<std::string> read_password(const PasswdArguments& arguments) {
  if (arguments.from_stdin || isatty(STDIN_FILENO) == 0) {
    if (auto line = read_line()) return *line;
    return Error{"no password on standard input"};
  }
  const auto first = ask("Password");
  const auto second = ask("Again");
  if (!first || !second || *first != *second) return Error{"the two passwords differ"};
  return *first;
}

Result<auth::PasswordHash> make_hash(const PasswdArguments& arguments) {
  const bool for_mosquitto = !arguments.file.empty() && is_for_mosquitto(arguments.file);
  if (for_mosquitto && (arguments.memory_kib || arguments.passes)) {
    return Error{arguments.file +
                 ": Mosquitto can read this file, so it gets a PBKDF2 hash; --memory and --passes "
                 "are for Argon2id"};
  }
  Result<std::string> password = read_password(arguments);
  SKALD_RETURN_IF_ERROR(password);
  if (password->empty()) return Error{"an empty password protects nothing"};
  std::string salt(auth::PasswordHash::kSaltBytes, '\0');
  if (getrandom(salt.data(), salt.size(), 0) != static_cast<ssize_t>(salt.size())) {
    return Error{std::string("cannot get random bytes: ") + std::strerror(errno)};
  }
  if (arguments.scram) {
    return auth::PasswordHash::scram(*password, salt, auth::kScramIterations);
  }
  if (arguments.pbkdf2 || for_mosquitto)
    return auth::PasswordHash::pbkdf2(*password, salt, kIterations);
  return auth::PasswordHash::argon2id(*password, salt,
                                      {.memory_kib = arguments.memory_kib.value_or(kMemoryKib),
                                       .passes = arguments.passes.value_or(kPasses)});
}

/// Returns a [[user]] table for the configuration file, after checking that a node can load it.
Result<std::string> make_table(const std::string& user, const auth::PasswordHash& hash) {
  std::string text = "[[user]]\nname = " + config::quoted(user) +
                     "\npassword = " + config::quoted(hash.text()) + "\n";
  config::LoadRequest request;
  request.file = config::ConfigFile{"[[user]]", text};
  const auto loaded = config::load(request);
  SKALD_RETURN_IF_ERROR(loaded);
  if (loaded->options.users.size() == 1 && loaded->options.users[0].name == user) return text;
  return Error{"a configuration file cannot hold this user name"};
}

Status run(const PasswdArguments& arguments) {
  const bool to_file = !arguments.file.empty();
  if (arguments.remove) {
    if (!to_file) return Error{"--delete needs --file"};
    return remove_user(arguments.file, arguments.user);
  }
  if (to_file) {  // reject a bad user name before prompting for the password
    SKALD_RETURN_IF_ERROR(check_file_name(arguments.user));
  }
  const auto hash = make_hash(arguments);
  SKALD_RETURN_IF_ERROR(hash);
  if (to_file) return set_user(arguments.file, arguments.user, *hash);
  const auto identity = auth::make_identity(arguments.user, {}, *hash);
  SKALD_RETURN_IF_ERROR(identity);
  const Result<std::string> table = make_table(arguments.user, *hash);
  SKALD_RETURN_IF_ERROR(table);
  std::fputs(table->c_str(), stdout);
  return {};
}

}  // namespace

std::optional<std::string> ask_for_password() {
  return isatty(STDIN_FILENO) == 0 ? read_line() : ask("Password");
}

Result<std::string> ask_for_hash() {
  const auto hash = make_hash({});
  SKALD_RETURN_IF_ERROR(hash);
  return hash->text();
}

CLI::App* add_passwd_command(CLI::App& app, PasswdArguments& arguments) {
  CLI::App* command = app.add_subcommand("passwd", "hash a password for a user");
  command->add_option("user", arguments.user, "user, or tenant/user")->required();
  command->add_option("--file", arguments.file,
                      "password file to change; without it, a [[user]] table is printed");
  CLI::Option* remove =
      command->add_flag("--delete", arguments.remove, "delete the user from the file");
  command->add_flag("--stdin", arguments.from_stdin, "read the password from standard input")
      ->excludes(remove);
  CLI::Option* pbkdf2 = command->add_flag(
      "--pbkdf2", arguments.pbkdf2,
      "make a hash that Mosquitto can read, too; the default for a file in Mosquitto's format");
  CLI::Option* scram =
      command->add_flag("--scram", arguments.scram,
                        "make keys for logins by SCRAM-SHA-256; the password itself works, too");
  pbkdf2->excludes(remove, scram);
  scram->excludes(remove);
  command->add_option("--memory", arguments.memory_kib, "memory for an Argon2id hash, in KiB")
      ->check(CLI::Range(8, 1 << 20))
      ->excludes(remove, pbkdf2, scram);
  command->add_option("--passes", arguments.passes, "number of Argon2id passes")
      ->check(CLI::Range(1, 64))
      ->excludes(remove, pbkdf2, scram);
  return command;
}

int run_passwd(const PasswdArguments& arguments) { return conclude(run(arguments)); }

}  // namespace skald::tools
