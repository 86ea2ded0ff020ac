#include "tools/skald/restart.h"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "config/base/duration.h"
#include "config/endpoint.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "tools/skald/interrupts.h"
#include "tools/skald/progress_bar.h"
#include "tools/skald/set_up.h"

namespace skald::tools {
namespace {

using admin::NodeInfo;

/// Returns the id of the shell. At a terminal it stays in our process group, so that ssh and sudo
/// can prompt. Elsewhere it gets its own, so that all its processes can be ended.
pid_t start_shell(const std::string& command, const NodeInfo& node) {
  const pid_t child = fork();
  if (child != 0) return child;
  if (isatty(STDIN_FILENO) == 0) setsid();
  setenv("NODE_NAME", node.name.c_str(), 1);
  setenv("NODE_ADDRESS", node.address.c_str(), 1);
  if (const auto address = config::parse_endpoint(node.address, 1))
    setenv("NODE_HOST", address->host.c_str(), 1);
  dup2(STDERR_FILENO, STDOUT_FILENO);
  closefrom(STDERR_FILENO + 1);
  execl("/bin/sh", "sh", "-c", command.c_str(), nullptr);
  _exit(127);
}

/// The steps for one node. Those that await() repeats return what they still wait for as an error.
struct NodeRestart {
  const RestartOptions& options;
  const Invocation& call;
  const Interrupts& interrupts;
  NodeInfo node;
  std::uint64_t timeout_ms = 0;
  std::uint64_t deadline_ms = 0;
  bool is_drained = false;  // by this command; an operator's own drain stays
  std::uint64_t fewest_clients = UINT64_MAX;
  admin::NodeStats before{};
  ProgressBar progress{};

  bool is_alone() const { return call.status.nodes.size() == 1; }
  void show(const std::string& words) { progress.show(config::escaped(node.name + ": " + words)); }

  /// Prints the error, if it is one.
  bool passes(const Status& outcome) {
    progress.end();
    if (!outcome) call.fail(node.name + ": " + outcome.error().message);
    return outcome.ok();
  }

  Status order(const admin::Question& question) const {
    const auto done = admin::expect<admin::Done>(call.ask(question));
    return done ? Status() : done.error();
  }

  bool await(Status (NodeRestart::*step)()) {
    for (deadline_ms = call.timer.now_ms() + timeout_ms; !interrupts.has_come();) {
      const Status state = (this->*step)();
      if (state) return passes(state);
      if (call.timer.now_ms() >= deadline_ms)
        return passes(Error{"timed out: " + state.error().message});
      show(state.error().message);
      call.timer.sleep(250);
    }
    return passes(Error{"interrupted"});
  }

  Result<admin::NodeStats> read_stats() const {
    if (const auto stats = fetch(call.ask, admin::ListStats{})) {
      for (const admin::NodeStats& one : stats->nodes) {
        if (one.node == node.id) return one;
      }
    }
    return Error{"it does not serve"};
  }

  Status may_restart() {
    const Status spared = is_alone() ? Status() : order(admin::MayStop{node.id});
    if (!spared || !options.command.empty()) return spared;
    const Status supervised = order(admin::RestartNode{node.id});
    return supervised ? supervised : Error{"it needs --command: " + supervised.error().message};
  }

  Status is_vacated() {
    const auto stats = read_stats();
    SKALD_RETURN_IF_ERROR(stats);
    before = *stats;
    if (before.clients < fewest_clients) deadline_ms = call.timer.now_ms() + timeout_ms;
    fewest_clients = std::min(fewest_clients, before.clients);
    if (is_drained && before.clients > 0)
      return Error{fmt::format("draining; clients left: {}", before.clients)};
    // is_replaced() could not tell a younger process of Skald 2.0 from its successor.
    return before.uptime_s < 2 ? Error{"it has just started"} : may_restart();
  }

  Status is_replaced() {
    const auto now = read_stats();
    SKALD_RETURN_IF_ERROR(now);
    // Skald 2.0 tells only its uptime.
    const bool is_new =
        now->started_ms != before.started_ms ||
        (now->started_ms == 0 && now->measured_ms > before.measured_ms + 1000 * now->uptime_s);
    return is_new ? Status() : Error{"its old process still runs"};
  }

  /// A voter counts in `may_fail` only after its copies have caught up. The HTTP API does not offer
  /// the node's own opinion, and a drained node is never ready.
  Status is_ready() {
    const auto status = fetch(call.ask, admin::ShowStatus{});
    if (!status || status->may_fail < call.status.may_fail)
      return Error{"its copies have not caught up, or another node has failed"};
    const auto own = fetch(call.ask, admin::MoveClients{node.id});
    return own && !own->is_ready && !node.drains ? Error{"it is not ready"} : is_replaced();
  }

