#include "tools/skald/rebalance.h"

#include <cstdio>
#include <string>
#include <vector>

#include "balancers/rebalance.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/views.h"
#include "tools/skald/complaints.h"

namespace skald::tools {

namespace {

using balancers::Rebalance;

struct ReadyNode {
  NodeId id;
  admin::Moved at_first;
};

/// Sends a MoveClients command, and returns the node's answer. Fails if the node does not answer,
/// or is not ready.
Result<admin::Moved> move_clients(const Invocation& call, const admin::MoveClients& command) {
  Result<admin::Moved> moved = fetch(call.ask, command);
  if (moved && moved->scope.silent.empty() && moved->is_ready) return moved;
  return Error{admin::name_of(call.status, command.node) + " is not ready, or does not answer"};
}

int report_rebalance(const Invocation& call, const std::vector<ReadyNode>& nodes,
                     const std::vector<std::uint64_t>& clients, std::uint64_t moved,
                     Rebalance::Outcome outcome) {
  admin::Rows rows = {{"NODE", "BEFORE", "NOW"}};
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    rows.push_back({admin::name_of(call.status, nodes[i].id),
                    std::to_string(nodes[i].at_first.clients), std::to_string(clients[i])});
  }
  const bool is_even = outcome == Rebalance::Outcome::even;
  const std::string count = std::to_string(moved);
  if (call.json) {
    std::printf("{\"even\": %s, \"closed\": %s}\n", is_even ? "true" : "false", count.c_str());
  } else {
    std::printf("%sConnections that were closed: %s\n", admin::table(rows).c_str(), count.c_str());
  }
  if (is_even) return 0;
  return call.fail(outcome == Rebalance::Outcome::clients_stick
                       ? "clients come back to the same nodes; they need the addresses of all "
                         "nodes, or a load balancer that does not choose by their address"
                       : "clients that were sent away have not come back");
}

int report_plan(const Invocation& call, const std::vector<ReadyNode>& nodes) {
  admin::Rows rows = {{"NODE", "CLIENTS"}};
  std::uint64_t all = 0, excess = 0;
  for (const ReadyNode& one : nodes) all += one.at_first.clients;
  const std::uint64_t share = (all + nodes.size() - 1) / nodes.size();
  for (const ReadyNode& one : nodes) {
    rows.push_back({admin::name_of(call.status, one.id), std::to_string(one.at_first.clients)});
    excess += one.at_first.clients - std::min<std::uint64_t>(one.at_first.clients, share);
  }
  const std::string count = std::to_string(excess);
  if (call.json) {
    std::printf("{\"dry_run\": true, \"to_move\": %s}\n", count.c_str());
  } else {
    std::printf("%sConnections above an even share, which it would move: %s\n",
                admin::table(rows).c_str(), count.c_str());
  }
  return 0;
}

}  // namespace

int rebalance(const Invocation& call, std::uint64_t rate, bool dry_run) {
  std::vector<ReadyNode> nodes;
  for (const admin::NodeInfo& node : call.status.nodes) {
    if (node.leaves) continue;
    if (const auto seen = move_clients(call, {node.id})) {
      nodes.push_back({node.id, *seen});
    } else {
      complain("left out: " + seen.error().message);
    }
  }
  if (nodes.size() < 2) return call.fail("this needs two nodes or more that are ready");
  if (dry_run) return report_plan(call, nodes);
  for (Rebalance core(rate);;) {
    const auto next = call.timer.now_ms() + Rebalance::kStepMs;
    std::vector<std::uint64_t> clients;
    for (const ReadyNode& node : nodes) {
      const auto seen = move_clients(call, {node.id});
      if (!seen) return call.fail(seen.error().message);
      clients.push_back(seen->clients);
    }
    const Rebalance::Step step = core.step(clients);
    if (step.outcome != Rebalance::Outcome::goes_on) {
      return report_rebalance(call, nodes, clients, core.moved(), step.outcome);
    }
    for (const auto& [from, to, count] : step.moves) {
      const auto moved =
          move_clients(call, {nodes[from].id, count, nodes[to].at_first.public_address});
      if (!moved) return call.fail(moved.error().message);
      core.sent_away(moved->closed);
    }
    call.timer.sleep(next - std::min(next, call.timer.now_ms()));
  }
}

}  // namespace skald::tools
