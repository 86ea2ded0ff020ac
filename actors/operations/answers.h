// The answers to operators' questions and commands (questions.h), as plain structs.
//
// **Scope.** An operator can ask any node. Some answers are collected from several nodes; these
// have a Scope, which lists the nodes that did not reply. All other answers show only what the
// asked node knows.
//
// **Pages.** An answer has at most `limit` rows (kRowsMax if `limit` is 0 or above kRowsMax),
// sorted by key. If `more` is set, ask again with `after` set to the last key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "actors/operations/account_questions.h"
#include "actors/operations/record.h"
#include "config/base/cluster_id.h"
#include "config/base/ids.h"

namespace skald::admin {

inline constexpr std::uint64_t kRowsUsual = 100;
inline constexpr std::uint64_t kRowsMax = 1000;
/// Answers truncate payloads to this many bytes.
inline constexpr std::size_t kPayloadShown = 256;

/// The maximum number of rows in one answer.
constexpr std::uint64_t rows_of(std::uint64_t limit) {
  return limit == 0 || limit > kRowsMax ? kRowsMax : limit;
}

/// Identifies a client or its session. It includes the tenant, because client ids are unique only
/// within a tenant.
struct ClientName {
  std::string tenant;
  std::string id;
  SKALD_RECORD(tenant, id)

