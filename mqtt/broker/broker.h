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

#include "mqtt/broker/connections/connection_host.h"
#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/connections/departures.h"
#include "mqtt/broker/connections/drain.h"
#include "mqtt/broker/connections/end_reports.h"
#include "mqtt/broker/connections/evacuation.h"
#include "mqtt/broker/connections/message_sources.h"
#include "mqtt/broker/connections/overdue_answers.h"
#include "mqtt/broker/connections/stalled_clients.h"
#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/definitions/file_edits.h"
#include "mqtt/broker/direct/fleet_commands.h"
#include "mqtt/broker/direct/receipt_calls.h"
#include "mqtt/broker/loop/idle_mode.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/lease_barrier.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/monitoring/stories.h"
#include "mqtt/broker/monitoring/traffic.h"
#include "mqtt/broker/publishing/client_publishes.h"
#include "mqtt/broker/publishing/held_publishes.h"
#include "mqtt/broker/publishing/inbox_inserts.h"
#include "mqtt/broker/publishing/node_deliveries.h"
#include "mqtt/broker/publishing/presence_events.h"
#include "mqtt/broker/publishing/publish_admission.h"
#include "mqtt/broker/publishing/queue_intents.h"
#include "mqtt/broker/publishing/remote_holds.h"
#include "mqtt/broker/publishing/stored_limits.h"
#include "mqtt/broker/publishing/wills.h"
#include "mqtt/broker/queues/consumers.h"
#include "mqtt/broker/queues/declared_queues.h"
#include "mqtt/broker/queues/sink_calls.h"
#include "mqtt/broker/retained/retained_feeds.h"
#include "mqtt/broker/sessions/attachments.h"
#include "mqtt/broker/sessions/persistent_sessions.h"
#include "mqtt/broker/streams/declared_streams.h"
#include "mqtt/broker/streams/journal_calls.h"
#include "mqtt/broker/streams/stream_readers.h"
#include "mqtt/broker/subscriptions/subscriptions.h"
#include "mqtt/broker/subscriptions/sys_feed.h"

namespace skald::broker {

class Connection;

class Broker final : public ConnectionHost {
 public:
  Broker(const Node& node, std::uint16_t loop, mqtt::TimeMs now_ms);
  ~Broker() { loop_.dispatch.back_pressure().detach_pauses(); }

  // -- before any input ---------------------------------------------------------------------------

  void set_time(mqtt::TimeMs now_ms) { loop_.now_ms = loop_.workspace.now_ms = now_ms; }
  void new_burst() override {
    loop_.dispatch.new_burst();
    take_records();
  }
  /// Loads the newest users, roles and bans that operators have stored. Clients that have lost
  /// their access are closed at the end of the round.
  void take_records();
  /// Passes on node::State::cannot_commit.
  void set_cannot_commit(bool cannot_commit) { loop_.cannot_commit = cannot_commit; }

  /// Starts or ends a drain: see Drain::set(). The node's own clients are still admitted, and may
  /// stay.
  void set_drain(std::uint32_t rate, Drain::Cause cause = Drain::Cause::command) {
    drain_.set(rate, cause);
  }
  /// Disconnects up to `count` clients, so that they move to other nodes. `why` must be a string
  /// literal.
  void send_away(std::size_t count, const char* why) { evacuation_.send_away(count, why); }
  /// Like send_away(), but for rebalancing. The oldest connections are closed first, so that a
  /// client that has just reconnected goes last. Unless `server` is empty, it is sent as the Server
  /// Reference.
  MovedClients move_clients(std::size_t count, std::string_view server) {
    return evacuation_.move_clients(count, server);
  }
  /// Tells whether such a client could connect and use the topic or filter, which must be valid.
  auth::Explanation explain(const auth::IdentityRef& identity, auth::Action action,
                            const std::string& client_id, std::string topic);

  mqtt::TimeMs now_ms() const { return loop_.now_ms; }
  dispatch::Dispatch& dispatch() { return loop_.dispatch; }
  LoopAuthority& authority() { return loop_.authority; }
  LoopRights& rights() { return loop_.rights; }
  const config::Options& options() const { return loop_.node.options; }

  /// Adds a new connection, and starts the timeout for its CONNECT. The object must live until its
  /// end() is called (see Connections::mark_closed()).
  void add(Connection& connection);

  // -- from others --------------------------------------------------------------------------------

