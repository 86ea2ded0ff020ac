#include "tests/mqtt/broker/matrix_world.h"

#include "mqtt/access/auth/mosquitto_files.h"
#include "mqtt/broker/direct/receipt_calls.h"
#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/broker/streams/declared_streams.h"
#include "tests/sim/nodes/queue_checks.h"

namespace skald::broker::matrix {

namespace {

using auth::ClientKind;

constexpr std::uint64_t kLimitBytes = 2000;
constexpr int kFillers = 12;
const std::string kTenant = "default";
const std::string kPayload(300, 'x');

bool is_session(Receiver one) { return one <= Receiver::persistent; }

std::string filter_of(const Cell& cell) {
  if (cell.origin == Origin::birth_copy) return "$sparkplug/certificates/#";
  if (cell.origin != Origin::presence) return "a/#";
  return cell.receiver == Receiver::retained ? "$SYS/brokers/cluster/state/+"
                                             : "$SYS/brokers/+/clients/+/connected";
}

/// The receiver's id, or a plain filter.
std::string subscription_of(const Cell& cell) {
  switch (cell.receiver) {
    case Receiver::group:
    case Receiver::queue:
      return "$share/q/" + filter_of(cell);
    case Receiver::sink:
      return "$share/sink:q/" + filter_of(cell);
    case Receiver::stream:
      return "$stream/q/" + filter_of(cell);
    default:
      return filter_of(cell);
  }
}

sim::MqttNodeOptions options_of(const Cell& cell) {
  sim::MqttNodeOptions options;
  config::Options& config = options.config;
  config::TenantSettings settings;
  settings.set(config::TenantKey::sparkplug, 1);
  if (cell.origin == Origin::presence)
    settings.set(config::TenantKey::presence, static_cast<std::int64_t>(config::Presence::state));
  config.tenants = {{kTenant, settings}};
  config.mqtt.slow_receiver_timeout_ms = 200;
  const bool is_full = cell.state == State::full;
  const std::uint64_t limit = is_full ? kLimitBytes : 1 << 20;
  config.mqtt.max_queued_bytes = config.mqtt.max_group_bytes = limit;
  if (cell.receiver == Receiver::retained && is_full) config.mqtt.max_retained_messages = kFillers;
  if (cell.receiver == Receiver::stream)
    config.streams = {
        {.name = "q", .filter = filter_of(cell), .max_bytes = limit, .partitions = 1}};
  if (cell.receiver == Receiver::queue || cell.receiver == Receiver::sink) {
    config.queues = {{{.max_bytes = limit},
                      {},
                      cell.receiver == Receiver::sink ? "sink:q" : "q",
                      {},
                      filter_of(cell)}};
  }
  return options;
}

}  // namespace

bool Cell::can_happen() const {
  if (origin == Origin::direct || origin == Origin::retained) return is_session(receiver);
  switch (receiver) {
    case Receiver::sink:  // it has all rights
      return state != State::forbidden;
    case Receiver::retained:  // it has no consumer, and always exists
      return state != State::slow && state != State::deleted;
    case Receiver::delayed:  // it has no consumer, and its limit is 8 GiB
      return origin <= Origin::bridge &&
             (state == State::healthy || state == State::tenant_full || state == State::deleted);
    default:
      return true;
  }
}

MatrixWorld::MatrixWorld(const Cell& cell) : World(options_of(cell)), cell_(cell) {
  allow(true);
  const bool has_one_receiver = cell.origin == Origin::direct || cell.origin == Origin::retained ||
                                cell.receiver == Receiver::delayed;
  if (!has_one_receiver) {
    witness_ = &client({.id = "witness", .has_all_rights = true});
    witness_->subscribe(filter_of(cell));
  }
  sender_ = &client({.id = "sender",
                     .kind = cell.origin == Origin::bridge ? ClientKind::bridge
                             : cell.origin == Origin::rule ? ClientKind::rule

                                                           : ClientKind::network,
                     .loop = 1});
  // These two are stored before the state begins.
  if (cell.origin == Origin::retained)
    sender_->publish("r/probe", kPayload, QoS::at_least_once, true);
  if (cell.origin == Origin::delayed)
    sender_->publish("$delayed/8/a/probe", kPayload, cell.qos, cell.receiver == Receiver::retained);
  acks_owed_ = cell.origin == Origin::retained || cell.origin == Origin::delayed;
  if (cell.receiver != Receiver::retained) connect_consumer();
}

PlainClient& MatrixWorld::client(PlainClient::Options options) {
  clients_.emplace_back(node, std::move(options));
  pass(50 * kMillisecond);
  return clients_.back();
}

void MatrixWorld::allow(bool may_read) {
  auth::DirectorySource source;
  source.access_list = *auth::parse_acl_file(
      "acl", may_read ? "topic readwrite #\ntopic read " + filter_of(cell_) : "topic write #");
  source.unrestricted_listeners = true;
  source.version = ++reloads_ << 32;
  node.set_users(*auth::Directory::make(std::move(source)));
  pass(100 * kMillisecond);
}

void MatrixWorld::connect_consumer() {
  const bool is_sink = cell_.receiver == Receiver::sink;
  const bool is_transient =
      is_sink || cell_.receiver == Receiver::transient || cell_.receiver >= Receiver::retained;
  consumer_ = &client({.id = "consumer",
                       .expiry_s = is_transient ? 0 : kHour,
                       .window = 1,
                       .kind = is_sink ? ClientKind::sink : ClientKind::network});
  if (is_transient || consumers_.empty()) consumer_->subscribe(subscription_of(cell_));
  consumers_.push_back(consumer_);
  pass(300 * kMillisecond);
}

/// Sends a message with this name in its topic. Two origins have plain publishes as fillers.
void MatrixWorld::send(const std::string& name) {
  const std::string topic = "a/" + name;
  const bool retains = cell_.receiver == Receiver::retained, is_probe = name == "probe";
  const QoS qos = is_probe ? cell_.qos : QoS::at_least_once;
  const auto publish = [&](const std::string& to, const std::string& payload, bool retain) {
    sender_->publish(to, payload, qos, retain);
    acks_owed_ += qos != QoS::at_most_once;
  };
  switch (cell_.origin) {
    case Origin::retained:
      if (is_probe) return consumer_->subscribe("r/#");
      [[fallthrough]];
    case Origin::delayed:
      if (is_probe) return;
      [[fallthrough]];
    case Origin::client:
    case Origin::bridge:
    case Origin::rule:
      return publish(cell_.receiver == Receiver::delayed ? "$delayed/2/" + topic : topic, kPayload,
                     retains);
    case Origin::will: {
      codec::Will will;
      std::tie(will.topic, will.payload, will.qos, will.retain) =
          std::tie(topic, kPayload, qos, retains);
      return client({.id = name, .will = will}).close();
    }
    case Origin::presence:
      return void(clients_.emplace_back(node, PlainClient::Options{name}));
    case Origin::birth_copy:
      return publish("spBv1.0/g/NBIRTH/" + name, kPayload, false);
    case Origin::direct:
      return node.call_broker([this, topic](Broker& broker) {
        broker.receipts().send(
            {kTenant, "consumer"}, {.topic = topic, .payload = kPayload}, 500,
            [this](const Result<inbox::ReceiptAnswer>& answer) {
              is_call_refused_ =
                  !answer || (answer->receipts[0].is_final() &&
                              answer->receipts[0].outcome != inbox::Receipt::Outcome::acknowledged);
            });
      });
  }
}

/// It takes so long that a delayed probe is just about to fall due.
void MatrixWorld::begin_state() {
  const sim::Micros end = scheduler.now() + 7600 * kMillisecond;
  if (cell_.state == State::slow || cell_.state == State::full) {
    if (consumer_ != nullptr) consumer_->hangs = true;
    for (int i = 0; i < (cell_.state == State::full ? kFillers : 1); ++i) {
      send("f" + std::to_string(1000 + i));
      pass(400 * kMillisecond);
    }
    // The node takes no row from a connection after one that it has refused.
    if (cell_.origin == Origin::rule) {
      sender_ = &client({.id = "sender", .kind = ClientKind::rule});
      acks_owed_ = 0;
    }
  } else if (cell_.state == State::tenant_full) {
    if (cell_.receiver != Receiver::transient && cell_.receiver < Receiver::retained &&
        cell_.origin != Origin::retained)
      std::exchange(consumer_, nullptr)->close();
    node.capacity.disk = 0;
  } else if (cell_.state == State::forbidden) {
    allow(false);
  }
  pass(cell_.origin == Origin::delayed ? end - scheduler.now() : kSecond);
}

void MatrixWorld::delete_receiver() {
  if (cell_.receiver != Receiver::delayed) {
    codec::Disconnect goodbye;
    goodbye.session_expiry_s = 0;
    consumer_->send(goodbye);
  }
  node.call_broker([this](Broker& broker) {
    const auto ignore = [](const auto&) {};
    if (cell_.receiver == Receiver::queue || cell_.receiver == Receiver::sink)
      broker.queues().manage(kTenant, subscription_of(cell_), queue::Undeclare{}, ignore);
    if (cell_.receiver == Receiver::stream)
      broker.declared_streams().command(kTenant, "q", stream::Delete{}, ignore);
    if (cell_.receiver == Receiver::delayed)
      broker.queues().manage(kTenant, std::string(queue::kDelayedId), queue::Purge{}, ignore);
  });
  pass(10 * kMillisecond);
}

void MatrixWorld::end_state() {
  node.capacity = sim::kBoundless;
  if (cell_.state == State::forbidden) allow(true);
  if (cell_.receiver == Receiver::retained) {
    if (cell_.state == State::full)
      client({"cleaner"}).publish("a/f1000", "", QoS::at_least_once, true);
    return;
  }
  if (consumer_ == nullptr) return connect_consumer();
  consumer_->hangs = false;
  consumer_->acknowledge();
}

/// The copies of the probe that the consumer has got. Retained messages get a new one each time.
std::size_t MatrixWorld::received() {
  if (cell_.receiver == Receiver::retained) {
    consumers_.clear();
    connect_consumer();
    consumer_->close();
  }
  std::size_t copies = 0;
  for (const PlainClient* one : consumers_) copies += one->count("probe");
  return copies;
}

std::uint64_t MatrixWorld::drops() {
  std::uint64_t all = 0;
  for (std::uint16_t loop = 0; loop < 2; ++loop) {
    const LoopReport report = node.broker_of(loop).report();
    for (const auto& [tenant, n] : report.tenants) {
      all += n.retained_refused;
      using enum mqtt::Drop;
      for (const mqtt::Drop reason :
           {no_member, inbox_full, group_full, queue_full, qos0_slow, not_authorized})
        all += n.traffic.dropped[reason];
    }
  }
  for (const queue::Queue* one : sim::queues_of(node))
    all += one->header().counters.dropped_passed + one->header().counters.dropped_purged;
  return all;
}

Fate MatrixWorld::play() {
  begin_state();
  const std::uint64_t drops_before = drops();
  const std::size_t acks_before = acks_owed_;
  const bool deletes = cell_.state == State::deleted, purges = cell_.receiver == Receiver::delayed;
  if (deletes && !purges) {
    node.disk().stall(300 * kMillisecond);  // so its route is still there
    delete_receiver();
  }
  send("probe");
  pass(kSecond);
  if (deletes && purges) delete_receiver();
  pass(2 * kSecond);
  const bool is_counted = drops() > drops_before;
  const bool is_witnessed = witness_ != nullptr && witness_->count("probe") > 0;
  const std::size_t at_first = received();
  end_state();
  pass(6 * kSecond);
  const std::size_t at_last = received();
  // A loop remembers for a minute that an inbox was behind.
  for (int i = 0; i < 70 && !node.unrest().empty(); ++i) pass(kSecond);

  if (at_last > 1 || sender_->acks.size() != acks_owed_ || !node.unrest().empty())
    return Fate::wrong;
  const bool is_nacked = acks_owed_ > acks_before && codec::is_error(sender_->acks.back().reason);
  const bool is_refused = is_nacked || is_call_refused_;
  if (witness_ != nullptr && witness_->count("probe") != (is_refused ? 0U : 1U)) return Fate::wrong;
  if (is_refused) {
    if (at_last > 0 || (is_nacked && !sender_->acks.back().reason_string)) return Fate::wrong;
    return is_nacked && !sender_->acks.back().user_properties.empty() ? Fate::final : Fate::refused;
  }
  if (at_last == 0) return is_counted ? Fate::counted : Fate::gone;
  if (at_first == 1) return Fate::delivered;
  return witness_ == nullptr || is_witnessed ? Fate::later : Fate::waits;
}

}  // namespace skald::broker::matrix
