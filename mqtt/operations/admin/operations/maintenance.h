// The operations (operation.h) that reload, restart, upgrade and remove nodes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/endpoint.h"
#include "mqtt/operations/admin/operations/backups.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

struct ReloadFiles {
  static constexpr OperationInfo kInfo{
      .name = "reload",
      .help = "reload the node's configuration, users and certificates",
      .details = "If a file is invalid, the reload fails and nothing changes.",
      .role = config::Role::operate};
};

struct SetLogLevel {
  static constexpr OperationInfo kInfo{
      .name = "log",
      .help = "set the log level of the node, until its next reload",
      .role = config::Role::operate,
      .handler = {Handler::parts, Handler::own, Handler::asked, Handler::nothing}};

  static constexpr std::string_view kLevels[] = {"error", "warning", "notice", "info", "debug"};

  std::string level;

  Parameters parameters() {
    return {{"level", one_of(&level, kLevels), "level", "error, warning, notice, info or debug",
             kRequired}};
  }
};

struct MayStop {
  static constexpr OperationInfo kInfo{
      .name = "may-stop",
      .help = "check that the cluster can spare a node right now",
      .details = "Fails if stopping the node would leave a range without a quorum.",
      .role = config::Role::read,
      .handler = {Handler::cluster}};

  NodeId node;

  Parameters parameters() { return {{"node", &node, "node", "the node", kRequired}}; }
};

struct DrainNode {
  static constexpr OperationInfo kInfo{
      .name = "drain",
      .help = "move a node's clients to other nodes, and refuse new ones",
      .details = "The drain lasts until you end it, even across restarts.",
      .role = config::Role::operate,
      .handler = {Handler::cluster}};

  NodeId node;
  bool on = true;
  std::uint64_t rate = 100;

  Parameters parameters() {
    return {{"node", &node, "node", "the node", kRequired},
            {"on", &on, {}, "false ends the drain"},
            {"rate", between(&rate, 0, 100'000), "--rate",
             "clients to disconnect per second, up to 100000; 0 keeps the connected ones"}};
  }
};

struct RemoveNode {
  static constexpr OperationInfo kInfo{
      .name = "remove",
      .help = "permanently remove a node, running or not, from the cluster",
      .details =
          "Its clients and replicas move to the other nodes. Keep it running until no range names "
          "it: `skald ctl` waits for that, the API does not.",
      .role = config::Role::operate,
      .handler = {Handler::cluster}};

  NodeId node;

  Parameters parameters() { return {{"node", &node, "node", "the node", kRequired}}; }
};

struct RaiseLevel {
  static constexpr OperationInfo kInfo{
      .name = "level",
      .help = "show the level of the data formats, or raise it after an upgrade",
      .details =
          "A raise is refused until every node answers and supports the level. Afterwards no "
          "node can go back to an older release.",
      .role = config::Role::operate};

  std::uint64_t to = 0;

  Parameters parameters() {
    return {{"to", any_number(&to), "[to]", "the new level; raising it cannot be undone"}};
  }
};

struct ScrubBegun {
  std::uint64_t since_ms = 0;  ///< a node is done when its `scrubbed_ms` in `status` reaches this
  SKALD_RECORD(since_ms)
};

struct Scrub {
  using Answer = ScrubBegun;
  static constexpr OperationInfo kInfo{
      .name = "scrub",
      .help = "verify the files of all nodes, and compare their copies",
      .details = "`skald ctl` waits for the end. The API does not; `status` has the results.",
      .role = config::Role::operate};

  static std::string view(const ScrubBegun&, const ClusterStatus&) {
    return "the scrub has begun; `status` shows how far it is\n";
  }
};

struct ConfirmSalvage {
  static constexpr OperationInfo kInfo{
      .name = "confirm",
      .help = "the users and rights are right after a salvage, or an empty start was meant",
      .role = config::Role::operate};
};

struct Moved {
  Scope scope;
  std::uint64_t closed = 0;   ///< number of connections closed
  std::uint64_t clients = 0;  ///< remaining clients
  bool is_ready = false;      ///< the node takes new clients
  std::string public_address;
  SKALD_RECORD(scope, closed, clients, is_ready, public_address)
};

/// A step of `skald ctl rebalance`: `node` asks its `count` longest-connected clients to use
/// another server. With a count of 0 it only reports how many clients it has.
struct MoveClients {
  using Answer = Moved;
  static constexpr OperationInfo kInfo{.name = "move_clients",
                                       .handler = {Handler::parts, Handler::loops, Handler::named}};

  NodeId node;
  std::uint64_t count = 0;
  std::string to{};  ///< the Server Reference sent to the clients; empty: none

  Parameters parameters() {
    return {{"node", &node}, {"count", any_number(&count)}, {"to", as_name(&to)}};
  }
  Status check() const {
    const bool fits = to.empty() || config::parse_endpoint(to, 1);
    return fits ? Status() : Status(Error{"`to` must be a host, or host:port"});
  }
  void merge(Moved& whole, Moved& part) const {
    whole.closed += part.closed;
    whole.clients += part.clients;
    whole.is_ready = part.is_ready;
    whole.public_address = part.public_address;
  }
};

/// A step of `skald ctl restart`: `node` exits. Refused unless its service manager would start it
/// again.
struct RestartNode {
  static constexpr OperationInfo kInfo{.name = "restart_node",
                                       .handler = {Handler::parts, Handler::own, Handler::named}};

  NodeId node;
  bool now = false;  ///< false only checks

  Parameters parameters() { return {{"node", &node}, {"now", &now}}; }
};

inline constexpr Task<ReloadFiles, SetLogLevel, MayStop, DrainNode, RemoveNode, RaiseLevel,
                      MoveClients, RestartNode, ListBackups, Scrub, ConfirmSalvage>
    kMaintenanceTask{"Maintenance"};

}  // namespace skald::admin