  void on_inbox_replies(const Replies& replies);
  void on_retain_replies(const Replies& replies) { held_.on_replies(replies); }
  void on_retained_read(const RetainedRead& read) { feeds_.on_read(read); }
  void on_inbox_batch(const InboxBatch& inbox_batch);
  /// Reports that the old connection in a session takeover has closed.
  void on_gone(const Evicted& evicted) { attachments_.previous_gone(evicted); }
  /// Reports the nodes, identified by liveness epoch, that currently serve no clients. If a
  /// session's old connection is on such a node, a takeover does not wait for it to close.
  void on_lapsed(std::vector<LivenessEpoch> epochs) { attachments_.lapsed(std::move(epochs)); }
  void on_state(const SessionStateFound& found) { attachments_.on_state(found); }
  void on_fetched(const MessagesFetched& fetched);
  void on_routes(const RouteAnswers& answers) {
    subscriptions_.on_answers(answers);
    queues_.on_answers(answers);
  }
  void on_batch(const dispatch::LoopBatch& batch) { loop_.receive(batch); }
  /// Handles a frame from a loop of another node.
  void on_frame(const wire::LoopFrame& frame);
  /// Reports that the connection to `node` has been established again.
  void on_connected(NodeId node) { nodes_.connected(node); }
  void on_credit(const dispatch::Credit& credit);
  void on_verdict(const CredentialVerdict& verdict) { loop_.authority.on_verdict(verdict); }
  void on_login_verdict(const LoginVerdict& verdict) { loop_.authority.on_login_verdict(verdict); }
  void on_told(const RightsResponse& told) { loop_.rights.on_told(told); }
  void on_sys(const SysUpdate& update) { sys_.update(update); }
  /// After a reload, closes clients that are no longer known, and applies the new rules to the
  /// others at once.
  void on_rules(const auth::DirectoryRef& users, const config::Options& options);
  FileEdits& file_edits() { return edits_; }

  /// Call this every tick_period_ms(). `now_us` comes from a monotonic clock.
  void tick(std::uint64_t now_us);
  /// See IdleMode. It may change with each round.
  std::uint64_t tick_period_ms() const { return idle_mode_.tick_period_ms(); }
  /// Call tick_throttle() when Ready::watch_throttle is set, and feed() when Ready::feed is set.
  void tick_throttle(std::uint64_t now_us) {
    inbox_.tick_throttle(now_us);
    appends_.watch();
  }
  void feed() { feeds_.round(); }

  /// Ends a round of inputs: flushes the sessions that have output, and ends those that are over.
  /// `now_us` is as in tick(), and `node_us` is node time. Unless the result is 0, call this again
  /// after that many microseconds (kv/route/commit_interval.h).
  std::uint64_t end_round(std::uint64_t now_us, std::uint64_t node_us);
  bool has_closed() const { return connections_.has_closed(); }

  /// True if there is output for other actors, which take_ready() returns.
  bool has_ready() const { return !loop_.ready.empty(); }
  Ready take_ready() {
    idle_mode_.end();
    return std::exchange(loop_.ready, {});
  }

  /// Closes every connection, including any that arrive later.
  void stop() { evacuation_.stop(); }
  /// True if the loop may stop: it has no connections, and no pending work that is worth waiting
  /// for.
  bool is_idle() const;

  /// Accessors for the queries of operators.
  Connections& connections() { return connections_; }
  const std::shared_ptr<Stories>& stories() const { return stories_; }
  const Traffic& traffic() const { return traffic_; }
  Traffic& traffic() { return traffic_; }
  Subscriptions& subscriptions() { return subscriptions_; }
  StorageAccounts& accounts() { return loop_.accounts; }
  QueueCalls& queues() { return queues_; }
  DeclaredQueues& declared_queues() { return declared_; }
  DeclaredStreams& declared_streams() { return streams_; }
  ReceiptCalls& receipts() { return receipts_; }
  FleetCommands& fleet_commands() { return fleet_commands_; }
  JournalCalls& journal() { return journal_; }
  /// Publishes the start or end of a problem. Requires: the node has its serve lease.
  void announce(std::string_view tenant, std::string_view topic, std::string_view payload);
  Histories& histories() { return histories_; }
  trace::Tracer::Answer read_trace(const trace::Subject& subject, std::uint64_t after) {
    return loop_.read_trace(subject, after);
  }

  /// Returns this loop's statistics. The caller fills in `events`. `as_changes`: tenants have their
  /// differences since the last such call, and are left out if they have none.
  LoopReport report(bool as_changes = false);

 private:
  // ConnectionHost
  bool takes_connect() const override { return !attachments_.admission().is_full(); }
  codec::ReasonCode enter_tenant(Connection& connection) override;
  void attach_session(Connection& connection) override { attachments_.attach(connection); }
  void accept_session(Connection& connection, const inbox::SessionState* state) override;
  void publish(Connection& from, mqtt::PublicationView& publication) override;
  void subscribe(Connection& from) override;
  void burst_done(Connection& from) override;
  void progressed(Connection& connection) override;
  bool delays_goodbye(const Connection& connection) const override;
  void await_detach(Connection& connection) override { departures_.await_detach(connection); }
  void forget_detach(const Connection& connection) override {
    departures_.forget(connection.session_id);
  }
  void session_over(Connection& connection) override;

