#include "tools/skald/token.h"

#include <sys/random.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <string_view>

#include "actors/process/clock.h"
#include "config/api_token.h"
#include "config/base/hex.h"
#include "config/keys.h"
#include "mqtt/operations/api/token_hash.h"
#include "tools/skald/complaints.h"

namespace skald::tools {

namespace {

constexpr std::size_t kRandomBytes = 32;

}  // namespace

CLI::App* add_token_command(CLI::App& app, TokenArguments& arguments) {
  CLI::App* token = app.add_subcommand("token", "make a token for a node's page and HTTP API");
  token
      ->add_option("--role", arguments.role,
                   "read: queries without payloads; watch: adds payloads and live messages; "
                   "operate: adds commands; publish: only publishes; "
                   "send: only commands to devices")
      ->check(CLI::IsMember({"read", "watch", "operate", "publish", "send"}))
      ->capture_default_str();
  token->add_option("--tenant", arguments.tenant, "confine the token to this tenant");
  token->add_option("--topics", arguments.topics,
                    "for the roles publish and send: comma-separated topic filters");
  token->add_option("--expires", arguments.expires, "time after which it is refused, such as 90d");
  token->add_option("name", arguments.name, "the token's user or purpose, shown in the log")
      ->required();
  return token;
}

std::string new_token_secret() {
  std::array<char, kRandomBytes> random{};
  if (getrandom(random.data(), random.size(), 0) != static_cast<ssize_t>(random.size())) return {};
  return "skald_" + hex_text(std::string_view(random.data(), random.size()));
}

/// Only the token goes to standard output, so that a script can capture it.
int run_token(const TokenArguments& arguments) {
  const std::string secret = new_token_secret();
  if (secret.empty()) {
    std::fputs("skald token: cannot get random bytes\n", stderr);
    return 1;
  }
  std::string entry = arguments.name + " " + arguments.role + " " + api::hash_of(secret);
  if (!config::read_api_token(entry)) {
    std::fputs("skald token: a name has up to 64 visible ASCII characters, and no spaces\n",
               stderr);
    return 1;
  }
  const auto restrictions = config::restrictions_text(arguments.tenant, arguments.topics,
                                                      arguments.expires, actors::Clock::wall_ms());
  if (restrictions) entry += *restrictions;
  const Result<config::ApiToken> token =
      restrictions ? config::read_api_token(entry) : restrictions.error();
  if (!token) return complain("skald token: " + token.error().message);
  std::fprintf(stderr, "The token, which is shown only now:\n");
  std::printf("%s\n", secret.c_str());
  std::fflush(stdout);
  std::fprintf(stderr,
               "\nAdd its hash to the configuration of every node, and reload them (SIGHUP):\n"
               "[admin]\ntokens = [%s]\n",
               config::quoted(entry).c_str());
  return 0;
}

}  // namespace skald::tools
