#include "tools/skald/program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/cluster/balancer_library.h"
#include "actors/net/certificates.h"
#include "actors/net/listeners.h"
#include "actors/net/node_certificates.h"
#include "actors/net/tls_files.h"
#include "actors/node/node.h"
#include "actors/process/allocator.h"
#include "actors/process/capacity.h"
#include "actors/process/clock.h"
#include "actors/process/entropy.h"
#include "actors/process/fail_points.h"
#include "actors/sink/target.h"
#include "config/base/release.h"
#include "config/cluster_check.h"
#include "config/file.h"
#include "config/keys.h"
#include "config/load.h"
#include "gossip/hello.h"
#include "mqtt/access/auth/load_directory.h"
#include "mqtt/broker/session/configured_limits.h"
#include "mqtt/connectors/sink/rule_chains.h"
#include "mqtt/connectors/sink/shaper.h"
#include "mqtt/operations/restore/restore.h"
#include "tools/bench/cli.h"
#include "tools/skald/cert.h"
#include "tools/skald/complaints.h"
#include "tools/skald/console.h"
#include "tools/skald/ctl.h"
#include "tools/skald/empty_values.h"
#include "tools/skald/habits.h"
#include "tools/skald/import.h"
#include "tools/skald/init.h"
#include "tools/skald/passwd.h"
#include "tools/skald/salvage.h"
#include "tools/skald/service_user.h"
#include "tools/skald/token.h"

extern char** environ;  // NOLINT: POSIX names it so

