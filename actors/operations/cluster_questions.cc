// The descriptors of the questions and commands about nodes, ranges and balancers.
#include <tuple>

#include "actors/operations/descriptor.h"
#include "actors/operations/units.h"
#include "actors/operations/views.h"
#include "config/endpoint.h"

namespace skald::admin {

namespace {

/// These handlers also work on a node that has lost its quorum and does not serve.
constexpr Handler kNamedStore{.way = Handler::store, .needs = Handler::open_stores};
constexpr Handler kStoreOfNode{Handler::parts, Handler::stores, Handler::named,
                               Handler::open_stores};

/// Returns the parameters that identify the command's range, followed by `others`.
template <class Command>
Parameters range_parameters(Command& q, const Parameters& others) {
  Parameters all = {{"store", &q.store, {}, "dist, inbox or retain", kRequired},
                    {"range", &q.range, "range", "the range", kRequired}};
  if constexpr (requires { q.conf_ver; }) {
    all.push_back(
        {"conf_ver", &q.conf_ver, {}, "the range's version, as shown by `status`", kRequired});
    all.push_back({"boundary_ver",
                   &q.boundary_ver,
                   {},
                   "the range's version, as shown by `status`",
                   kRequired});
  }
  all.insert(all.end(), others.begin(), others.end());
  return all;
}

Parameter balancer_parameter(std::string& name) {
  return {"balancer", &name, "name", "name of the balancer, such as inbox.range_split", kRequired};
}

std::string balancers_text(const Balancers& answer, const ClusterStatus& status) {
  if (answer.balancers.empty()) return "There are no balancers: this node is in no cluster.\n";
  Rows rows = {{"BALANCER", "NODE", "ON", "DECIDED (UTC)", "LAST DECISION", "OUTCOME"}};
  for (const BalancerInfo& one : answer.balancers) {
    rows.push_back({one.name, name_of(status, one.node), one.on ? "yes" : "no",
                    one.decided_ms == 0 ? "-" : time_text(one.decided_ms), or_dash(one.decision),
                    or_dash(one.outcome)});
  }
  return table(rows) + below(answer.scope, status, false);
}

}  // namespace

// clang-format off
const std::vector<Descriptor> kClusterQuestions = {
  DescriptorOf<ShowStatus, ClusterStatus>{
    .name = "status", .help = "whether the node serves its clients, and what it waits for",
    .details = "The answer has the nodes and ranges of the cluster, as this node knows them.",
    .role = config::Role::read, .handler = {.needs = Handler::nothing},
    .view = [](const ClusterStatus& status, const ClusterStatus&) { return status_text(status); }},

  DescriptorOf<RemoveNode>{
    .name = "remove", .help = "permanently remove a node, running or not, from the cluster",
    .role = config::Role::operate, .handler = {Handler::cluster},
    .parameters = [](RemoveNode& q) -> Parameters { return {
      {"node", &q.node, "node", "the node", kRequired}}; }},

  DescriptorOf<MayStop>{
    .name = "may-stop", .help = "check that the cluster can spare a node right now",
    .details = "Fails if stopping the node would leave a range without a quorum.",
    .role = config::Role::read, .handler = {Handler::cluster},
    .parameters = [](MayStop& q) -> Parameters { return {
      {"node", &q.node, "node", "the node", kRequired}}; }},

  DescriptorOf<RaiseLevel>{
    .name = "level", .help = "show the level of the data formats, or raise it after an upgrade",
    .details = "A raise is refused until every node answers and supports the level. Afterwards no "
               "node can go back to an older release.",
    .role = config::Role::operate,
    .parameters = [](RaiseLevel& q) -> Parameters { return {
      {"to", &q.to, "[to]", "the new level; raising it cannot be undone"}}; }},

  DescriptorOf<DrainNode>{
    .name = "drain", .help = "move a node's clients to other nodes, and refuse new ones",
    .details = "The drain lasts until you end it, even across restarts.",
    .role = config::Role::operate, .handler = {Handler::cluster},
    .parameters = [](DrainNode& q) -> Parameters { return {
      {"node", &q.node, "node", "the node", kRequired}, {"on", &q.on, {}, "false ends the drain"},
      {"rate", &q.rate, "--rate",
       "clients to disconnect per second, up to 100000; 0 keeps the connected ones",
       !kRequired, {}, {0, 100'000}}}; }},

  DescriptorOf<TransferLeader>{
    .name = "transfer", .help = "let another node lead a range",
    .role = config::Role::operate, .handler = kNamedStore,
    .parameters = [](TransferLeader& q) {
      return range_parameters(q, {{"node", &q.node, "node", "the new leader", kRequired}}); }},

  DescriptorOf<SplitRange>{
    .name = "split", .help = "split a range, so that two nodes can share its work",
    .details = "Only in the inbox store.", .role = config::Role::operate, .handler = kNamedStore,
    .parameters = [](SplitRange& q) { return range_parameters(q, {}); }},

  DescriptorOf<ListBalancers, Balancers>{
    .name = "balancers", .help = "the balancers of all nodes, and the last decision of each",
    .role = config::Role::read, .handler = {Handler::parts, Handler::own, Handler::all},
    .merge = [](Balancers& to, Balancers& from, const ListBalancers&) {
      const auto key = [](const BalancerInfo& one) { return std::tie(one.name, one.node); };
      join(to.balancers, from.balancers, key); },
    .view = balancers_text},

  DescriptorOf<SwitchBalancer>{
    .name = "balancer", .help = "switch a balancer on or off, on all nodes",
    .role = config::Role::operate, .handler = {Handler::cluster},
    .parameters = [](SwitchBalancer& q) -> Parameters { return {
      balancer_parameter(q.balancer),
      {"on", &q.on, "state", "whether the balancer runs", kRequired},
      {"here", &q.here, "--here", "only on this node, until it restarts; needs no majority"}}; }},

  DescriptorOf<TuneBalancer>{
    .name = "tune", .help = "show or change the settings of a balancer, on all nodes",
    .details = "Without a value, the setting returns to its configured value. The answer lists all "
               "settings of the balancer.",
    .role = config::Role::operate, .handler = {Handler::cluster},
    .parameters = [](TuneBalancer& q) -> Parameters { return {
      balancer_parameter(q.balancer),
      {"setting", &q.setting, "[setting]",
       "a setting such as max_ranges; omit it to change nothing"},
      {"value", &q.value, "[value]", "a number"}}; }},

  DescriptorOf<RecoverRange>{
    .name = "recover",
    .help = "continue from a surviving copy of each range that has lost its quorum",
    .details = "Recovers one range. Changes that only the lost voters had are lost.",
    .role = config::Role::operate, .handler = kStoreOfNode,
    .parameters = [](RecoverRange& q) -> Parameters { return {
      {"store", &q.store, {}, "dist, inbox or retain", kRequired},
      {"range", &q.range, {}, "the range", kRequired},
      {"node", &q.node, {}, "the node with the copy to keep; defaults to this node"}}; }},

  DescriptorOf<SkipEntry>{
    .name = "skip", .help = "skip a log entry that this node's copy of a range cannot apply",
    .details = "The change in that entry is lost.",
    .role = config::Role::operate, .handler = kNamedStore,
    .parameters = [](SkipEntry& q) { return range_parameters(q, {
      {"entry", &q.entry, {}, "its index: one more than the range's `applied`", kRequired}}); }},

  DescriptorOf<MoveClients, Moved>{
    .name = "move_clients", .handler = {Handler::parts, Handler::loops, Handler::named},
    .parameters = [](MoveClients& q) -> Parameters { return {
      {"node", &q.node}, {"count", &q.count}, {"to", &q.to}}; },
    .check = [](MoveClients& q) {
      const bool fits = q.to.empty() || config::parse_endpoint(q.to, 1);
      return fits ? Status() : Status(Error{"`to` must be a host, or host:port"}); },
    .merge = [](Moved& to, Moved& from, const MoveClients&) {
      to.closed += from.closed;
      to.clients += from.clients;
      to.is_ready = from.is_ready;
      to.public_address = from.public_address; }},

  DescriptorOf<ListCopies, Copies>{
    .name = "copies",
    .handler = {Handler::parts, Handler::stores, Handler::all, Handler::open_stores},
    .merge = [](Copies& to, Copies& from, const ListCopies&) {
      const auto key = [](const CopyInfo& one) { return std::tie(one.range, one.node); };
      join(to.copies, from.copies, key); }},

  DescriptorOf<CopyRange, RangeCopy>{
    .name = "copy_range", .handler = kStoreOfNode,
    .parameters = [](CopyRange& q) { return range_parameters(q, {
      {"node", &q.node}, {"copy", &q.copy}, {"from", &q.from}, {"max_bytes", &q.max_bytes},
      {"closes", &q.closes}, {"marks", &q.marks}}); }},
};
// clang-format on

}  // namespace skald::admin
