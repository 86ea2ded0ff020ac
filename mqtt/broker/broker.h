// The broker of one event loop. It makes all MQTT decisions, and does no I/O itself.
//
// Its inputs are bytes from clients, replies from ranges, batches from other loops, and timer
// ticks. It writes packets to its clients' connections, and collects all other output in a Ready
// (ready.h). It has no thread, clock, lock or socket. Its owner, the *shell*, sets the time before
// each input, and sends the output of take_ready() afterwards. The shell is
// actors/broker/loop_actor.h in production, and tests/sim/nodes/mqtt_node.h in the simulator.
//
// This class is only the interface. The work is done by the broker's *parts*, which it keeps behind
// a pointer (assembly/broker_parts.h), so that an edit of a part rebuilds no shell. Whoever calls
// an accessor includes the header of that part.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/auth/explain.h"
#include "mqtt/broker/connections/drain.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/interface/node.h"
#include "mqtt/broker/interface/ready.h"
#include "mqtt/broker/monitoring/stats.h"
#include "mqtt/broker/trace/tracer.h"

namespace skald::broker {

class Backfills;
class Connection;
class ConnectionHost;
class Connections;
class DeclaredQueues;
class DeclaredStreams;
class FileEdits;
class FleetCommands;
class Histories;
class JournalCalls;
class LoopAuthority;
class LoopRights;
class OperatorPublishes;
class QueueCalls;
class ReceiptCalls;
class StandIns;
class StorageAccounts;
class Subscriptions;
class Traffic;

class Broker {
 public:
  Broker(const Node& node, std::uint16_t loop, mqtt::TimeMs now_ms);
  ~Broker();

  // -- before any input ---------------------------------------------------------------------------

  void set_time(mqtt::TimeMs now_ms);
  /// See ConnectionHost::new_burst().
  void new_burst();
  /// Passes on node::State::cannot_commit.
  void set_cannot_commit(bool cannot_commit);

  /// Starts or ends a drain: see Drain::set(). The node's own clients are still admitted, and may
  /// stay.
  void set_drain(std::uint32_t rate, Drain::Cause cause = Drain::Cause::command);
  /// Disconnects up to `count` clients, so that they move to other nodes. `why` must be a string
  /// literal.
  void send_away(std::size_t count, const char* why);
  /// Like send_away(), but for rebalancing. The oldest connections are closed first, so that a
  /// client that has just reconnected goes last. Unless `server` is empty, it is sent as the Server
  /// Reference.
  MovedClients move_clients(std::size_t count, std::string_view server);
  /// Tells whether such a client could connect and use the topic or filter, which must be valid.
  auth::Explanation explain(const auth::IdentityRef& identity, auth::Action action,
                            const std::string& client_id, std::string topic);

  mqtt::TimeMs now_ms() const;
  dispatch::Dispatch& dispatch();
  LoopAuthority& authority();
  LoopRights& rights();
  const config::Options& options() const;

  /// The argument for the constructor of a Connection.
  ConnectionHost& host();
  /// Adds a new connection, and starts the timeout for its CONNECT. The object must live until its
  /// end() is called (see Connections::mark_closed()).
  void add(Connection& connection);

  // -- from others --------------------------------------------------------------------------------

  void on_inbox_replies(const Replies& replies);
  void on_retain_replies(const Replies& replies);
  void on_retained_read(RetainedRead read);
  void on_inbox_batch(const InboxBatch& inbox_batch);
  /// Reports that the old connection in a session takeover has closed.
  void on_gone(const Evicted& evicted);
  /// Reports the nodes, identified by liveness epoch, that currently serve no clients. If a
  /// session's old connection is on such a node, a takeover does not wait for it to close.
  void on_lapsed(std::vector<LivenessEpoch> epochs);
  void on_state(const SessionStateFound& found);
  void on_fetched(const MessagesFetched& fetched);
  void on_routes(const RouteAnswers& answers);
  void on_batch(const dispatch::LoopBatch& batch);
  /// Handles a frame from a loop of another node.
  void on_frame(const wire::LoopFrame& frame);
  /// Reports that the connection to `node` has been established again.
  void on_connected(NodeId node);
  void on_credit(const dispatch::Credit& credit);
  void on_verdict(const CredentialVerdict& verdict);
  void on_login_verdict(const LoginVerdict& verdict);
  void on_told(const RightsResponse& told);
  void on_sys(const SysUpdate& update);
  /// After a reload, closes clients that are no longer known, and applies the new rules to the
  /// others at once.
  void on_rules(const auth::DirectoryRef& users, const config::Options& options);
  /// Takes auth::KeySet::digests() of the keys at `auth.token_jwks_url`, and closes the clients of
  /// withdrawn ones. Call it before on_login_verdict() for a token of a new key.
  void on_issuer_keys(const std::vector<std::uint64_t>& keys);
  FileEdits& file_edits();
  /// After an erasure: the stored messages that were read ahead for the client are read again.
  void drop_read_ahead(Connection& client);

  /// Call this every tick_period_ms(). `now_us` comes from a monotonic clock.
  void tick(std::uint64_t now_us);
  /// See IdleMode. It may change with each round.
  std::uint64_t tick_period_ms() const;
  /// Call tick_throttle() when Ready::watch_throttle is set, and feed() when Ready::feed is set.
  void tick_throttle(std::uint64_t now_us);
  void feed();

  /// Ends a round of inputs: flushes the sessions that have output, and ends those that are over.
  /// `now_us` is as in tick(), and `node_us` is node time. Unless the result is 0, call this again
  /// after that many microseconds (kv/route/commit_interval.h).
  std::uint64_t end_round(std::uint64_t now_us, std::uint64_t node_us);

  /// True if there is output for other actors, which take_ready() returns.
  bool has_ready() const;
  Ready take_ready();

  /// Closes every connection, including any that arrive later.
  void stop();
  /// True if the loop may stop: it has no connections, and no pending work that is worth waiting
  /// for.
  bool is_idle() const;

  /// Accessors for the queries of operators.
  Connections& connections();
  const std::shared_ptr<Stories>& stories() const;
  Traffic& traffic();
  Subscriptions& subscriptions();
  StorageAccounts& accounts();
  QueueCalls& queues();
  DeclaredQueues& declared_queues();
  DeclaredStreams& declared_streams();
  ReceiptCalls& receipts();
  FleetCommands& fleet_commands();
  OperatorPublishes& operator_publishes();
  const StandIns& stand_ins() const;
  JournalCalls& journal();
  /// Publishes the start or end of a problem. Requires: the node has its serve lease.
  void announce(std::string_view tenant, std::string_view topic, std::string_view payload);
  Histories& histories();
  Backfills& backfills();
  trace::Tracer::Answer read_trace(const trace::Subject& subject, std::uint64_t after);
  trace::Tracer& tracer();

  /// Returns this loop's statistics. The caller fills in `events`. `as_changes`: tenants have their
  /// differences since the last such call, and are left out if they have none.
  LoopReport report(bool as_changes = false);

 private:
  struct Assembly;
  const std::unique_ptr<Assembly> self_;
};

}  // namespace skald::broker