  void hear(const wire::LoopFrame& frame);
  void tick_lease();
  bool needs_ticks() const;
  bool lacks_routes() { return edits_.holds_clients(); }
  void flush_dirty();
  void release_publishers();
  void take_options(const config::Options& options);
  void set_users(const auth::DirectoryRef& users);
  void review_clients();
  void note_awaited_receivers();
  StatList stats();  // in broker_stats.cc
  void send_requests();

  // These overloads choose the member that handles an inbox's reply, by the type of the request.
  Attachments& requester(const AttachWait&) { return attachments_; }
  Departures& requester(const DetachWait&) { return departures_; }
  Subscriptions& requester(const SubscribeWait&) { return subscriptions_; }
  Subscriptions& requester(const UnsubscribeWait&) { return subscriptions_; }
  HeldPublishes& requester(const AcceptWait&) { return held_; }
  InboxInserts& requester(const InsertWait&) { return inserts_; }
  QueueCalls& requester(const QueueWait&) { return queues_; }
  PersistentSessions& requester(const ReceivedWait&) { return sessions_; }
  PersistentSessions& requester(const ReleaseWait&) { return sessions_; }
  RetainedFeeds& requester(const FeedWait&) { return feeds_; }

  // The broker's parts. Each knows only parts declared before it.
  LoopState loop_;
  LeaseBarrier lease_{loop_.node.shared, loop_.node.options.cluster.time_scale};
  Connections connections_;
  Drain drain_{loop_.node.loops};
  Evacuation evacuation_{loop_, connections_, lease_, drain_};
  StalledClients stalled_;
  OverdueAnswers overdue_{loop_, connections_};
  const std::shared_ptr<Stories> stories_ =
      loop_.node.stories
          ? loop_.node.stories
          : std::make_shared<Stories>(loop_.node.options.admin.story_bytes / loop_.node.loops);
  EndReports end_reports_{loop_, connections_, lease_, drain_, *stories_};
  Traffic traffic_{loop_.node.seed + loop_.index, loop_.now_ms};
  TenantLimits tenant_limits_;
  StoredLimits stored_limits_;
  SysFeed sys_;
  InboxCalls inbox_;
  RetainedFeeds feeds_;
  Departures departures_;
  Attachments attachments_;
  DirectMessages direct_{loop_, inbox_};
  ReceiptCalls receipts_{loop_, inbox_};
  FleetCommands fleet_commands_{loop_, receipts_};
  QueueCalls queues_{loop_, inbox_};
  Consumers consumers_{loop_, queues_, departures_};
  SinkCalls sink_calls_{loop_, queues_, consumers_, feeds_};
  PersistentSessions sessions_;
  OpenPublishes open_{loop_, departures_, sessions_};
  NodeDeliveries nodes_{loop_, open_};
  RemoteHolds remote_holds_{loop_};
  InboxInserts inserts_{loop_, {tenant_limits_, stored_limits_, inbox_, open_}};
  QueueAppends appends_{loop_, queues_, open_, stored_limits_};
  DeclaredQueues declared_{loop_, queues_};
  DeclaredStreams streams_{loop_, inbox_, queues_};
  FileEdits edits_{loop_, declared_, streams_};
  StreamFetches fetches_{loop_};
  Histories histories_{loop_, fetches_};
  JournalCalls journal_{loop_, inbox_, queues_, histories_};
  StreamReaders readers_{loop_, inbox_, fetches_, histories_};
  MessageSources sources_{loop_, {&direct_, &consumers_, &readers_, &feeds_}};
  Publishes publishes_{loop_, open_, nodes_, {&nodes_, &inserts_, &appends_}};
  HeldPublishes held_;
  PublishAdmission admission_{loop_, {inbox_, inserts_, appends_, held_}};
  Ingress ingress_{loop_, {admission_, open_, held_, publishes_}};
  ClientPublishes client_publishes_{loop_,
                                    {connections_, traffic_, tenant_limits_, direct_, open_, nodes_,
                                     publishes_, held_, ingress_}};
  Wills wills_{loop_, tenant_limits_, ingress_};
  DueMessages due_{loop_, ingress_};
  QueueIntents intents_{loop_, queues_, appends_, due_};
  PresenceEvents presence_{loop_, lease_, ingress_};
  Subscriptions subscriptions_;

  IdleMode idle_mode_;
  mqtt::TimeMs last_tick_ms_ = 0;
  std::uint64_t records_version_ = 0;
  bool review_due_ = false;
  bool stood_still_ = false;  // the last tick followed a pause of the process
};

}  // namespace skald::broker
