// The broker of one event loop. It makes all MQTT decisions, and does no I/O itself.
//
// Its inputs are bytes from clients, replies from ranges, batches from other loops, and timer
// ticks. It writes packets to its clients' connections, and collects all other output in a Ready
// (ready.h). It has no thread, clock, lock or socket. Its owner, the *shell*, sets the time before
// each input, and sends the output of take_ready() afterwards. The shell is
// actors/broker/loop_actor.h in production, and tests/sim/nodes/mqtt_node.h in the simulator.
//
// This class mainly accepts and ends sessions, and flushes the
// output. Most other work is done by its members, the *parts*. Each part handles one concern, and
// may use only the parts declared before it.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "mqtt/broker/assembly/broker_parts.h"
#include "mqtt/broker/assembly/input_router.h"
#include "mqtt/broker/assembly/loop_report.h"
#include "mqtt/broker/assembly/loop_rules.h"
#include "mqtt/broker/assembly/rounds.h"
#include "mqtt/broker/assembly/session_host.h"

namespace skald::broker {

class Connection;

class Broker {
 public:
  Broker(const Node& node, std::uint16_t loop, mqtt::TimeMs now_ms);

  // -- before any input ---------------------------------------------------------------------------

  void set_time(mqtt::TimeMs now_ms) { loop_.now_ms = loop_.workspace.now_ms = now_ms; }
  /// See ConnectionHost::new_burst().
  void new_burst() { host_.new_burst(); }
  /// Passes on node::State::cannot_commit.
  void set_cannot_commit(bool cannot_commit) { loop_.cannot_commit = cannot_commit; }

  /// Starts or ends a drain: see Drain::set(). The node's own clients are still admitted, and may
  /// stay.
  void set_drain(std::uint32_t rate, Drain::Cause cause = Drain::Cause::command) {
    parts_.drain.set(rate, cause);
  }
  /// Disconnects up to `count` clients, so that they move to other nodes. `why` must be a string
  /// literal.
  void send_away(std::size_t count, const char* why) { parts_.evacuation.send_away(count, why); }
  /// Like send_away(), but for rebalancing. The oldest connections are closed first, so that a
  /// client that has just reconnected goes last. Unless `server` is empty, it is sent as the Server
  /// Reference.
  MovedClients move_clients(std::size_t count, std::string_view server) {
    return parts_.evacuation.move_clients(count, server);
  }
  /// Tells whether such a client could connect and use the topic or filter, which must be valid.
  auth::Explanation explain(const auth::IdentityRef& identity, auth::Action action,
                            const std::string& client_id, std::string topic) {
    return rules_.explain(identity, action, client_id, std::move(topic));
  }

  mqtt::TimeMs now_ms() const { return loop_.now_ms; }
  dispatch::Dispatch& dispatch() { return loop_.dispatch; }
  LoopAuthority& authority() { return loop_.authority; }
  LoopRights& rights() { return loop_.rights; }
  const config::Options& options() const { return loop_.node.options; }

  /// The argument for the constructor of a Connection.
  ConnectionHost& host() { return host_; }
  /// Adds a new connection, and starts the timeout for its CONNECT. The object must live until its
  /// end() is called (see Connections::mark_closed()).
  void add(Connection& connection);

  // -- from others --------------------------------------------------------------------------------

