#include "mqtt/broker/broker.h"

#include <utility>

#include "mqtt/broker/assembly/loop_report.h"
#include "mqtt/broker/assembly/rounds.h"
#include "mqtt/broker/assembly/session_host.h"

namespace skald::broker {

struct Broker::Assembly : BrokerParts {
  using BrokerParts::BrokerParts;

  LoopRules rules{*this};
  SessionHost host{*this, rules};
  InputRouter inputs{*this};
  Rounds rounds{*this, rules, inputs};
};

Broker::Broker(const Node& node, std::uint16_t loop, mqtt::TimeMs now_ms)
    : self_(std::make_unique<Assembly>(node, loop, now_ms)) {}
Broker::~Broker() = default;

void Broker::add(Connection& connection) {
  self_->idle_mode.end();
  self_->connections.add(connection);
  if (self_->tenant_limits.shares_connections()) self_->connections.limit_unplaced();
  self_->connections.wheel().add(connection,
                                 self_->loop.now_ms + options().mqtt.connect_timeout_ms);
  ++self_->loop.stats.totals().connections;
  if (self_->evacuation.stopped_ms())
    connection.close(codec::ReasonCode::server_shutting_down, session::End::shutting_down);
}

void Broker::announce(std::string_view tenant, std::string_view topic, std::string_view payload) {
  const mqtt::PublicationRef message = mqtt::Publication::make(
      {.publisher = {}, .stamp_ms = self_->loop.now_ms, .qos = codec::QoS::at_least_once}, tenant,
      topic, {}, payload);
  self_->ingress.submit({.publication = mqtt::PublicationView::of(message),
                         .origin = Origin::presence,
                         .completion = [](const PublishOutcome&) {}},
                        nullptr);
  if (self_->loop.dispatch.has_batches()) self_->loop.send_batches(nullptr);
}

void Broker::on_credit(const dispatch::Credit& credit) {
  credit.publisher == NodeDeliveries::kChannels ? self_->nodes.on_credit(credit)
                                                : self_->loop.hear(credit);
}

void Broker::set_time(mqtt::TimeMs now_ms) {
  self_->loop.now_ms = self_->loop.workspace.now_ms = now_ms;
}
void Broker::new_burst() { self_->host.new_burst(); }
void Broker::set_cannot_commit(bool cannot_commit) { self_->loop.cannot_commit = cannot_commit; }
void Broker::set_drain(std::uint32_t rate, Drain::Cause cause) { self_->drain.set(rate, cause); }
void Broker::send_away(std::size_t count, const char* why) {
  self_->evacuation.send_away(count, why);
}
MovedClients Broker::move_clients(std::size_t count, std::string_view server) {
  return self_->evacuation.move_clients(count, server);
}
auth::Explanation Broker::explain(const auth::IdentityRef& identity, auth::Action action,
                                  const std::string& client_id, std::string topic) {
  return self_->rules.explain(identity, action, client_id, std::move(topic));
}
mqtt::TimeMs Broker::now_ms() const { return self_->loop.now_ms; }
dispatch::Dispatch& Broker::dispatch() { return self_->loop.dispatch; }
LoopAuthority& Broker::authority() { return self_->loop.authority; }
LoopRights& Broker::rights() { return self_->loop.rights; }
const config::Options& Broker::options() const { return self_->loop.node.options; }
ConnectionHost& Broker::host() { return self_->host; }
void Broker::on_inbox_replies(const Replies& replies) { self_->inputs.on_inbox_replies(replies); }
void Broker::on_retain_replies(const Replies& replies) { self_->held.on_replies(replies); }
void Broker::on_retained_read(RetainedRead read) {
  read.session == RetainedRepeats::kReader ? self_->repeats.on_read(read)
                                           : self_->feeds.on_read(std::move(read));
}
void Broker::on_inbox_batch(const InboxBatch& inbox_batch) {
  self_->inputs.on_inbox_batch(inbox_batch);
}
void Broker::on_gone(const Evicted& evicted) { self_->attachments.previous_gone(evicted); }
void Broker::on_lapsed(std::vector<LivenessEpoch> epochs) {
  self_->attachments.lapsed(std::move(epochs));
}
void Broker::on_state(const SessionStateFound& found) { self_->attachments.on_state(found); }
void Broker::on_fetched(const MessagesFetched& fetched) { self_->inputs.on_fetched(fetched); }
void Broker::on_routes(const RouteAnswers& answers) {
  self_->subscriptions.on_answers(answers);
  self_->queues.on_answers(answers);
}
void Broker::on_batch(const dispatch::LoopBatch& batch) { self_->loop.receive(batch); }
void Broker::on_frame(const wire::LoopFrame& frame) { self_->inputs.on_frame(frame); }
void Broker::on_connected(NodeId node) { self_->nodes.connected(node); }
void Broker::on_verdict(const CredentialVerdict& verdict) {
  self_->loop.authority.on_verdict(verdict);
}
void Broker::on_login_verdict(const LoginVerdict& verdict) {
  self_->loop.authority.on_login_verdict(verdict);
}
void Broker::on_told(const RightsResponse& told) { self_->loop.rights.on_told(told); }
void Broker::on_sys(const SysUpdate& update) { self_->sys.update(update); }
void Broker::on_rules(const auth::DirectoryRef& users, const config::Options& options) {
  self_->rules.reload(users, options);
}
void Broker::on_issuer_keys(const std::vector<std::uint64_t>& keys) {
  self_->rules.take_issuer_keys(keys);
}
FileEdits& Broker::file_edits() { return self_->edits; }
void Broker::tick(std::uint64_t now_us) { self_->rounds.tick(now_us); }
std::uint64_t Broker::tick_period_ms() const { return self_->idle_mode.tick_period_ms(); }
void Broker::tick_throttle(std::uint64_t now_us) {
  self_->inbox.tick_throttle(now_us);
  self_->appends.watch();
}
void Broker::feed() { self_->feeds.round(); }
std::uint64_t Broker::end_round(std::uint64_t now_us, std::uint64_t node_us) {
  return self_->rounds.end(now_us, node_us);
}
bool Broker::has_ready() const { return !self_->loop.ready.empty(); }
Ready Broker::take_ready() {
  self_->idle_mode.end();
  return std::exchange(self_->loop.ready, {});
}
void Broker::stop() {
  self_->operator_publishes.stop();
  self_->evacuation.stop();
}
bool Broker::is_idle() const { return self_->rounds.is_idle(); }
Connections& Broker::connections() { return self_->connections; }
const std::shared_ptr<Stories>& Broker::stories() const { return self_->stories; }
void Broker::drop_read_ahead(Connection& client) {
  self_->sessions.drop_read_ahead(client);
  if (self_->readers.serves(client)) self_->readers.drop_read_ahead(client);
}
Traffic& Broker::traffic() { return self_->traffic; }
Subscriptions& Broker::subscriptions() { return self_->subscriptions; }
StorageAccounts& Broker::accounts() { return self_->loop.accounts; }
QueueCalls& Broker::queues() { return self_->queues; }
DeclaredQueues& Broker::declared_queues() { return self_->declared; }
DeclaredStreams& Broker::declared_streams() { return self_->streams; }
ReceiptCalls& Broker::receipts() { return self_->receipts; }
FleetCommands& Broker::fleet_commands() { return self_->fleet_commands; }
OperatorPublishes& Broker::operator_publishes() { return self_->operator_publishes; }
const StandIns& Broker::stand_ins() const { return self_->stand_ins; }
JournalCalls& Broker::journal() { return self_->journal; }
Histories& Broker::histories() { return self_->histories; }
Backfills& Broker::backfills() { return self_->backfills; }
trace::Tracer& Broker::tracer() { return self_->loop.tracer; }

trace::Tracer::Answer Broker::read_trace(const trace::Subject& subject, std::uint64_t after) {
  return self_->loop.read_trace(subject, after);
}
LoopReport Broker::report(bool as_changes) { return report_of(*self_, as_changes); }

}  // namespace skald::broker