namespace skald::tools {
namespace {

constexpr const char* kConfigVariable = "SKALD_CONFIG";

struct NodeArguments {
  std::optional<std::string> config;
  std::optional<std::string> port;
  std::optional<std::string> data;
  std::optional<std::string> restore;
  bool in_memory = false;
  bool trusts_clock = false;
  bool check = false;
  bool print_config = false;
  /// The text of `config` if that is a pipe, which a reload would find empty, and so without users.
  std::optional<config::ConfigFile> piped;
};

void add_node_command(CLI::App& app, NodeArguments& arguments) {
  CLI::App* node = app.add_subcommand("node", "serve MQTT clients");
  node->add_option("--config", arguments.config, "TOML file; every key has a default")
      ->envname(kConfigVariable);
  node->add_option("--port", arguments.port, "listen on localhost:PORT only");
  CLI::Option* data = node->add_option("--data", arguments.data,
                                       "directory for all state; by default NODE_NAME.data");
  node->add_flag("--memory", arguments.in_memory,
                 "keep everything in memory, so that a restart loses it")
      ->excludes(data);
  CLI::Option* restore =
      node->add_option("--restore", arguments.restore,
                       "start a new cluster from a file written by `skald ctl backup`");
  CLI::Option* trust = node->add_flag(
      "--trust-clock", arguments.trusts_clock,
      "for this start: the clock is right, even if it shows more than 30 days since the last run");
  node->add_flag("--check", arguments.check, "check the configuration and exit")
      ->excludes(restore, trust);
  node->add_flag("--print-config", arguments.print_config,
                 "print the effective configuration, with the origin of each value")
      ->excludes(restore, trust);
}

std::vector<std::pair<std::string, std::string>> environment() {
  std::vector<std::pair<std::string, std::string>> all;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string variable(*entry);
    const std::size_t equals = variable.find('=');
    if (equals == std::string::npos) continue;
    all.emplace_back(variable.substr(0, equals), variable.substr(equals + 1));
  }
  return all;
}

Result<config::Loaded> load(NodeArguments& arguments) {
  config::LoadRequest request;
  if (arguments.config) {
    auto file = arguments.piped ? *arguments.piped : config::read_config_file(*arguments.config);
    SKALD_RETURN_IF_ERROR(file);
    if (std::error_code ignored; std::filesystem::is_other(*arguments.config, ignored))
      arguments.piped = *file;
    request.file = std::move(*file);
  }
  request.environment = environment();
  request.port = arguments.port;
  if (arguments.data) {
    request.overrides.push_back({"--data", "node", "data_dir", *arguments.data});
  }
  if (arguments.in_memory) request.overrides.push_back({"--memory", "node", "data_dir", ""});
  return load_checked(request);
}

/// If `--data` was not given, sets `data` to the directory that a node would use in the same
/// environment. Errors in the configuration file are tolerated, so that they cannot break a health
/// check that runs `skald ctl`. If no directory is found, prints an error and returns false.
bool find_data(std::string& data) {
  if (!data.empty()) return true;
  NodeArguments node;
  if (const char* file = std::getenv(kConfigVariable); file != nullptr && *file != '\0')
    node.config = file;
  const auto loaded = load(node);
  if (loaded) {
    const std::string& directory = loaded->options.node.data_dir;
    if (std::error_code ignored;
        loaded->origins.contains("node.data_dir") || std::filesystem::exists(directory, ignored))
      data = directory;
  } else {
    const auto file = config::read_config_file(node.config.value_or(""));
    data = config::find_data_dir(file ? file->text : "", environment());
  }
  if (data.empty()) {
    if (!loaded) complain(loaded.error().message);
    std::fputs(
        "--data is required, unless SKALD_NODE__DATA_DIR or the file in SKALD_CONFIG names the "
        "data directory, or the node keeps its data in this working directory. A node with "
        "data_dir = \"\" has none, and takes commands only by --url\n",
        stderr);
  }
  return !data.empty();
}

/// Restores a backup. On failure, prints an error and returns false.
bool restore(const std::string& file, const config::Options& options, bool trusts_clock) {
  const std::string& data_dir = options.node.data_dir;
  if (!config::is_founder(options.cluster)) {
    std::fputs(
        "--restore founds a cluster, so it is for one node only: the first of "
        "cluster.seed_endpoints, or the one with cluster.bootstrap = true. Start the others "
        "without it, and they get their copies. If this node is the first seed under another name "
        "than its cluster.host, set cluster.bootstrap = true for this start\n",
        stderr);
    return false;
  }
  if (data_dir.empty()) {
    std::fputs("--restore needs a data directory: --data, or node.data_dir\n", stderr);
    return false;
  }
  const auto users = auth::load_directory(options, config::read_account_file, 0, 0);
  std::vector<std::string> notes;
  store::PosixFileSystem files;
  const restore::Machine machine{files, actors::Clock::wall_ms(), trusts_clock, actors::random_u64};
  const auto restored =
      users ? restore::restore_backup(machine, file, {options, **users}, notes) : users.error();
  if (!restored) {
    complain(restored.error().message);
    return false;
  }
  complain(fmt::format("{}: restored {} sessions and {} retained messages", data_dir,
                       restored->sessions, restored->retained));
  for (const std::string& note : notes) warn(note);
  return true;
}

/// Reads systemd's environment variables for readiness and watchdog notifications. See sd_notify(3)
/// and sd_watchdog_enabled(3).
actors::Supervision supervision() {
  actors::Supervision found;
  if (const char* socket = std::getenv("NOTIFY_SOCKET")) found.socket = socket;
  const char* supervised = std::getenv("SKALD_SUPERVISED");
  actors::ServiceManager::restarts = supervised != nullptr && *supervised == '1';
  const char* watched = std::getenv("WATCHDOG_PID");
  const char* period = std::getenv("WATCHDOG_USEC");
  if (period != nullptr && (watched == nullptr || std::atoll(watched) == getpid())) {
    found.watchdog_us = std::strtoull(period, nullptr, 10);
  }
  return found;
}

/// Reads the TLS files as a start does, and prints their warnings.
Status check_tls_files(const config::Options& options) {
  namespace net = actors::net;
  auto warnings = net::check_listeners(options);
  SKALD_RETURN_IF_ERROR(warnings);
  const auto check_authorities = [&warnings](std::string_view setting, const std::string& file) {
    if (file.empty()) return;
    if (const auto readable = net::check_readable(setting, file); !readable)
      warnings->push_back(readable.error().message + "; no server can be trusted without it");
  };
  check_authorities("[auth] http_ca_file", options.auth.http_ca_file);
  for (const auto& one : options.bridges) check_authorities("[[bridge]] ca_file", one.ca_file);
  for (const auto& one : options.sinks) check_authorities("[[sink]] ca_file", one.ca_file);
  for (const std::string& line : *warnings) warn(line);
  const auto of_cluster = net::load_node_certificates(
      options.cluster, gossip::common_name(options.cluster.env, options.node.name));
  SKALD_RETURN_IF_ERROR(of_cluster);
  return net::check_outgoing_keys(options);
}

/// Prints a warning for each sink whose secrets cannot be loaded, or whose queue would be lost in a
/// restart. These problems do not keep the node from starting.
void warn_of_sinks(const config::Options& options) {
  for (const config::SinkOptions& one : options.sinks) {
    const std::string sink = "sink " + one.name + ": ";
    if (const auto whole = actors::with_secrets(one); !whole) warn(sink + whole.error().message);
    if (options.node.data_dir.empty())
      warn(sink + "with an empty data_dir, a restart loses its queue");
  }
}

int run_node(NodeArguments arguments) {
  actors::WatchedFiles files(arguments.config.value_or(""));
  const auto loaded = load(arguments);
  if (!loaded) return complain(loaded.error().message);
  if (arguments.check) {
    const auto users = auth::load_directory(loaded->options, config::read_account_file, 0, 0);
    if (!users) return complain(users.error().message);
    for (const std::string& line : (*users)->warnings()) warn(line);
    for (const std::string& path : loaded->options.cluster.balancer_libraries) {
      if (const auto opened = actors::open_balancer(path, "dist"); !opened) {
        warn(opened.error().message);
      }
    }
    warn_of_sinks(loaded->options);
    const auto unreadable = unreadable_for_service(loaded->options);
    for (const std::string& line : unreadable) complain(config::escaped(line));
    if (!unreadable.empty()) return 1;
    if (const auto checked = check_tls_files(loaded->options); !checked)
      return complain(checked.error().message);
  }
  if (arguments.check || arguments.print_config) {
    for (const std::string& line : loaded->warnings) warn(line);
  }
  if (arguments.print_config) std::fputs(config::print_config(*loaded).c_str(), stdout);
  if (arguments.check) std::puts("configuration ok");
  if (arguments.check || arguments.print_config) return 0;
#ifdef SKALD_FAIL_POINTS
  std::fputs("built with fail points: for tests only\n", stderr);
  const char* const points = std::getenv("FAIL_POINTS");
  if (const auto set = actors::set_fail_points(points == nullptr ? "" : points); !set)
    return complain("FAIL_POINTS: " + set.error().message);
#endif
  if (arguments.restore && !restore(*arguments.restore, loaded->options, arguments.trusts_clock))
    return 1;
  actors::tune_allocator(actors::capacity_for(loaded->options).loops);
  return actors::run_node(
      *loaded, [&arguments] { return load(arguments); }, files, supervision(),
      arguments.trusts_clock);
}

/// Opens /dev/null for missing standard streams. A new file gets the lowest free descriptor; if a
/// supervisor started us with one of 0 to 2 closed, log output would go into a data file.
void keep_standard_streams() {
  int fd = 0;
  do {
    fd = open("/dev/null", O_RDWR);
  } while (fd >= 0 && fd <= STDERR_FILENO);
  if (fd >= 0) close(fd);
}

/// If `word` is an unknown command, prints an error and returns true. CLI11's own message would
/// only say that a command is missing.
bool is_unknown_command(const CLI::App& app, std::string_view word) {
  std::string commands;
  for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; })) {
    if (command->get_name() == word) return false;
    commands += (commands.empty() ? "" : ", ") + command->get_name();
  }
  std::fprintf(stderr, "%s: unknown command; commands are %s (see skald --help)\n",
               std::string(word).c_str(), commands.c_str());
  return true;
}

}  // namespace