  void on_inbox_replies(const Replies& replies) { inputs_.on_inbox_replies(replies); }
  void on_retain_replies(const Replies& replies) { parts_.held.on_replies(replies); }
  void on_retained_read(const RetainedRead& read) { parts_.feeds.on_read(read); }
  void on_inbox_batch(const InboxBatch& inbox_batch) { inputs_.on_inbox_batch(inbox_batch); }
  /// Reports that the old connection in a session takeover has closed.
  void on_gone(const Evicted& evicted) { parts_.attachments.previous_gone(evicted); }
  /// Reports the nodes, identified by liveness epoch, that currently serve no clients. If a
  /// session's old connection is on such a node, a takeover does not wait for it to close.
  void on_lapsed(std::vector<LivenessEpoch> epochs) {
    parts_.attachments.lapsed(std::move(epochs));
  }
  void on_state(const SessionStateFound& found) { parts_.attachments.on_state(found); }
  void on_fetched(const MessagesFetched& fetched) { inputs_.on_fetched(fetched); }
  void on_routes(const RouteAnswers& answers) {
    parts_.subscriptions.on_answers(answers);
    parts_.queues.on_answers(answers);
  }
  void on_batch(const dispatch::LoopBatch& batch) { loop_.receive(batch); }
  /// Handles a frame from a loop of another node.
  void on_frame(const wire::LoopFrame& frame) { inputs_.on_frame(frame); }
  /// Reports that the connection to `node` has been established again.
  void on_connected(NodeId node) { parts_.nodes.connected(node); }
  void on_credit(const dispatch::Credit& credit);
  void on_verdict(const CredentialVerdict& verdict) { loop_.authority.on_verdict(verdict); }
  void on_login_verdict(const LoginVerdict& verdict) { loop_.authority.on_login_verdict(verdict); }
  void on_told(const RightsResponse& told) { loop_.rights.on_told(told); }
  void on_sys(const SysUpdate& update) { parts_.sys.update(update); }
  /// After a reload, closes clients that are no longer known, and applies the new rules to the
  /// others at once.
  void on_rules(const auth::DirectoryRef& users, const config::Options& options) {
    rules_.reload(users, options);
  }
  FileEdits& file_edits() { return parts_.edits; }

  /// Call this every tick_period_ms(). `now_us` comes from a monotonic clock.
  void tick(std::uint64_t now_us) { rounds_.tick(now_us); }
  /// See IdleMode. It may change with each round.
  std::uint64_t tick_period_ms() const { return parts_.idle_mode.tick_period_ms(); }
  /// Call tick_throttle() when Ready::watch_throttle is set, and feed() when Ready::feed is set.
  void tick_throttle(std::uint64_t now_us) {
    parts_.inbox.tick_throttle(now_us);
    parts_.appends.watch();
  }
  void feed() { parts_.feeds.round(); }

  /// Ends a round of inputs: flushes the sessions that have output, and ends those that are over.
  /// `now_us` is as in tick(), and `node_us` is node time. Unless the result is 0, call this again
  /// after that many microseconds (kv/route/commit_interval.h).
  std::uint64_t end_round(std::uint64_t now_us, std::uint64_t node_us) {
    return rounds_.end(now_us, node_us);
  }
  bool has_closed() const { return parts_.connections.has_closed(); }

  /// True if there is output for other actors, which take_ready() returns.
  bool has_ready() const { return !loop_.ready.empty(); }
  Ready take_ready() {
    parts_.idle_mode.end();
    return std::exchange(loop_.ready, {});
  }

  /// Closes every connection, including any that arrive later.
  void stop() { parts_.evacuation.stop(); }
  /// True if the loop may stop: it has no connections, and no pending work that is worth waiting
  /// for.
  bool is_idle() const { return rounds_.is_idle(); }

  /// Accessors for the queries of operators.
  Connections& connections() { return parts_.connections; }
  const std::shared_ptr<Stories>& stories() const { return parts_.stories; }
  const Traffic& traffic() const { return parts_.traffic; }
  Traffic& traffic() { return parts_.traffic; }
  Subscriptions& subscriptions() { return parts_.subscriptions; }
  StorageAccounts& accounts() { return loop_.accounts; }
  QueueCalls& queues() { return parts_.queues; }
  DeclaredQueues& declared_queues() { return parts_.declared; }
  DeclaredStreams& declared_streams() { return parts_.streams; }
  ReceiptCalls& receipts() { return parts_.receipts; }
  FleetCommands& fleet_commands() { return parts_.fleet_commands; }
  JournalCalls& journal() { return parts_.journal; }
  /// Publishes the start or end of a problem. Requires: the node has its serve lease.
  void announce(std::string_view tenant, std::string_view topic, std::string_view payload);
  Histories& histories() { return parts_.histories; }
  trace::Tracer::Answer read_trace(const trace::Subject& subject, std::uint64_t after) {
    return loop_.read_trace(subject, after);
  }

  /// Returns this loop's statistics. The caller fills in `events`. `as_changes`: tenants have their
  /// differences since the last such call, and are left out if they have none.
  LoopReport report(bool as_changes = false) { return report_of(parts_, as_changes); }

 private:
  BrokerParts parts_;
  LoopState& loop_ = parts_.loop;
  LoopRules rules_{parts_};
  SessionHost host_{parts_, rules_};
  InputRouter inputs_{parts_};
  Rounds rounds_{parts_, rules_, inputs_};
};

}  // namespace skald::broker
