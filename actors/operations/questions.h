// The questions and commands of operators, as plain structs. answers.h has the answers.
//
// Send one Question to the admin actor (admin_actor.h) and get one Answer: the struct that the
// question's descriptor names, or Refused. The descriptor (descriptor.h) also explains the question
// and its parameters. So this file mainly explains the internal questions, which operators do not
// type themselves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "actors/operations/account_questions.h"
#include "actors/operations/answers.h"
#include "actors/operations/record.h"
#include "config/base/cluster_id.h"
#include "config/base/ids.h"

namespace skald::admin {

// -- about clients and messages: client_questions.cc ----------------------------------------------

struct ListClients {
  std::string tenant;
  std::string prefix;
  std::string address;
  ClientName after;
  std::uint64_t limit = kRowsUsual;
  std::string user{};
  std::string state{};
  std::string sort{};
};
struct ShowClient {
  ClientName name;
  std::string after;
  std::uint64_t limit = kRowsUsual;
};
struct ShowQueue {
  ClientName name;
  std::uint64_t after = 0;
  std::uint64_t limit = kRowsUsual;
};
struct ShowRoute {
  std::string tenant;
  std::string topic;
  std::uint64_t limit = kRowsUsual;
};
struct ListRetained {
  std::string tenant;
  std::string filter;
  std::string after;
  std::uint64_t limit = kRowsUsual;
};
struct FollowTopic {
  std::string tenant;
  std::string filter;
};
struct ReadTrace {
  ClientName name;
  std::string filter;
  std::string after;
};
struct Disconnect {
  ClientName name;
};
struct EndSession {
  ClientName name;
};
struct SubscribeClient {
  ClientName name;
  std::string filter;
  std::uint64_t qos = 1;
};
struct UnsubscribeClient {
  ClientName name;
  std::string filter;
};
struct Publish {
  std::string tenant;
  std::string topic;
  std::string payload;
  std::uint64_t qos = 1;
  bool retain = false;
};

/// Turns the connection on which it arrives into an MQTT connection of the kind
/// auth::ClientKind::importer. Accepted only on the Unix socket.
struct OpenClient {
  std::string tenant{};
  std::string user{};                 ///< the owner of the new session; empty: anonymous
  std::string queue{};                ///< if set, publishes go into the queue of this client id
  std::uint64_t subscription_id = 0;  ///< subscription identifier for the queued messages; 0: none
};

// -- about declared queues and shared groups: queue_questions.cc ----------------------------------

struct ListQueues {
  std::string tenant;
  std::string prefix;
  std::string after_tenant;
  std::string after;
  std::uint64_t limit = kRowsUsual;
};
struct PeekQueue {
  std::string tenant{};
  std::string name{};
  std::uint64_t limit = 10;
};
struct DeclareQueue {
  std::string tenant;
  std::string name;
  std::string filter;
  bool ordered = false;
  std::uint64_t max_bytes = 1 << 30;
  std::uint64_t max_age_s = 0;
  std::string when_full;
  std::uint64_t max_deliveries = 0;
  std::string dead_letters;
};
struct PurgeQueue {
  std::string tenant;
  std::string name;
};
struct Requeue {
  std::string tenant;
  std::string name;
};
struct UndeclareQueue {
  std::string tenant;
  std::string name;
};

// -- about nodes, ranges and balancers: cluster_questions.cc --------------------------------------

struct ShowStatus {};
struct RemoveNode {
  NodeId node;
};
struct MayStop {
  NodeId node;
};
struct RaiseLevel {
  std::uint64_t to = 0;
};
struct DrainNode {
  NodeId node;
  bool on = true;
  std::uint64_t rate = 100;
};
struct TransferLeader {
  std::string store;
  RangeId range;
  std::uint64_t conf_ver = 0;
  std::uint64_t boundary_ver = 0;
  NodeId node;
};
struct SplitRange {
  std::string store;
  RangeId range;
  std::uint64_t conf_ver = 0;
  std::uint64_t boundary_ver = 0;
};
struct ListBalancers {};
struct SwitchBalancer {
  std::string balancer;
  bool on = false;
  bool here = false;
};
struct TuneBalancer {
  std::string balancer;
  std::string setting;
  std::string value;
};
struct RecoverRange {
  std::string store;
  RangeId range;
  NodeId node;
};
struct SkipEntry {
  std::string store;
  RangeId range;
  std::uint64_t entry = 0;
};

/// A step of `skald ctl rebalance`: `node` asks its `count` longest-connected clients to use
/// another server. With a count of 0 it only reports how many clients it has.
struct MoveClients {
  NodeId node;
  std::uint64_t count = 0;
  std::string to{};  ///< the Server Reference sent to the clients; empty: none
};

/// Asks all nodes for the last log entry of each of their replicas.
struct ListCopies {};

/// Reads one page of a range's backup from `node`, the range's leader. All requests with the same
/// `copy` id read the same snapshot. The snapshot includes everything that was acknowledged before
/// the first answer with RangeCopy::open set. It is released when a request sets `closes`, or after
/// a minute without reads.
struct CopyRange {
  NodeId node;
  std::string store;
  RangeId range;
  std::uint64_t copy = 0;       ///< an id that the requester chooses for each backup
  std::string from;             ///< RangeCopy::next of the page before
  std::uint64_t max_bytes = 0;  ///< size limit of the page; 0: only open the snapshot
  bool closes = false;
  bool marks = false;  ///< inbox ranges: ask only for RangeCopy::mark
};

// -- about the work and the settings of nodes: node_questions.cc ----------------------------------

struct ListActors {
  NodeId node;
};
struct ListSessions {
  NodeId node;
  std::string after;  ///< ActorInfo::state of the previous page's last row
  std::uint64_t limit = kRowsUsual;
};
struct ListStats {
  bool history = false;
};
struct ListListeners {};
struct ListBridges {};
struct ListSinks {};
struct TestSink {
  std::string action = "test";
  std::string name;
};
struct ListVersions {};
struct ListWaits {
  std::uint64_t limit = kRowsUsual;
};
struct ListLimits {
  std::string tenant;
};
struct SetLimit {
  std::string tenant;
  std::string name;
  std::string value;
};
struct CheckHealth {
  bool live = false;
};
struct ReloadFiles {};
struct SetLogLevel {
  std::string level;
};
struct SetFailPoints {
  std::string points;
};

/// Closes all connections of a user or tenant. The descriptor is in account_questions.cc.
struct Kick {
  std::string kind;
  std::string name;
};

/// Opens the port of `skald console` on this machine; see console_gateway.h.
struct OpenConsole {};

using Question = std::variant<
    ShowStatus, RemoveNode, DrainNode, TransferLeader, SplitRange, ListBalancers, SwitchBalancer,
    TuneBalancer, RecoverRange, SkipEntry, ListCopies, CopyRange, ListClients, ShowClient,
    ShowQueue, ShowRoute, ListRetained, FollowTopic, ReadTrace, Disconnect, EndSession, Publish,
    OpenClient, ListActors, ListStats, ListWaits, ListLimits, SetLimit, SetLogLevel, SetFailPoints,
    OpenConsole, ListListeners, ListSessions, MayStop, ListQueues, PeekQueue, DeclareQueue,
    PurgeQueue, Requeue, UndeclareQueue, ListUsers, AddUser, ChangeUser, DisableUser, EnableUser,
    DeleteUser, ImportUsers, ListRoles, SetRole, DeleteRole, ListTenants, AddTenant, DisableTenant,
    EnableTenant, DeleteTenant, ListTokens, AddToken, ChangeToken, DeleteToken, ListBans, Ban,
    Unban, Kick, ListBridges, ListVersions, SubscribeClient, UnsubscribeClient, ListSinks, TestSink,
    MoveClients, CheckHealth, ReloadFiles, RaiseLevel>;

}  // namespace skald::admin