Result<config::Loaded> load_checked(const config::LoadRequest& request) {
  auto loaded = config::load(request);
  if (!loaded) return loaded;
  SKALD_RETURN_IF_ERROR(sink::check_selects(*loaded));
  SKALD_RETURN_IF_ERROR(setup::check_roles(loaded->options));
  for (config::SecretOptions& secret : loaded->options.secrets) {
    if (secret.value_file.empty()) continue;
    const auto file = config::read_config_file(secret.value_file, 4096);
    if (!file) return Error{secret.place.text + ": [[secret]] " + file.error().message};
    secret.value = file->text.substr(0, file->text.find_last_not_of("\r\n") + 1);
  }
  for (std::string& line : sink::warnings_of_chains(loaded->options))
    loaded->warnings.push_back(std::move(line));
  for (std::string& line : session::ignored_settings(loaded->options)) {
    loaded->warnings.push_back(std::move(line));
  }
  return loaded;
}

int run_program(int argc, char** argv) {
  keep_standard_streams();
  const auto is = [&](std::string_view command) { return argc > 1 && argv[1] == command; };
  // `bench` has its own command line and help.
  if (is("bench")) return bench::bench_main(argc - 1, argv + 1);
  std::vector<std::string> words(argv + std::min(argc, 2), argv + argc);
  if (is("ctl")) rewrite_habits(words);
  CLI::App app("Skald, a distributed MQTT broker", "skald");
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string("skald ") + kRelease.version);
  NodeArguments node;
  add_node_command(app, node);
  InitArguments init;
  const CLI::App* init_command = add_init_command(app, init);
  PasswdArguments passwd;
  const CLI::App* passwd_command = add_passwd_command(app, passwd);
  CertArguments cert;
  const CLI::App* cert_command = add_cert_command(app, cert);
  TokenArguments token;
  const CLI::App* token_command = add_token_command(app, token);
  ImportArguments import;
  const CLI::App* import_command = add_import_command(app, import);
  SalvageArguments salvage;
  const CLI::App* salvage_command = add_salvage_command(app, salvage);
  // These two have a hundred subcommands each, which would slow the start of all others.
  const auto needs = [&](std::string_view command) {
    return std::count(argv, argv + argc, command) > 0;
  };
  CtlArguments ctl;
  const CLI::App* ctl_command =
      needs("ctl") ? add_ctl_command(app, ctl, is("ctl") ? words : std::vector<std::string>())
                   : app.add_subcommand("ctl", kCtlHelp);
  ConsoleArguments console;
  const CLI::App* console_command = needs("console") ? add_console_command(app, console)
                                                     : app.add_subcommand("console", kConsoleHelp);
  app.add_subcommand("bench", "put load on an MQTT broker, measure it and verify the deliveries");
  reject_empty_values(app);
  if (argc > 1 && *argv[1] != '-' && is_unknown_command(app, argv[1])) return 1;
  const int error_code = is("ctl") ? code_of_wrong_words(words) : 1;
  try {
    if (argc > 1) words.insert(words.begin(), argv[1]);
    app.parse(std::vector(words.rbegin(), words.rend()));  // CLI11 takes them in reverse order
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : error_code;  // --help and --version end here too
  }
  if (init_command->parsed()) return run_init(init);
  if (passwd_command->parsed()) return run_passwd(passwd);
  if (cert_command->parsed()) return run_cert(cert);
  if (token_command->parsed()) return run_token(token);
  if (import_command->parsed()) return run_import(import);
  if (salvage_command->parsed()) return run_salvage(salvage);
  if (ctl_command->parsed()) {
    const bool needs_data = ctl.verified.empty() && ctl.remote.url.empty();
    return !needs_data || find_data(ctl.data) ? run_ctl(ctl) : ctl.command.error_code;
  }
  if (console_command->parsed()) {
    return find_data(console.data) ? run_console(console) : 1;
  }
  return run_node(node);
}

}  // namespace skald::tools
