#include "tools/skald/ctl.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <span>
#include <utility>

#include "actors/net/admin_socket.h"
#include "config/base/coding.h"
#include "config/keys.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "tools/skald/backup.h"
#include "tools/skald/complaints.h"
#include "tools/skald/empty_values.h"
#include "tools/skald/habits.h"
#include "tools/skald/rebalance.h"

namespace skald::tools {

namespace {

constexpr timeval kTimeout{60, 0};

Error no_node(const std::string& data) {
  const int reason = errno;
  std::string why = data + "/ctl: " + std::strerror(reason);
  if (reason == ENOENT || reason == ECONNREFUSED) {
    why += "; no node runs with this data directory, or it is still starting";
  } else if (reason == EACCES) {
    why += "; run this as the user of the node, or as root";
  }
  return {std::move(why)};
}

/// Reads from `fd` until the node closes the connection, which it does after its answer.
std::string receive_all(int fd) {
  std::string all;
  char piece[16 << 10];
  for (;;) {
    const ssize_t got = recv(fd, piece, sizeof piece, 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return all;
    all.append(piece, static_cast<std::size_t>(got));
  }
}

void add_remote_options(CLI::App& ctl, CtlArguments& arguments) {
  RemoteNode& remote = arguments.remote;
  ctl.add_option("--url", remote.url, "[admin] port of a node, as https://HOST:9883; or SKALD_URL")
      ->excludes("--data");
  ctl.add_option("--token", remote.token,
                 "token for --url; or SKALD_TOKEN, which ps does not show");
  ctl.add_option("--ca-file", remote.ca_file,
                 "authority of the certificate at --url; or SKALD_CA_FILE");
  ctl.callback([&ctl, &arguments, &remote] {
    arguments.word = ctl.get_subcommands().front()->get_name();
    const auto fill = [](std::string& value, const char* variable) {
      if (const char* set = std::getenv(variable); set != nullptr && value.empty()) value = set;
    };
    if (arguments.data.empty()) fill(remote.url, "SKALD_URL");
    fill(remote.token, "SKALD_TOKEN");
    fill(remote.ca_file, "SKALD_CA_FILE");
  });
}

void add_restart_command(CLI::App& ctl, CtlArguments& arguments) {
  RestartOptions& options = arguments.restart;
  CLI::App* line = ctl.add_subcommand("restart", "drain and restart the nodes, one at a time")
                       ->group(admin::kMaintenanceTask.title);
  line->add_option("nodes", options.nodes, "only these nodes");
  line->add_option("--command", options.command,
                   "shell command that restarts $NODE_NAME on $NODE_HOST; without one, each node "
                   "exits, and its service manager starts it");
  line->add_option("--timeout", options.timeout, "longest wait for each step; 10m if absent");
  line->add_option("--rate", options.rate, "clients to disconnect per second; 100 if absent")
      ->check(CLI::Range(1, 100'000));
  line->add_flag("--dry-run", options.consent.dry_run, "only check the nodes, and list them");
  line->add_flag("--yes", options.consent.yes, "do not ask before a single node stops");
  line->callback([&] { arguments.command.run = std::bind_front(restart_nodes, options); });
}

int run_parsed(const CtlArguments& arguments, const AskFunction& ask, const Timer& timer) {
  if (arguments.command.run) return run_operator(arguments.command, ask, "skald ctl: ", timer);
  // Besides `verify`, only `backup` does not set `run`.
  return back_up(arguments.backup, arguments.backup_megabytes, arguments.command.json, ask);
}

}  // namespace

std::uint64_t steady_ms() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

void sleep_ms(std::uint64_t ms) { poll(nullptr, 0, static_cast<int>(ms)); }

bool send_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

Result<int> connect_to_node(const std::string& data) {
  const Result<sockaddr_un> address = admin::address_in(data);
  SKALD_RETURN_IF_ERROR(address);
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return no_node(data);
  for (const int way : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    setsockopt(fd, SOL_SOCKET, way, &kTimeout, sizeof kTimeout);
  }
  if (connect(fd, reinterpret_cast<const sockaddr*>(&*address), sizeof *address) == 0) return fd;
  const Error error = no_node(data);
  close(fd);
  return error;
}

Result<admin::Answer> ask_by_socket(const std::string& data, admin::Question question) {
  const Result<int> fd = connect_to_node(data);
  SKALD_RETURN_IF_ERROR(fd);
  const bool sent = send_all(*fd, admin::framed(admin::encode(question)));
  const std::string bytes = sent ? receive_all(*fd) : std::string();
  close(*fd);
  Reader in(bytes);
  if (in.be32() != in.rest().size() || !in.ok()) {
    return Error{"the node has closed the connection without an answer; its log may say why"};
  }
  return admin::decode_answer(in.rest(), question);
}

CLI::App* add_ctl_command(CLI::App& app, CtlArguments& arguments,
                          const std::vector<std::string>& words) {
  CLI::App* ctl = app.add_subcommand("ctl", kCtlHelp);
  ctl->require_subcommand(1);
  ctl->add_option("--data", arguments.data,
                  "data directory of a node on this machine; by default taken from "
                  "SKALD_NODE__DATA_DIR or SKALD_CONFIG");
  add_remote_options(*ctl, arguments);
  ctl->add_flag("--json", arguments.command.json, "print JSON");
  ctl->fallthrough();  // --json may follow the command
  const std::size_t at = command_in(words);
  // Only the typed command is added, which is faster. Help needs all of them. So does an unknown
  // option before the command, because the next word may or may not be its value.
  bool needs_all = std::ranges::count(words, "--help") + std::ranges::count(words, "-h") > 0;
  for (const std::string& word : std::span(words).first(std::min(at, words.size())))
    needs_all |= word.starts_with('-') && ctl->get_option_no_throw(word) == nullptr;
  add_operator_commands(*ctl, arguments.command, at < words.size() && !needs_all ? words[at] : "");
  CLI::App* backup =
      ctl->add_subcommand("backup", "copy sessions, retained messages and users into a file")
          ->group(admin::kMaintenanceTask.title);
  backup->add_option("file", arguments.backup, "file to write or overwrite; - for standard output")
      ->required();
  backup->add_option("--rate", arguments.backup_megabytes, "speed limit in MB per second")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  ctl->add_subcommand("verify", "check that a backup can be restored; this needs no node")
      ->group(admin::kMaintenanceTask.title)
      ->add_option("file", arguments.verified, "the backup")
      ->required()
      ->check(
          [](const std::string& file) { return std::string(file.empty() ? "it is empty" : ""); });
  CLI::App* even = ctl->add_subcommand("rebalance", "even out the connections of the nodes")
                       ->group(admin::kMaintenanceTask.title);
  even->add_option("--rate", arguments.rebalance_rate, "clients to move per second")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  const CLI::Option* dry_run =
      even->add_flag("--dry-run")->description("only say how many would move");
  even->callback([&arguments, dry_run] {
    arguments.command.run = [&arguments, is_dry = dry_run->count() > 0](const Invocation& call) {
      return rebalance(call, arguments.rebalance_rate, is_dry);
    };
  });
  add_restart_command(*ctl, arguments);
  return ctl;
}

int code_of_wrong_words(const std::vector<std::string>& words) {
  // After an unknown option, command_in() takes the command for its value.
  const auto first = std::span(words).first(std::min(command_in(words) + 1, words.size()));
  return std::ranges::count(first, "diff") > 0 ? kErrorOfDiff : 1;
}

int run_ctl(const CtlArguments& arguments) {
  if (!arguments.verified.empty()) return verify(arguments.verified, arguments.command.json);
  AskFunction ask = [&arguments](admin::Question question) {
    return ask_by_socket(arguments.data, std::move(question));
  };
  if (!arguments.remote.url.empty()) {
    const Result<AskFunction> remote = connect_by_url(arguments.remote, arguments.word);
    if (!remote) {
      complain("skald ctl: " + remote.error().message);
      return arguments.command.error_code;
    }
    ask = *remote;
  }
  return run_parsed(arguments, ask, {});
}

int run_ctl_words(std::vector<std::string> words, const AskFunction& ask, const Timer& timer) {
  rewrite_habits(words);
  CLI::App app("", "skald");
  CtlArguments arguments;
  add_ctl_command(app, arguments, words);
  reject_empty_values(app);
  const int error_code = code_of_wrong_words(words);
  words.insert(words.begin(), "ctl");
  try {
    app.parse(std::vector(words.rbegin(), words.rend()));
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : error_code;
  }
  return arguments.verified.empty() ? run_parsed(arguments, ask, timer) : run_ctl(arguments);
}

}  // namespace skald::tools
