// The questions and commands of operators: what `skald ctl` and `skald console` can ask, and
// whatever else will speak to operators.
//
// Plain structs. Send one Question to the admin actor (admin_actor.h) and get one Answer
// (answers.h): the struct that the comment of the question names, or Refused. codec.h turns both
// into bytes and JSON, answer_views.h into tables.
//
// **Which node an answer speaks for.** Ask any node. Questions that are gathered ask all nodes of
// the cluster; their answers have a Scope, which names the nodes that did not answer. The others
// say what the asked node knows.
//
// **Pages.** An answer has at most `limit` rows (kRowsMax if that is 0 or more), in the order of
// their keys. `more` tells that there are others: ask again with `after` set to the last key.
//
// Tenants: an empty name stands for all tenants in lists, and for the default tenant elsewhere.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "config/base/ids.h"

namespace skald::admin {

inline constexpr std::uint64_t kRowsMax = 1000;

/// A client, or its session: client ids are unique within a tenant.
struct ClientName {
  std::string tenant;
  std::string id;

  auto operator<=>(const ClientName&) const = default;
};

// -- questions ------------------------------------------------------------------------------------

/// Asks for a Picture: the cluster as this node knows it.
struct Look {};

/// Asks for Clients: those that are connected, and persistent sessions whose clients are away.
/// Gathered. Everything that is set has to fit.
struct ListClients {
  std::string tenant;
  std::string prefix;   ///< of the client id
  std::string address;  ///< beginning of the client's address; excludes clients that are away
  ClientName after;
  std::uint64_t limit = 0;
};

/// Asks for a ClientDetail: one client and its subscriptions. Gathered.
struct ShowClient {
  ClientName name;
  std::string after;  ///< a filter
  std::uint64_t limit = 0;
};

/// Asks for a Queue: messages that wait for one client. Gathered.
struct ShowQueue {
  ClientName name;
  std::uint64_t after = 0;  ///< a QueuedMessage::seq
  std::uint64_t limit = 0;
};

/// Asks for a Route: who gets a message on this topic, and by which way. Gathered.
struct ShowRoute {
  std::string tenant;
  std::string topic;
  std::uint64_t limit = 0;
};

/// Asks for Retained: the retained messages that the filter matches, from this node's copy.
struct ListRetained {
  std::string tenant;
  std::string filter;
  std::string after;  ///< a topic
  std::uint64_t limit = 0;
};

/// Asks for Actors: those that run all the time, not one for each connection. Of `node`; 0: of the
/// node that is asked.
struct ListActors {
  NodeId node;
};

/// Asks for Balancers, with the last decision of each on each node. Gathered.
struct ListBalancers {};

/// Asks for Waits: clients, requests and actors that have waited for more than a second. Gathered.
struct ListWaits {
  std::uint64_t limit = 0;
};

/// Asks for messages on topics that the filter matches, one after the other while they are
/// published. Only the HTTP API can ask this.
struct FollowTopic {
  std::string tenant;
  std::string filter;
};

/// Asks for Figures: clients, messages and memory of each node. Gathered.
struct ListFigures {};

/// Asks for a Trace: what has happened to one client, or to messages on the topics of one filter,
/// since the answer before. The first question begins the trace, and it ends some seconds after the
/// last one. Gathered.
struct ReadTrace {
  ClientName name;     ///< without an id: any client
  std::string filter;  ///< empty: any topic
  std::string after;   ///< Trace::next of the answer before
};

// -- commands: answered by Done -------------------------------------------------------------------

/// Take the node out of the cluster for good: its ranges move to the others, and nobody talks to it
/// any more.
struct RemoveNode {
  NodeId node;
};

/// A balancer of all nodes goes on, or plans nothing any more.
struct SwitchBalancer {
  std::string balancer;  ///< "inbox.range_leader"
  bool on = false;
};

/// `node` is to lead the range.
struct TransferLeader {
  std::string store;
  RangeId range;
  std::uint64_t conf_ver = 0;  ///< as the asker knows the range
  std::uint64_t boundary_ver = 0;
  NodeId node;
};
/// A range of the inbox store is cut in the middle of its keys, and becomes two.
struct SplitRange {
  std::string store;
  RangeId range;
  std::uint64_t conf_ver = 0;  ///< as the asker knows the range
  std::uint64_t boundary_ver = 0;
};
/// The quorum of the range is lost for good: the copy of `node` goes on alone. What only the lost
/// copies had is lost.
struct RecoverRange {
  std::string store;
  RangeId range;
  NodeId node;
};
/// This node's copy stands still at `entry`, which cannot be applied: leave it out.
struct SkipEntry {
  std::string store;
  RangeId range;
  std::uint64_t entry = 0;
};

/// Close the client's connection, on whatever node it is (reason 0x98). A persistent session stays,
/// and the client may come back.
struct Disconnect {
  ClientName name;
};

/// Close the client's connection and end its session: its subscriptions and queue are gone.
struct EndSession {
  ClientName name;
};

/// Publish a message as the broker itself. Done when all receivers have it that a publisher would
/// wait for. With `retain` and an empty payload the retained message of the topic is cleared.
struct Publish {
  std::string tenant;
  std::string topic;
  std::string payload;
  std::uint64_t qos = 1;
  bool retain = false;
};

/// Until the next reload, or the end of the process; of the node that is asked.
struct SetLogLevel {
  std::string level;  ///< "error", "warning", "notice", "info" or "debug"
};

/// Opens the port of `skald console` on this machine; see console_gateway.h. Answered by
/// ConsoleOpen.
struct OpenConsole {};

/// Asks for a RangeCopy: a page of one range for a backup. All questions that name the same `copy`
/// read the state that the range had when the first one was answered with `open`; that has all that
/// was acknowledged before. Of `node`, which leads the range. The copy ends with `closes`, or when
/// it was not read for a minute.
struct CopyRange {
  NodeId node;
  std::string store;
  RangeId range;
  std::uint64_t copy = 0;       ///< a number that the asker makes up, one for each backup
  std::string from;             ///< RangeCopy::next of the page before
  std::uint64_t max_bytes = 0;  ///< 0: only open the copy
  bool closes = false;
};

/// Asks for Copies: how far the log of each copy of a range goes. Gathered.
struct ListCopies {};

/// From now on this connection is that of an MQTT client of the node itself, in this tenant. It
/// needs no login, may be in the place of any user (auth::own_identity) and fill queues
/// (auth::kQueueClients). Only the Unix socket takes it.
struct OpenClient {
  std::string tenant;
};

/// The node takes no new clients, lets other nodes lead its ranges, and asks its clients to leave.
/// It goes on draining after a restart, until somebody ends it (`on` = false) or no node of the
/// cluster runs any more.
struct DrainNode {
  NodeId node;
  bool on = true;
  std::uint64_t rate = 100;  ///< clients that are asked to leave, a second; 0: they may stay
};

/// Asks for Limits: all of one tenant. Without a tenant: of all tenants, those that the
/// configuration or an operator has set.
struct ListLimits {
  std::string tenant;
};

/// Change a limit of a tenant on all nodes, over their configurations, for as long as one of them
/// runs.
struct SetLimit {
  std::string tenant;
  std::string name;   ///< "TotalConnections", as in the configuration
  std::string value;  ///< a number, or "true" or "false"; empty: what the configuration says
};

/// Change a setting of a balancer on all nodes, likewise. The answer names all its settings.
struct TuneBalancer {
  std::string balancer;  ///< "inbox.range_split"
  std::string setting;   ///< "max_ranges", as in the configuration; empty: none changes
  std::string value;     ///< a number; empty: what the configuration says
};

/// Test builds only: from now on this node has these faults, and no others (actors/fail_points.h).
struct SetFailPoints {
  std::string points;  ///< "sync_ms 200 guard 8"
};

/// New ones go to the end: the position is on the wire.
using Question = std::variant<Look, RemoveNode, TransferLeader, RecoverRange, SkipEntry,
                              SwitchBalancer, ListClients, ShowClient, ShowQueue, ShowRoute,
                              ListRetained, ListActors, ListBalancers, ListWaits, Disconnect,
                              EndSession, Publish, SetLogLevel, OpenConsole, ListFigures,
                              FollowTopic, CopyRange, ListCopies, OpenClient, SplitRange, ReadTrace,
                              DrainNode, ListLimits, SetLimit, TuneBalancer, SetFailPoints>;

}  // namespace skald::admin
