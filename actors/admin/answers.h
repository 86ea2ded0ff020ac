// The answers of a node to operators: each question or command of questions.h names its own.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "actors/admin/questions.h"
#include "config/base/cluster_id.h"
#include "config/base/ids.h"

namespace skald::admin {

/// Of a payload, an answer has the beginning only.
inline constexpr std::size_t kPayloadShown = 256;

/// The nodes that an answer speaks for.
struct Scope {
  NodeId asked;                ///< the node that was asked
  std::vector<NodeId> silent;  ///< did not answer in time: what only they know is missing
};

struct NodeSeen {
  NodeId id;
  std::string name;     ///< empty: not heard since this node started
  std::string address;  ///< where other nodes call it; empty: not known, or there is no cluster
  bool connected = false;
  std::uint64_t silent_ms = 0;  ///< since it last said something; of a node that is not connected
  LifeNumber life;              ///< ms since 1970 when it began to serve; 0: it does not
  bool leaves = false;          ///< an operator removes it
  bool drains = false;          ///< an operator drains it: see DrainNode
};

/// A range, and this node's copy of it.
struct RangeSeen {
  std::string store;  ///< "dist", "inbox" or "retain"
  RangeId id;
  std::uint64_t conf_ver = 0;
  std::uint64_t boundary_ver = 0;
  NodeId leader;  ///< 0: none that this node knows of
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  bool changing = false;  ///< its members change right now
  bool here = false;      ///< this node has a copy; otherwise the rest is empty
  std::uint64_t applied = 0;
  std::uint64_t last = 0;   ///< index of the log's last entry
  std::uint64_t bytes = 0;  ///< on disk, about
  std::string halted;       ///< why this copy stands still
  std::string start;        ///< beginning of its first key, in hexadecimal digits; empty: no limit
};

struct Picture {
  NodeId self;
  std::string version;
  std::uint64_t uptime_s = 0;
  ClusterId cluster;  ///< 0: none, or not decided yet
  std::vector<std::string>
      waits;                    ///< what keeps this node from serving its clients; empty: nothing
  std::vector<NodeSeen> nodes;  ///< this one included
  std::vector<RangeSeen> ranges;
  std::vector<std::string> balancers_off;    ///< "inbox.range_leader"; of this node
  std::vector<std::string> bridge_troubles;  ///< "cloud: down: ..."; of this node
};

/// A client and its session.
struct ClientSeen {
  ClientName name;
  std::string user;        ///< empty: anonymous
  bool connected = false;  ///< otherwise the next fields, up to `state`, are empty
  NodeId node;             ///< has the connection
  std::string address;     ///< "192.0.2.7:41234"
  std::string version;     ///< of MQTT: "3.1", "3.1.1" or "5"
  std::uint64_t keep_alive_s = 0;
  std::uint64_t silent_ms = 0;     ///< since its last packet
  std::uint64_t unsent_bytes = 0;  ///< written, and not taken by its socket yet
  std::uint64_t in_flight = 0;     ///< QoS 1 and 2 messages that it has not acknowledged
  std::string state;  ///< in words, if there is something to tell: "takes messages too slowly"
  bool persistent = false;      ///< the session outlives the connection
  std::uint64_t expires_s = 0;  ///< so long after the connection; 4294967295: never
  std::uint64_t subscriptions = 0;
  std::uint64_t queued = 0;  ///< messages that wait for it
  std::uint64_t queued_bytes = 0;
};
struct Clients {
  Scope scope;
  std::vector<ClientSeen> clients;
  bool more = false;
};

struct SubscriptionSeen {
  std::string filter;  ///< as subscribed, with $share/GROUP/
  std::uint64_t qos = 0;
  std::uint64_t id = 0;  ///< subscription identifier; 0: none
  bool no_local = false;
  bool retain_as_published = false;
};
struct ClientDetail {
  Scope scope;
  std::vector<ClientSeen> client;  ///< one; none: there is no such client
  std::vector<SubscriptionSeen> subscriptions;
  bool more = false;  ///< subscriptions
};

struct QueuedMessage {
  std::uint64_t seq = 0;
  std::string topic;
  std::uint64_t qos = 0;
  std::uint64_t bytes = 0;        ///< of the payload
  std::string payload;            ///< its beginning
  std::uint64_t received_ms = 0;  ///< since 1970
  std::uint64_t expires_ms = 0;   ///< since 1970; 0: never
};
struct Queue {
  Scope scope;
  bool found = false;  ///< there is such a session
  std::vector<QueuedMessage> messages;
  bool more = false;
};

struct ReceiverSeen {
  std::string client;  ///< its id
  std::string filter;  ///< that matches
  std::string group;   ///< of a shared subscription: one member of each group gets the message
  std::string way;     ///< "connected", "through its queue", or why it does not get it
  NodeId node;         ///< of the connection; 0: the client is away, or its inbox knows
  std::uint64_t qos = 0;
  bool no_local = false;  ///< not its own messages
};
struct Route {
  Scope scope;
  std::vector<ReceiverSeen> receivers;  ///< in no useful order
  bool more = false;
};

struct RetainedMessage {
  std::string tenant;
  std::string topic;
  std::uint64_t qos = 0;
  std::uint64_t bytes = 0;        ///< of the payload
  std::string payload;            ///< its beginning
  std::uint64_t received_ms = 0;  ///< since 1970
  std::uint64_t expires_ms = 0;   ///< since 1970; 0: never
};
struct Retained {
  NodeId asked;
  std::vector<RetainedMessage> messages;
  bool more = false;
};

struct ActorSeen {
  NodeId node;
  std::string kind;
  std::string thread;
  std::uint64_t waiting = 0;  ///< messages in its mailbox
  std::uint64_t handled = 0;  ///< messages since it was made
  std::string state;          ///< in words, if there is something to tell
};
struct Actors {
  Scope scope;
  std::vector<ActorSeen> actors;
};

struct BalancerSeen {
  std::string name;  ///< "inbox.range_leader"
  NodeId node;       ///< that has decided
  bool on = true;
  std::uint64_t decided_ms = 0;  ///< since 1970; 0: it has not wanted anything yet
  std::string decision;          ///< in words
  std::string outcome;           ///< in words
};
struct Balancers {
  Scope scope;
  std::vector<BalancerSeen> balancers;
};

struct WaitSeen {
  NodeId node;
  std::string what;  ///< "client", "request" or "actor"
  std::string name;
  std::uint64_t waits_ms = 0;
  std::string reason;
};
struct Waits {
  Scope scope;
  std::vector<WaitSeen> waits;  ///< the longest first
  bool more = false;
};

/// Counters grow from the start of the process. The nodes together have each client, session and
/// waiting message once, and each of them has all retained messages.
struct NodeFigures {
  NodeId node;
  std::uint64_t measured_ms = 0;  ///< since 1970
  std::uint64_t uptime_s = 0;
  std::uint64_t clients = 0;
  std::uint64_t sessions = 0;  ///< persistent ones, with or without a client
  std::uint64_t queued = 0;    ///< messages that wait for these sessions
  std::uint64_t retained = 0;
  std::uint64_t received = 0;        ///< messages from clients
  std::uint64_t sent = 0;            ///< messages to clients
  std::uint64_t dropped = 0;         ///< messages that a client should have got
  std::uint64_t received_bytes = 0;  ///< from clients
  std::uint64_t sent_bytes = 0;      ///< to clients
  std::uint64_t cpu_ms = 0;
  std::uint64_t memory_bytes = 0;
};
struct Figures {
  Scope scope;
  std::vector<NodeFigures> nodes;
};

/// Where `skald console` connects to.
struct ConsoleOpen {
  std::uint64_t port = 0;   ///< on 127.0.0.1
  std::string certificate;  ///< path of a file for the user of the node only
};

/// A part of a range, as range::BackupRange and range::BackupRecords have it.
struct RangeCopy {
  bool open = false;  ///< otherwise ask again: the rest is empty
  std::uint64_t stamp_us = 0;
  std::uint64_t level = 0;
  std::string start;
  bool bounded = false;
  std::string end;  ///< if `bounded`
  std::string records;
  std::string next;  ///< ask for more with this; empty: that was all
};

/// A node's copy of a range.
struct CopySeen {
  NodeId node;
  std::string store;
  RangeId range;
  bool led = false;            ///< it leads, or follows a leader
  std::uint64_t conf_ver = 0;  ///< the newest configuration that it has applied
  std::uint64_t term = 0;      ///< of the last entry of its log
  std::uint64_t last = 0;      ///< index of that entry
};
struct Copies {
  Scope scope;
  std::vector<CopySeen> copies;
};

/// A packet, or a decision on a message.
struct TraceLine {
  std::uint64_t at_ms = 0;  ///< since 1970, by the clock of `node`
  NodeId node;
  std::string client;  ///< its id; empty: it is about no single client
  std::string event;   ///< "received", "sent", "not read", "refused", "passed on", "queued",
                       ///< "dropped" or "closed"
  std::string packet;  ///< "PUBLISH"; empty: it is about no packet
  std::uint64_t packet_id = 0;
  std::string topic;  ///< or the filter of a subscription
  std::uint64_t qos = 0;
  std::uint64_t bytes = 0;  ///< of the payload
  std::string reason;       ///< in words, if there is something to tell
};
struct Trace {
  Scope scope;
  std::vector<TraceLine> lines;  ///< by time
  std::uint64_t left_out = 0;    ///< lines that were too many to keep, at least
  std::string next;              ///< ask with this for what comes after
  bool more = false;             ///< there is more already
  bool busy = false;             ///< some loops have too many other traces; theirs is missing
};

/// Of a switch, the values are 0 and 1.
struct LimitSeen {
  std::string tenant;
  std::string name;
  std::uint64_t value = 0;
  std::uint64_t configured = 0;  ///< on the node that was asked
  bool changed = false;          ///< by an operator
  bool counted = false;    ///< `used` is known: only of totals, and mostly if they are limited
  std::uint64_t used = 0;  ///< in the cluster; of a rate: asked for in the last second
};
struct Limits {
  NodeId asked;
  std::vector<LimitSeen> limits;
  bool more = false;
};

/// The question was not understood, or cannot be answered.
struct Refused {
  std::string reason;
};

/// A command is carried out, or will be.
struct Done {
  std::string text;  ///< what follows from it
};

/// New ones go to the end: the position is on the wire.
using Answer =
    std::variant<Refused, Picture, Done, Clients, ClientDetail, Queue, Route, Retained, Actors,
                 Balancers, Waits, ConsoleOpen, Figures, RangeCopy, Copies, Trace, Limits>;

}  // namespace skald::admin