  /// Outlasts an election, and heeds no interrupt.
  bool end_drain() {
    for (int tries = 0; is_drained && tries < 20; ++tries) {
      is_drained = !order(admin::DrainNode{node.id, false});
      if (is_drained) call.timer.sleep(500);
    }
    return !std::exchange(is_drained, false) ||
           passes(Error{"it is still drained; run `skald ctl drain " +
                        config::shell_word(node.name) + " --off` on a node that serves"});
  }

  /// Waits in real time, also in a script.
  Status run_command() const {
    const pid_t child = start_shell(options.command, node);
    if (child < 0) return Error{"no process can be started"};
    int status = -1;
    for (const auto end_ms = steady_ms() + timeout_ms; waitpid(child, &status, WNOHANG) == 0;) {
      if (interrupts.has_come() || steady_ms() >= end_ms) {
        if (kill(-child, SIGTERM) != 0) kill(child, SIGTERM);
        return Error{interrupts.has_come() ? "interrupted"
                                           : "timed out: the command has not ended"};
      }
      sleep_ms(20);
    }
    if (status == 0) return {};
    return Error{fmt::format("the command has failed with exit code {}",
                             WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status))};
  }

  bool restart() {
    show("restarting");
    progress.end();
    if (!options.command.empty()) return passes(run_command());
    // The drain ends first, because this program may run in the container that is about to end.
    if (!end_drain()) return false;
    // The node may stop before it has answered. If it has refused, is_replaced() times out.
    std::ignore = order(admin::RestartNode{node.id, true});
    return true;
  }

  bool run() {
    if (!await(&NodeRestart::may_restart)) return false;
    is_drained = !is_alone() && !node.drains;
    const bool is_back =
        (!is_drained || passes(order(admin::DrainNode{node.id, true, options.rate}))) &&
        await(&NodeRestart::is_vacated) && restart() && await(&NodeRestart::is_replaced);
    return end_drain() && is_back && await(&NodeRestart::is_ready);
  }
};

/// The asked node comes last, so that it can report on the others.
Result<std::vector<NodeInfo>> choose_nodes(const std::vector<std::string>& words,
                                           const admin::ClusterStatus& status) {
  std::vector<NodeId> named;
  for (const std::string& word : words) {
    const Result<NodeId> id = admin::find_node(status, word);
    SKALD_RETURN_IF_ERROR(id);
    named.push_back(*id);
  }
  std::vector<NodeInfo> nodes;
  for (const NodeInfo& node : status.nodes) {
    if (words.empty() ? node.leaves : !std::ranges::contains(named, node.id)) continue;
    if (!node.connected)
      return Error{admin::name_of(status, node.id) + " is down; start it, or name the others"};
    nodes.push_back(node);
  }
  admin::sort_rows(nodes, [&](const NodeInfo& node) { return node.id == status.self; });
  return nodes;
}

}  // namespace

int restart_nodes(const RestartOptions& options, const Invocation& call) {
  const std::uint64_t timeout_ms = 1000ULL * seconds_in(options.timeout).value_or(0);
  if (timeout_ms == 0) return call.fail("--timeout must be a duration such as 90s or 10m");
  const auto nodes = choose_nodes(options.nodes, call.status);
  if (!nodes) return call.fail(nodes.error().message);
  const Interrupts interrupts;
  // A lost terminal must leave no drain either. Under nohup, the signal stays ignored.
  for (const int number : {SIGTERM, SIGHUP, SIGPIPE}) {
    if (std::signal(number, [](int) { raise(SIGINT); }) == SIG_IGN) std::signal(number, SIG_IGN);
  }
  std::string left;
  for (const NodeInfo& node : *nodes) {
    NodeRestart trial{options, call, interrupts, node};
    if (!trial.passes(trial.may_restart())) return 1;
    left += " " + node.name;
  }
  const bool is_dry = options.consent.dry_run;
  if (call.status.nodes.size() == 1 && !is_dry && !options.consent.yes) {
    const Status sure = confirm_at_terminal("No other node serves the clients meanwhile.\n");
    if (!sure) return call.fail(sure.error().message);
  }
  for (const NodeInfo& node : *nodes) {
    NodeRestart one{options, call, interrupts, node, timeout_ms};
    if (!is_dry && !one.run()) return call.fail("stopped; these nodes are left:" + left);
    left.erase(0, node.name.size() + 1);
    if (!call.json) print(node.name + (is_dry ? " would be restarted\n" : " is restarted\n"));
  }
  return call.json ? print(admin::json_of(*nodes)) : 0;
}

}  // namespace skald::tools