  auto operator<=>(const ClientName&) const = default;
};

/// Tells which node was asked, and which nodes are missing from the answer.
struct Scope {
  NodeId asked;                ///< the node that was asked
  std::vector<NodeId> silent;  ///< nodes whose part of the answer is missing or incomplete
  SKALD_RECORD(asked, silent)
};

struct NodeInfo {
  NodeId id;
  std::string name;     ///< empty if the asked node has not heard from this node since starting
  std::string address;  ///< the address that other nodes dial; empty if unknown
  bool connected = false;
  std::uint64_t silent_ms = 0;  ///< if not connected: time since it was last heard
  EpochNumber epoch;            ///< when the node began to serve, in ms since 1970; 0: not serving
  bool leaves = false;          ///< an operator is removing the node
  bool drains = false;          ///< an operator is draining the node (DrainNode)
  std::string zone{};
  bool reload_failed = false;  ///< its last reload has failed
  bool other_files = false;    ///< its configuration or user files differ from the asked node's
  SKALD_RECORD(id, name, address, connected, silent_ms, epoch, leaves, drains, zone, reload_failed,
               other_files)
};

/// A range, and this node's copy of it.
struct RangeInfo {
  std::string store;  ///< "dist", "inbox" or "retain"
  RangeId id;
  std::uint64_t conf_ver = 0;
  std::uint64_t boundary_ver = 0;
  NodeId leader;  ///< the range's leader; 0 if this node knows of none
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  bool changing = false;  ///< a membership change is in progress
  /// True if this node has a copy of the range. If false, `applied`, `last`, `bytes` and `halted`
  /// are unset.
  bool here = false;
  std::uint64_t applied = 0;
  std::uint64_t last = 0;   ///< index of the log's last entry
  std::uint64_t bytes = 0;  ///< approximate size on disk
  std::string halted;       ///< why this copy has halted; empty if it has not
  std::string start;        ///< prefix of the range's first key, in hexadecimal; empty: unbounded
  std::uint64_t level = 1;
  SKALD_RECORD(store, id, conf_ver, boundary_ver, leader, voters, learners, changing, here, applied,
               last, bytes, halted, start, level)
};

/// A numeric balancer setting that operators can change with `skald ctl tune`.
struct SettingInfo {
  std::string balancer;  ///< the balancer's name, such as "inbox.range_split"
  std::string name;
  std::uint64_t value = 0;
  std::uint64_t configured = 0;  ///< the value configured on the asked node
  bool changed = false;          ///< an operator has changed the value
  SKALD_RECORD(balancer, name, value, configured, changed)
};

struct ClusterStatus {
  NodeId self;
  std::string version;
  std::uint64_t uptime_s = 0;
  ClusterId cluster;               ///< the cluster's id; 0: no cluster, or not decided yet
  std::vector<std::string> waits;  ///< why this node does not serve clients; empty if it serves
  std::vector<NodeInfo> nodes;     ///< all known nodes, including this one
  std::vector<RangeInfo> ranges;
  /// The balancers that are switched off on this node, such as "inbox.range_leader".
  std::vector<std::string> balancers_off;
  /// The current problems of this node's bridges, such as "cloud: down: ...".
  std::vector<std::string> bridge_troubles;
  std::uint64_t may_fail = 0;  ///< how many more nodes may fail before a range loses its quorum
  std::string reload_error{};  ///< why the last reload of this node has failed
  std::uint64_t level = 1;     ///< the cluster's data format version (docs/guides/upgrades.md)
  std::uint64_t supported_level = 1;  ///< the highest level that this release supports
  std::vector<SettingInfo> balancer_settings{};
  SKALD_RECORD(self, version, uptime_s, cluster, waits, nodes, ranges, balancers_off,
               bridge_troubles, may_fail, reload_error, level, supported_level, balancer_settings)
};

/// A client and its session.
struct ClientInfo {
  ClientName name;
  std::string user;        ///< empty: anonymous
  bool connected = false;  ///< if false, the fields from `node` to `state` are empty
  NodeId node;             ///< the node that has the connection
  std::string address;     ///< "192.0.2.7:41234"
  std::string version;     ///< MQTT version: "3.1", "3.1.1" or "5"
  std::uint64_t keep_alive_s = 0;
  std::uint64_t silent_ms = 0;     ///< time since the client's last packet
  std::uint64_t unsent_bytes = 0;  ///< output that the socket has not taken yet
  std::uint64_t in_flight = 0;     ///< QoS 1 and 2 messages not yet acknowledged by the client
  std::string state;               ///< an optional remark, such as "takes messages too slowly"
  bool persistent = false;         ///< the session outlives the connection
  std::uint64_t expires_s = 0;     ///< session expiry interval; 4294967295: never
  std::uint64_t subscriptions = 0;
  std::uint64_t queued = 0;  ///< messages queued for the client
  std::uint64_t queued_bytes = 0;
  /// When the client connected or, if it is offline, disconnected, in ms since 1970. 0 if unknown.
  std::uint64_t since_ms = 0;
  std::string last_reason;     ///< why the last connection of a persistent session ended
  std::uint64_t listener = 0;  ///< the local port of the client's connection; 0: none
  SKALD_RECORD(name, user, connected, node, address, version, keep_alive_s, silent_ms, unsent_bytes,
               in_flight, state, persistent, expires_s, subscriptions, queued, queued_bytes,
               since_ms, last_reason, listener)
};
struct Clients {
  Scope scope;
  std::vector<ClientInfo> clients;
  bool more = false;
  SKALD_RECORD(scope, clients, more)
};

struct SubscriptionInfo {
  std::string filter;  ///< the topic filter, including any prefix such as $share/GROUP/
  std::uint64_t qos = 0;
  std::uint64_t id = 0;  ///< subscription identifier; 0: none
  bool no_local = false;
  bool retain_as_published = false;
  SKALD_RECORD(filter, qos, id, no_local, retain_as_published)
};
struct ClientDetail {
  Scope scope;
  std::vector<ClientInfo> client;  ///< one element, or empty if there is no such client
  std::vector<SubscriptionInfo> subscriptions;
  bool more = false;  ///< there are more subscriptions
  SKALD_RECORD(scope, client, subscriptions, more)
};

struct QueuedMessage {
  std::uint64_t seq = 0;
  std::string topic;
  std::uint64_t qos = 0;
  std::uint64_t bytes = 0;        ///< payload size
  std::string payload;            ///< may be truncated
  std::uint64_t received_ms = 0;  ///< since 1970
  std::uint64_t expires_ms = 0;   ///< since 1970; 0: never
  std::string dead_letter_reason{};
  SKALD_RECORD(seq, topic, qos, bytes, payload, received_ms, expires_ms, dead_letter_reason)
};
struct Queue {
  Scope scope;
  bool found = false;  ///< there is such a session
  std::vector<QueuedMessage> messages;
  bool more = false;
  SKALD_RECORD(scope, found, messages, more)
};

/// Messages that a queue has dropped, by reason (docs/guides/queues.md).
struct QueueDrops {
  std::uint64_t full = 0;
  std::uint64_t oldest = 0;
  std::uint64_t expired = 0;
  std::uint64_t unreadable = 0;
  std::uint64_t in_doubt = 0;
  std::uint64_t max_deliveries = 0;
  std::uint64_t purged = 0;
  std::uint64_t ended = 0;
  SKALD_RECORD(full, oldest, expired, unreadable, in_doubt, max_deliveries, purged, ended)
};
/// Message counts since the queue was created.
struct QueueCounts {
  std::uint64_t appended = 0;
  std::uint64_t settled = 0;   ///< messages that consumers have finished with
  std::uint64_t returned = 0;  ///< sent to a consumer, then returned to the queue
  std::uint64_t refused = 0;   ///< rejected for lack of room; publishers were told
  std::uint64_t repeated = 0;  ///< resent by their publishers and deduplicated
  std::uint64_t dead_letters = 0;
  SKALD_RECORD(appended, settled, returned, refused, repeated, dead_letters)
};
/// A declared queue, or the queue of a shared group.
struct QueueInfo {
  std::string tenant;
  std::string name;  ///< for a group: `$share/GROUP/FILTER` or `$oshare/GROUP/FILTER`
  std::string filter;
  NodeId node;  ///< the leader of the queue's range
  bool declared = false;
  bool ordered = false;
  /// The queue's size limit. It is 0 for a shared group that has had no message yet.
  std::uint64_t max_bytes = 0;
  std::uint64_t max_age_s = 0;
  std::string when_full;
  std::uint64_t max_deliveries = 0;
  std::string dead_letters;
  std::uint64_t waiting = 0;       ///< messages that no consumer holds
  std::uint64_t claimed = 0;       ///< messages that consumers hold
  std::uint64_t bytes = 0;         ///< total size of waiting and claimed messages
  std::uint64_t oldest_age_s = 0;  ///< age of the oldest waiting or claimed message
  std::uint64_t consumers = 0;     ///< consumers that currently take messages
  QueueCounts counts;
  QueueDrops dropped;
  SKALD_RECORD(tenant, name, filter, node, declared, ordered, max_bytes, max_age_s, when_full,
               max_deliveries, dead_letters, waiting, claimed, bytes, oldest_age_s, consumers,
               counts, dropped)
};
struct Queues {
  Scope scope;
  std::vector<QueueInfo> queues;
  bool more = false;
  SKALD_RECORD(scope, queues, more)
};

struct ConsumerInfo {
  std::string client;  ///< client id; empty for the internal consumer that moves dead letters
  std::string state;   ///< a description such as "connected" or "away"
  NodeId node{};       ///< the node that has the connection
  std::uint64_t qos = 0;
  std::uint64_t claims = 0;  ///< number of messages that the consumer holds
  std::uint64_t credit = 0;  ///< maximum number of messages that the consumer may hold
  SKALD_RECORD(client, state, node, qos, claims, credit)
};
struct QueueDetail {
  Scope scope;
  std::vector<QueueInfo> queue;         ///< one element, or empty if there is no such queue
  std::vector<ConsumerInfo> consumers;  ///< at most kRowsMax, those with the most claims first
  std::vector<QueuedMessage> messages;  ///< waiting messages, in delivery order
  bool more = false;                    ///< there are more messages
  SKALD_RECORD(scope, queue, consumers, messages, more)
};

struct ReceiverInfo {
  std::string client;  ///< client id; empty if the receiver is the group's queue
  std::string filter;  ///< the matching filter
  std::string group;   ///< the shared group, if any; one member gets the message
  /// How the message would reach the receiver, such as "connected" or "through its queue", or why
  /// it would not.
  std::string way;
  /// The node that the client is connected to. 0 if the client is offline, or if the route does not
  /// tell its node.
  NodeId node;
  std::uint64_t qos = 0;
  bool no_local = false;  ///< the No Local option
  SKALD_RECORD(client, filter, group, way, node, qos, no_local)
};
struct Route {
  Scope scope;
  std::vector<ReceiverInfo> receivers;  ///< sorted by group, client and filter
  bool more = false;
  SKALD_RECORD(scope, receivers, more)
};

struct RetainedMessage {
  std::string tenant;
  std::string topic;
  std::uint64_t qos = 0;
  std::uint64_t bytes = 0;        ///< payload size
  std::string payload;            ///< may be truncated
  std::uint64_t received_ms = 0;  ///< since 1970
  std::uint64_t expires_ms = 0;   ///< since 1970; 0: never
  SKALD_RECORD(tenant, topic, qos, bytes, payload, received_ms, expires_ms)
};
struct Retained {
  NodeId asked;
  std::vector<RetainedMessage> messages;
  bool more = false;
  SKALD_RECORD(asked, messages, more)
};

struct ActorInfo {
  NodeId node;
  std::string kind;
  std::string thread;
  std::uint64_t waiting = 0;  ///< messages in its mailbox
  std::uint64_t handled = 0;  ///< messages handled since the actor started
  std::string state;          ///< a remark for operators, if any
  SKALD_RECORD(node, kind, thread, waiting, handled, state)
};
struct Actors {
  Scope scope;
  std::vector<ActorInfo> actors;
  bool more = false;
  SKALD_RECORD(scope, actors, more)
};

struct BalancerInfo {
  std::string name;  ///< the balancer's name, such as "inbox.range_leader"
  NodeId node;       ///< the node that made the decision
  bool on = true;
  std::uint64_t decided_ms = 0;  ///< time of the last decision, in ms since 1970; 0: none yet
  std::string decision;          ///< the last decision, worded for operators
  std::string outcome;           ///< the result of that decision, worded for operators
  SKALD_RECORD(name, node, on, decided_ms, decision, outcome)
};
struct Balancers {
  Scope scope;
  std::vector<BalancerInfo> balancers;
  SKALD_RECORD(scope, balancers)
};

struct WaitInfo {
  NodeId node;
  std::string what;  ///< "client", "request" or "actor"
  std::string name;
  std::uint64_t waits_ms = 0;
  std::string reason;
  SKALD_RECORD(node, what, name, waits_ms, reason)
};
struct Waits {
  Scope scope;
  std::vector<WaitInfo> waits;  ///< the longest first
  bool more = false;
  SKALD_RECORD(scope, waits, more)
};

/// The stats of one node. Counters start at 0 when the process starts. Clients, sessions and queued
/// messages are each counted by one node only, so they can be summed over the cluster. Retained
/// messages cannot, because every node counts all of them.
struct NodeStats {
  NodeId node;
  std::uint64_t measured_ms = 0;  ///< since 1970
  std::uint64_t uptime_s = 0;
  std::uint64_t clients = 0;
  std::uint64_t sessions = 0;  ///< persistent sessions, connected or not
  std::uint64_t queued = 0;    ///< messages queued for persistent sessions
  std::uint64_t retained = 0;
  std::uint64_t received = 0;        ///< messages from clients
  std::uint64_t sent = 0;            ///< messages to clients
  std::uint64_t dropped = 0;         ///< messages dropped instead of delivered
  std::uint64_t received_bytes = 0;  ///< from clients
  std::uint64_t sent_bytes = 0;      ///< to clients
  std::uint64_t cpu_ms = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t failed_logins = 0;
  SKALD_RECORD(node, measured_ms, uptime_s, clients, sessions, queued, retained, received, sent,
               dropped, received_bytes, sent_bytes, cpu_ms, memory_bytes, failed_logins)
};
struct Stats {
  Scope scope;
  std::vector<NodeStats> nodes;
  SKALD_RECORD(scope, nodes)
};

/// A socket on which a node listens for clients or operators.
struct ListenerInfo {
  NodeId node;
  std::string address;   ///< "127.0.0.1:1883", or the path of a unix socket
  std::string protocol;  ///< "mqtt", "websocket" (MQTT over WebSocket), or "http" for operators
  bool tls = false;
  std::uint64_t certificate_ends_ms = 0;  ///< expiry, since 1970; 0: no certificate
  bool proxy = false;                     ///< client addresses are reported by a proxy
  SKALD_RECORD(node, address, protocol, tls, certificate_ends_ms, proxy)
};
struct Listeners {
  Scope scope;
  std::vector<ListenerInfo> listeners;
  SKALD_RECORD(scope, listeners)
};

/// The state of a bridge on one node. The counters start at 0 when the bridge starts there.
struct BridgeInfo {
  std::string name;
  NodeId node;
  bool up = false;
  std::uint64_t connects = 0;
  std::uint64_t sent = 0;  ///< messages to the other broker
  std::uint64_t received = 0;
  std::uint64_t dropped = 0;  ///< messages dropped, summed over both directions
  std::vector<std::string> troubles;
  SKALD_RECORD(name, node, up, connects, sent, received, dropped, troubles)
};
struct Bridges {
  Scope scope;
  std::vector<BridgeInfo> bridges;
  SKALD_RECORD(scope, bridges)
};

/// The state of a sink. The counters start at 0 when the sink starts on its node.
struct SinkInfo {
  std::string name{};
  std::string tenant{};
  std::string type{};
  NodeId node{};  ///< the node that runs the sink; 0: none
  /// "running", "failing", "starting", "standby", or "removed" (only the sink's queue is left).
  std::string state{};
  std::string last_error{};
  std::uint64_t last_error_ms = 0;  ///< since 1970
  std::uint64_t delivered = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t failures = 0;
  std::uint64_t lag_messages = 0;  ///< messages in the sink's queue
  std::uint64_t lag_s = 0;         ///< age of the oldest queued message
  SKALD_RECORD(name, tenant, type, node, state, last_error, last_error_ms, delivered, dead_letters,
               failures, lag_messages, lag_s)
};
struct Sinks {
  Scope scope;
  std::vector<SinkInfo> sinks;
  SKALD_RECORD(scope, sinks)
};

struct VersionInfo {
  NodeId node;
  std::string version;  ///< Skald's version
  SKALD_RECORD(node, version)
};
struct Versions {
  Scope scope;
  std::vector<VersionInfo> nodes;
  SKALD_RECORD(scope, nodes)
};

struct Kicked {
  Scope scope;
  std::uint64_t closed = 0;  ///< number of connections closed
  SKALD_RECORD(scope, closed)
};

struct Moved {
  Scope scope;
  std::uint64_t closed = 0;   ///< number of connections closed
  std::uint64_t clients = 0;  ///< remaining clients
  bool is_ready = false;      ///< the node takes new clients
  std::string public_address;
  SKALD_RECORD(scope, closed, clients, is_ready, public_address)
};

/// The port and the certificate that `skald console` needs to connect.
struct ConsoleOpen {
  std::uint64_t port = 0;   ///< on 127.0.0.1
  std::string certificate;  ///< path of a file that only the node's user can read
  SKALD_RECORD(port, certificate)
};

/// One page of a range's backup. The fields match range::BackupRange and range::BackupRecords.
struct RangeCopy {
  bool open = false;  ///< false: the copy is not ready yet, so ask again
  std::uint64_t stamp_us = 0;
  std::uint64_t level = 0;
  std::string start;
  bool bounded = false;
  std::string end;  ///< valid only if `bounded`
  std::string records;
  std::string next;  ///< pass as CopyRange::from to get the next page; empty on the last page
  /// A counter that changes whenever a message may have moved from this range to another. A backup
  /// that sees it change starts over, because it could miss that message
  /// (mqtt/stores/backup_pause.h).
  std::uint64_t mark = 0;
  SKALD_RECORD(open, stamp_us, level, start, bounded, end, records, next, mark)
};

/// A node's copy of a range.
struct CopyInfo {
  NodeId node;
  std::string store;
  RangeId range;
  bool led = false;            ///< the copy is the leader or follows one
  std::uint64_t conf_ver = 0;  ///< version of the newest membership that the copy has applied
  std::uint64_t term = 0;      ///< term of the last log entry
  std::uint64_t last = 0;      ///< index of the last log entry
  SKALD_RECORD(node, store, range, led, conf_ver, term, last)
};
struct Copies {
  Scope scope;
  std::vector<CopyInfo> copies;
  SKALD_RECORD(scope, copies)
};

/// One line of a trace: a packet that was sent or received, or what the broker did with a message.
struct TraceLine {
  std::uint64_t at_ms = 0;  ///< since 1970, by the clock of `node`
  NodeId node;
  std::string client;  ///< client id; empty: not about a single client
  std::string event;   ///< "received", "sent", "not read", "refused", "passed on", "queued",
                       ///< "dropped" or "closed"
  std::string packet;  ///< packet type, such as "PUBLISH"; empty: not about a packet
  std::uint64_t packet_id = 0;
  std::string topic;  ///< a topic, or the filter of a subscription
  std::uint64_t qos = 0;
  std::uint64_t bytes = 0;  ///< payload size
  std::string reason;       ///< an explanation, if any
  SKALD_RECORD(at_ms, node, client, event, packet, packet_id, topic, qos, bytes, reason)
};
struct Trace {
  Scope scope;
  std::vector<TraceLine> lines;  ///< sorted by time
  std::uint64_t left_out = 0;    ///< lower bound on the number of lines that were dropped
  std::string next;              ///< pass as `after` to get the following lines
  bool more = false;             ///< more lines are already available
  bool busy = false;  ///< Some lines are missing, because a loop was running too many other traces.
  SKALD_RECORD(scope, lines, left_out, next, more, busy)
};

/// One limit of a tenant. An on/off setting has the values 0 and 1.
struct LimitInfo {
  std::string tenant;
  std::string name;
  std::uint64_t value = 0;
  std::uint64_t configured = 0;  ///< the value configured on the asked node
  bool changed = false;          ///< an operator has overridden the configured value
  /// True if `used` is valid. Usage is tracked only for limits on a tenant's totals. Most of these
  /// totals are not tracked until their limit is set.
  bool counted = false;
  /// The usage in the whole cluster. For a rate limit, this is the demand in the last second.
  std::uint64_t used = 0;
  SKALD_RECORD(tenant, name, value, configured, changed, counted, used)
};
struct Limits {
  NodeId asked;
  std::vector<LimitInfo> limits;
  bool more = false;
  SKALD_RECORD(asked, limits, more)
};

/// The question was not understood, or cannot be answered.
struct Refused {
  /// A prefix of `reason` which marks a real refusal. It is needed for commands that go to many
  /// actors, because actors that are not responsible for the command answer Refused, too.
  static constexpr const char* kNotDone = "not done: ";

  std::string reason;
  SKALD_RECORD(reason)
};

/// The command has been carried out, or will be.
struct Done {
  std::string text;  ///< tells the operator what the command has done or will do
  SKALD_RECORD(text)
};

using Answer = std::variant<Refused, ClusterStatus, Done, Clients, ClientDetail, Queue, Route,
                            Retained, Actors, Balancers, Waits, ConsoleOpen, Stats, RangeCopy,
                            Copies, Trace, Limits, Listeners, Queues, QueueDetail, Users, Roles,
                            Tenants, Tokens, Bans, Saved, Kicked, Bridges, Versions, Sinks, Moved>;

}  // namespace skald::admin
