// The operations (operation.h) that look into a node's process.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

struct ActorInfo {
  NodeId node;                ///< the node that runs the actor
  std::string kind;           ///< its kind
  std::string thread;         ///< the name of its thread
  std::uint64_t waiting = 0;  ///< messages in its mailbox
  std::uint64_t handled = 0;  ///< messages handled since the actor started
  std::string state;          ///< a remark for operators, if any
  SKALD_RECORD(node, kind, thread, waiting, handled, state)
};

struct Actors {
  Scope scope;                    ///< the nodes that have answered
  std::vector<ActorInfo> actors;  ///< the actors
  bool more = false;              ///< there are more rows
  SKALD_RECORD(scope, actors, more)
};

inline std::string actors_text(const Actors& answer, const ClusterStatus& status) {
  Rows rows = {{"NODE", "THREAD", "ACTOR", "WAITING", "HANDLED", "STATE"}};
  for (const ActorInfo& one : answer.actors) {
    rows.push_back({name_of(status, one.node), one.thread, one.kind, std::to_string(one.waiting),
                    std::to_string(one.handled), or_dash(one.state)});
  }
  return table(rows) + below(answer.scope, status, answer.more);
}

struct ListActors {
  using Answer = Actors;
  static constexpr OperationInfo kInfo{
      .name = "actors",
      .help = "the actors of a node: their threads, mailboxes and work",
      .role = config::Role::read,
      .handler = {Handler::parts, Handler::own, Handler::named}};

  NodeId node;

  Parameters parameters() {
    return {{"node", &node, "[node]", "the node to inspect; defaults to this node"}};
  }
  void merge(Actors& whole, Actors& part) const {
    const auto key = [](const ActorInfo& a) { return std::tie(a.node, a.thread, a.kind); };
    join(whole.actors, part.actors, key);
  }
  static constexpr auto view = actors_text;
};

struct ListSessions {
  using Answer = Actors;
  static constexpr OperationInfo kInfo{.name = "sessions",
                                       .help = "the actors of the sessions on a node, one by one",
                                       .role = config::Role::read,
                                       .handler = {Handler::parts, Handler::loops, Handler::named}};

  NodeId node;
  std::string after;  ///< ActorInfo::state of the previous page's last row
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {{"node", &node, "[node]", "the node to inspect; defaults to this node"},
            {"after", as_cursor(&after), "--after", "state of the previous page's last actor"},
            limit_parameter(limit)};
  }
  void merge(Actors& whole, Actors& part) const {
    whole.more |= join(whole.actors, part.actors, &ActorInfo::state, rows_of(limit));
  }
  static constexpr auto view = actors_text;
};

/// This command must not be reachable from the network. Leaving out `role` keeps it out of the
/// HTTP API.
struct SetFailPoints {
  static constexpr OperationInfo kInfo{
      .name = "fail",
      .help = "test builds only: replace the faults injected into the node",
      .handler = {Handler::parts, Handler::own, Handler::asked, Handler::nothing}};

  std::string points;

  Parameters parameters() {
    return {{"points", as_name(&points), "[points]",
             "faults such as sync_ms 200; omit them to clear all"}};
  }
};

/// The port and the certificate that `skald console` needs to connect.
struct ConsoleOpen {
  std::uint64_t port = 0;   ///< on 127.0.0.1
  std::string certificate;  ///< path of a file that only the node's user can read
  SKALD_RECORD(port, certificate)
};

/// Opens the port of `skald console` on this machine; see console_gateway.h.
struct OpenConsole {
  using Answer = ConsoleOpen;
  static constexpr OperationInfo kInfo{.name = "open_console",
                                       .handler = {.needs = Handler::nothing}};
};

inline constexpr Task<ListActors, ListSessions, SetFailPoints, OpenConsole> kDebuggingTask{
    "Debugging"};

}  // namespace skald::admin
