#include "actors/api/operations.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace skald::api {

namespace {

using config::Role;

constexpr std::uint64_t kRows = 100;  // when the request does not say

std::vector<Operation> questions() {
  const admin::ClientName nobody;
  return {
      {"status", Role::read, admin::Look{}, admin::Picture{},
       "The cluster as this node knows it: nodes, ranges, and what keeps the node from serving"},
      {"figures", Role::read, admin::ListFigures{}, admin::Figures{},
       "Clients, messages and memory of each node"},
      {"clients", Role::read, admin::ListClients{{}, {}, {}, nobody, kRows}, admin::Clients{},
       "Clients that are connected, and persistent sessions whose clients are away"},
      {"client", Role::read, admin::ShowClient{nobody, {}, kRows}, admin::ClientDetail{},
       "One client, its session and its subscriptions", "id"},
      {"queue", Role::read, admin::ShowQueue{nobody, 0, kRows}, admin::Queue{},
       "The messages that wait for a client. For the role read, each `payload` is empty", "id"},
      {"route", Role::read, admin::ShowRoute{{}, {}, kRows}, admin::Route{},
       "Who gets a message on a topic, and by which way", "topic"},
      {"retained", Role::read, admin::ListRetained{{}, {}, {}, kRows}, admin::Retained{},
       "Retained messages. For the role read, each `payload` is empty"},
      {"messages", Role::watch, admin::FollowTopic{}, admin::Retained{},
       "Messages on topics that a filter matches, while they are published: server-sent events, "
       "each with a message as in `retained`. An event `left_out` has the number of messages that "
       "were too many. No `$share/` filters, and only tenants that the node knows",
       "filter"},
      {"trace", Role::read, admin::ReadTrace{}, admin::Trace{},
       "What has happened to a client (`id`), or to messages on topics that a filter matches, "
       "since the answer before: packets, and decisions with their reasons. Ask again every "
       "second or so, with `after` set to `next`. The trace ends 10 s after the last question"},
      {"actors", Role::read, admin::ListActors{}, admin::Actors{},
       "The actors of a node: their threads, mailboxes and work"},
      {"balancers", Role::read, admin::ListBalancers{}, admin::Balancers{},
       "The balancers of all nodes, and the last decision of each"},
      {"waits", Role::read, admin::ListWaits{kRows}, admin::Waits{},
       "Clients, requests and actors that have waited for more than a second"},
      {"limits", Role::read, admin::ListLimits{}, admin::Limits{},
       "The limits of a tenant, and what the cluster uses of them. Without a tenant: of all "
       "tenants, those that the configuration or an operator has set"},
  };
}

std::vector<Operation> commands() {
  return {
      {"disconnect", Role::operate, admin::Disconnect{}, admin::Done{},
       "Close the connection of a client. Its session stays, and it may come back", "id"},
      {"end", Role::operate, admin::EndSession{}, admin::Done{},
       "Close the connection of a client and end its session, with subscriptions and queue", "id"},
      {"publish", Role::operate, admin::Publish{}, admin::Done{},
       "Publish a message. Answered when a publisher would have its ack. With `retain` and an "
       "empty payload, the retained message of the topic is removed",
       "topic"},
      {"log", Role::operate, admin::SetLogLevel{}, admin::Done{},
       "Set the log level of the node that is asked, until its next reload", "level"},
      {"transfer", Role::operate, admin::TransferLeader{}, admin::Done{},
       "Let another node lead a range. The parameters are those of the range in `status`",
       "store range conf_ver boundary_ver node"},
      {"split", Role::operate, admin::SplitRange{}, admin::Done{},
       "Split a range of the inbox store in two. The parameters are those of the range in `status`",
       "store range conf_ver boundary_ver"},
      {"balancer", Role::operate, admin::SwitchBalancer{}, admin::Done{},
       "Switch a balancer on or off, on all nodes", "balancer on"},
      {"tune", Role::operate, admin::TuneBalancer{}, admin::Done{},
       "Change a setting of a balancer on all nodes, for as long as one of them runs. Without a "
       "value, what the configuration says holds again. The answer names all its settings",
       "balancer"},
      {"limit", Role::operate, admin::SetLimit{}, admin::Done{},
       "Change a limit of a tenant on all nodes, for as long as one of them runs. Without a value, "
       "what the configuration says holds again",
       "name"},
      {"drain", Role::operate, admin::DrainNode{}, admin::Done{},
       "Let a node take no new clients, and ask those that it has to leave for other nodes. `on` "
       "false ends this",
       "node"},
      {"remove", Role::operate, admin::RemoveNode{}, admin::Done{},
       "Take a node out of the cluster for good", "node"},
      {"recover", Role::operate, admin::RecoverRange{}, admin::Done{},
       "Go on with this node's copy of a range whose other voters are lost for good. What only "
       "they had is lost",
       "store range"},
      {"skip", Role::operate, admin::SkipEntry{}, admin::Done{},
       "Leave out an entry that this node's copy of a range cannot apply. Its change is lost",
       "store range entry"},
  };
}

constexpr std::pair<std::string_view, std::string_view> kAbout[] = {
    {"tenant", "name of a tenant; without it, all in lists of clients, otherwise \"default\""},
    {"id", "client id"},
    {"prefix", "beginning of the client id"},
    {"address", "beginning of the client's address"},
    {"after", "last filter, topic or number of the page before; of a trace, its `next`"},
    {"after_tenant", "tenant of the last client of the page before"},
    {"after_id", "id of the last client of the page before"},
    {"limit", "rows to return, up to 1000"},
    {"topic", "topic name, without wildcards"},
    {"filter", "topic filter; all if absent"},
    {"node", "id of a node"},
    {"payload", "text; for other bytes, send them as the body, as application/octet-stream"},
    {"qos", "0, 1 or 2"},
    {"retain", "keep the message for those who subscribe later"},
    {"name", "of a limit, as in the configuration: TotalConnections, say"},
    {"value", "a number, or \"true\" or \"false\""},
    {"level", "error, warning, notice, info or debug"},
    {"balancer", "its name, such as inbox.range_leader"},
    {"setting", "of the balancer, as in the configuration: max_ranges, say; none if absent"},
    {"on", "whether the balancer works, or the node is drained"},
    {"rate", "clients that are asked to leave, a second, up to 100000; 0: they may stay"},
    {"store", "dist, inbox or retain"},
    {"range", "id of the range"},
    {"conf_ver", "the range's conf_ver"},
    {"boundary_ver", "the range's boundary_ver"},
    {"entry", "index of the entry: one more than the range's `applied`"},
};

}  // namespace

std::span<const Operation> operations() {
  static const std::vector<Operation> kAll = [] {
    std::vector<Operation> all = questions();
    std::ranges::move(commands(), std::back_inserter(all));
    return all;
  }();
  return kAll;
}

const Operation* find_operation(std::string_view id) {
  const auto found = std::ranges::find(operations(), id, &Operation::id);
  return found == operations().end() ? nullptr : &*found;
}

bool is_required(const Operation& operation, std::string_view parameter) {
  std::string_view rest = operation.required;
  while (!rest.empty()) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    if (word == parameter) return true;
    rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  }
  return false;
}

std::string_view about_parameter(std::string_view name) {
  const auto* const found =
      std::ranges::find(kAbout, name, &std::pair<std::string_view, std::string_view>::first);
  return found == std::end(kAbout) ? std::string_view() : found->second;
}

}  // namespace skald::api
