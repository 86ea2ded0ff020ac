#include "tests/sim/nodes/mqtt_client.h"

#include <algorithm>
#include <cstdlib>

#include "config/filters.h"
#include "mqtt/access/auth/json.h"

namespace skald::sim {

using codec::PacketType;
using codec::QoS;
using codec::ReasonCode;
using codec::Version;

namespace {

std::string field(const char* name, std::uint64_t value) {
  return std::string(" ") + name + "=" + std::to_string(value);
}

std::string flag(const char* name, bool set) { return set ? field(name, 1) : ""; }

}  // namespace

std::uint16_t MqttSession::next_packet_id() {
  do {
    last_packet_id = static_cast<std::uint16_t>(last_packet_id % 30000 + 1);
  } while (find(last_packet_id) != nullptr);
  return last_packet_id;
}

MqttSession::Outgoing* MqttSession::find(std::uint16_t packet_id) {
  const auto found = std::find_if(outgoing.begin(), outgoing.end(), [packet_id](const auto& one) {
    return one.packet_id == packet_id;
  });
  return found == outgoing.end() ? nullptr : &*found;
}

MqttConnection::MqttConnection(MqttNode& node, MqttHistory& history, const Scheduler& scheduler,
                               MqttSession& session)
    : node_(node),
      history_(history),
      scheduler_(scheduler),
      session_(session),
      number_(history.new_connection()),
      inbox_(session.version) {}

void MqttConnection::log(const std::string& kind, const std::string& rest) {
  history_.log(kind + field("c", number_) + rest);
}

void MqttConnection::send(const codec::ControlPacket& packet) {
  node_.write(socket_, session::testing::bytes_of(packet, session_.version));
}

void MqttConnection::send(const session::testing::Publish& publish) {
  node_.write(socket_, session::testing::bytes_of(publish, session_.version));
}

bool MqttConnection::connect(std::uint16_t loop, bool clean, const std::optional<MqttWill>& will) {
  socket_ = node_.connect(loop, *this);
  if (socket_ == 0) {
    closed_ = true;
    return false;
  }
  clean_ = clean;
  const bool v5 = session_.version == Version::v5;
  codec::Connect connect;
  connect.version = session_.version;
  connect.clean_start = clean;
  connect.keep_alive_s = 0;
  connect.client_id = session_.client;
  if (v5) {
    connect.session_expiry_s = session_.expiry_s;
    connect.receive_maximum = session_.receive_maximum;
    if (session_.maximum_packet_size) connect.maximum_packet_size = *session_.maximum_packet_size;
  }
  // In 3.1.1 a clean session ends with its connection, and any other session never ends.
  const std::uint32_t expiry = v5 ? session_.expiry_s : clean ? 0 : kNever;
  std::string line = " id=" + session_.client + field("v", v5 ? 5 : 4) + field("clean", clean) +
                     field("exp", expiry) + field("rm", v5 ? session_.receive_maximum : 65535) +
                     field("n", node_.id().value);
  if (will) {
    line += field("will", will->message) + " wt=" + will->topic +
            field("wq", static_cast<unsigned>(will->qos)) + field("wr", will->retain) +
            field("wd", will->delay_s);
    connect.will =
        codec::Will{.topic = will->topic,
                    .payload = std::to_string(will->message) + std::string(session_.padding, ' '),
                    .properties = {},
                    .message_expiry_s = {},
                    .delay_s = will->delay_s,
                    .qos = will->qos,
                    .retain = will->retain};
  }
  if (session_.is_watched) connect.user_properties = {{"c", std::to_string(number_)}};
  log("connect", line + tenant_field(tenant()) + flag("pr", session_.is_watched));
  send(codec::ControlPacket(connect));
  return true;
}

std::size_t MqttConnection::room() const {
  if (!is_open()) return 0;
  const std::size_t most = std::min<std::size_t>(window_, 40);
  return most - std::min(most, session_.outgoing.size());
}

// -- input

void MqttConnection::on_bytes(std::string_view bytes) {
  if (closed_) return;
  last_received_ = scheduler_.now();
  inbox_.feed(bytes);
  if (!inbox_.fault().empty()) fault = inbox_.fault();
  for (const session::testing::Received& received : inbox_.take()) {
    if (const auto* message = std::get_if<session::testing::Message>(&received)) {
      on_message(*message);
    } else {
      on_packet(std::get<codec::ControlPacket>(received));
    }
    if (closed_) return;
  }
}

/// Logs a received presence event for the checker. All members of a shared group are logged as one
/// watcher. Their events are always marked as possible duplicates, because a message that moves to
/// another member arrives without the DUP flag.
void MqttConnection::on_presence(const session::testing::Message& message) {
  if (message.packet_id != 0)
    send(codec::ControlPacket(session::testing::ack_of(PacketType::puback, message.packet_id)));
  session_.presence.insert(message.payload);
  const auth::Json json = auth::parse_json(message.payload);
  const std::string id(auth::text_of(auth::member_of(json.get(), "clientid")));
  if (!id.starts_with("w9-device")) return;
  std::string line =
      " id=" + id + field("k", json_integer_value(auth::member_of(json.get(), "connection")));
  const json_t* of = json.get();
  for (const char* name : {"conn_props", "User-Property", "c"}) of = auth::member_of(of, name);
  if (of != nullptr) line.append(" of=").append(auth::text_of(of));
  if (message.topic.contains("/state/")) return log("state", line);
  const bool is_member = client().starts_with("w9-group");
  log("presence",
      " w=" + (is_member ? "w9-group" : client()) + line + flag("d", message.dup || is_member));
}

void MqttConnection::on_message(const session::testing::Message& message) {
  if (config::names_presence(message.topic)) return on_presence(message);
  std::string line = field("m", std::strtoull(message.payload.c_str(), nullptr, 10)) +
                     " t=" + message.topic + field("q", static_cast<unsigned>(message.qos)) +
                     flag("d", message.dup) + flag("r", message.retain) +
                     flag("e", message.payload.empty());
  if (message.packet_id != 0) line += field("p", message.packet_id);
  if (message.expiry_s) line += field("x", *message.expiry_s);
  log("deliver", line);
  if (message.retain) {
    retained_topics.push_back(message.topic);
  } else {
    lag_ = history_.age(std::strtoull(message.payload.c_str(), nullptr, 10));
  }
  if (message.topic == session_.dies_of) return abort();
  if (session_.takes && session_.takes(message)) return;
  if (message.qos == QoS::exactly_once) {
    const bool first = session_.unreleased.insert(message.packet_id).second;
    if (first && !message.retain) {
      session_.newest[message.topic] = std::strtoull(message.payload.c_str(), nullptr, 10);
    }
  }
  if (message.qos != QoS::at_most_once)
    unacknowledged_.emplace_back(message.qos, message.packet_id);
  acknowledge();
}

void MqttConnection::acknowledge() {
  if (hangs_ || closed_) return;
  for (const auto& [qos, packet_id] : unacknowledged_) {
    const bool is_last = qos == QoS::at_least_once;
    log(is_last ? "ack" : "rec", field("p", packet_id));
    send(codec::ControlPacket(
        session::testing::ack_of(is_last ? PacketType::puback : PacketType::pubrec, packet_id)));
  }
  unacknowledged_.clear();
}

void MqttConnection::puback(std::uint16_t packet_id, ReasonCode reason) {
  codec::Ack ack = session::testing::ack_of(PacketType::puback, packet_id);
  ack.reason = reason;
  log("ack", field("p", packet_id) + field("rc", static_cast<unsigned>(reason)));
  send(codec::ControlPacket(ack));
}

void MqttConnection::refuse(const session::testing::Message& message) {
  codec::Ack ack = session::testing::ack_of(
      message.qos == QoS::exactly_once ? PacketType::pubrec : PacketType::puback,
      message.packet_id);
  ack.reason = ReasonCode::unspecified_error;
  log("ack", field("p", message.packet_id) + field("rc", static_cast<unsigned>(ack.reason)));
  send(codec::ControlPacket(ack));
}

void MqttConnection::set_hanging(bool hangs) {
  hangs_ = hangs;
  acknowledge();
}

void MqttConnection::on_packet(const codec::ControlPacket& packet) {
  if (const auto* connack = std::get_if<codec::Connack>(&packet)) {
    on_connack(*connack);
  } else if (const auto* ack = std::get_if<codec::Ack>(&packet)) {
    on_ack(*ack);
  } else if (const auto* suback = std::get_if<codec::Suback>(&packet)) {
    on_answer("suback", suback->packet_id, suback->reasons);
  } else if (const auto* unsuback = std::get_if<codec::Unsuback>(&packet)) {
    on_answer("unsuback", unsuback->packet_id, unsuback->reasons);
  } else if (const auto* disconnect = std::get_if<codec::Disconnect>(&packet)) {
    server_reason_ = static_cast<std::uint32_t>(disconnect->reason);
  }
}

void MqttConnection::on_connack(const codec::Connack& connack) {
  std::string line =
      field("rc", static_cast<unsigned>(connack.reason)) + field("sp", connack.session_present);
  if (connack.session_expiry_s) line += field("exp", *connack.session_expiry_s);
  log("connack", line);
  if (codec::is_error(connack.reason)) return;
  accepted_ = true;
  session_present_ = connack.session_present;
  window_ = connack.receive_maximum.value_or(65535);
  if (session_present_) {
    resume();
  } else {
    session_.forget();
  }
}

/// [MQTT-4.4.0-1]: resends unacknowledged messages in their original order.
void MqttConnection::resume() {
  for (const MqttSession::Outgoing& out : session_.outgoing) {
    if (out.released) {
      release(out);
      continue;
    }
    log("repub", field("m", out.message) + field("p", out.packet_id));
    session::testing::Publish again = out.publish;
    again.dup = true;
    send(again);
  }
}

void MqttConnection::release(const MqttSession::Outgoing& out) {
  log("pubrel", field("m", out.message));
  send(codec::ControlPacket(session::testing::ack_of(PacketType::pubrel, out.packet_id)));
}

void MqttConnection::on_ack(const codec::Ack& ack) {
  if (ack.type == PacketType::pubrel) {
    session_.unreleased.erase(ack.packet_id);
    log("rel", field("p", ack.packet_id));
    log("comp", field("p", ack.packet_id));
    send(codec::ControlPacket(session::testing::ack_of(PacketType::pubcomp, ack.packet_id)));
    return;
  }
  MqttSession::Outgoing* out = session_.find(ack.packet_id);
  if (out == nullptr) return;
  const char* name = ack.type == PacketType::puback   ? "puback"
                     : ack.type == PacketType::pubrec ? "pubrec"
                                                      : "pubcomp";
  log(name, field("m", out->message) + field("rc", static_cast<unsigned>(ack.reason)));
  if (session_.on_acked && !codec::is_error(ack.reason)) session_.on_acked(out->message);
  if (ack.type == PacketType::pubrec && !codec::is_error(ack.reason)) {
    out->released = true;
    release(*out);
    return;
  }
  if (!codec::is_error(ack.reason)) ++history_.acked;
  ++(codec::is_error(ack.reason) ? refused : acked);
  if (ack.reason_string) last_refusal = *ack.reason_string;
  std::erase_if(session_.outgoing,
                [&ack](const auto& one) { return one.packet_id == ack.packet_id; });
}

void MqttConnection::on_answer(const char* name, std::uint16_t packet_id,
                               const std::vector<ReasonCode>& reasons) {
  const auto found = operations_.find(packet_id);
  if (found == operations_.end()) return;
  const ReasonCode reason = reasons.empty() ? ReasonCode::success : reasons.front();
  log(name, field("s", found->second) + field("rc", static_cast<unsigned>(reason)));
  answers_[found->second] = reason;
  operations_.erase(found);
}

std::optional<ReasonCode> MqttConnection::answer(std::uint32_t operation) const {
  const auto found = answers_.find(operation);
  return found == answers_.end() ? std::nullopt : std::optional(found->second);
}

void MqttConnection::on_closed() { closed(true); }

void MqttConnection::closed(bool by_server) {
  if (std::exchange(closed_, true)) return;
  log("close", field("srv", by_server) + field("rc", server_reason_));
}

// -- output

void MqttConnection::publish(const std::string& topic, QoS qos, bool retain, bool empty,
                             std::optional<std::uint32_t> expiry_s) {
  const std::uint64_t message = history_.new_message();
  if (session_.version != Version::v5) expiry_s.reset();
  session::testing::Publish publish{.topic = topic,
                                    .payload = empty ? "" : std::to_string(message),
                                    .qos = qos,
                                    .retain = retain,
                                    .expiry_s = expiry_s};
  if (!empty) publish.payload.append(session_.padding, ' ');
  std::string line = field("m", message) + " t=" + topic + field("q", static_cast<unsigned>(qos)) +
                     flag("r", retain) + flag("e", empty);
  if (expiry_s) line += field("x", *expiry_s);
  if (qos != QoS::at_most_once) {
    publish.packet_id = session_.next_packet_id();
    session_.outgoing.push_back(
        {.packet_id = publish.packet_id, .message = message, .publish = publish});
    line += field("p", publish.packet_id);
  }
  log("pub", line);
  send(publish);
}

/// The packet id for a SUBSCRIBE or UNSUBSCRIBE. Counts down from 65535, to avoid the ids of
/// publishes.
std::uint16_t MqttConnection::operation_id(std::uint32_t operation) const {
  return static_cast<std::uint16_t>(65535 - operation % 20000);
}

std::uint32_t MqttConnection::subscribe(const std::string& filter,
                                        codec::SubscriptionOptions options, std::uint32_t id) {
  const std::uint32_t operation = ++last_operation_;
  if (session_.version != Version::v5) options = {.qos = options.qos};
  log("sub", field("s", operation) + " f=" + filter +
                 field("q", static_cast<unsigned>(options.qos)) + flag("nl", options.no_local) +
                 flag("rap", options.retain_as_published) +
                 field("rh", static_cast<unsigned>(options.retain_handling)));
  codec::Subscribe subscribe;
  subscribe.packet_id = operation_id(operation);
  subscribe.subscription_id = id;
  subscribe.entries.push_back({filter, options});
  operations_[subscribe.packet_id] = operation;
  send(codec::ControlPacket(subscribe));
  return operation;
}

std::uint32_t MqttConnection::unsubscribe(const std::string& filter) {
  const std::uint32_t operation = ++last_operation_;
  log("unsub", field("s", operation) + " f=" + filter);
  codec::Unsubscribe unsubscribe;
  unsubscribe.packet_id = operation_id(operation);
  unsubscribe.filters.push_back(filter);
  operations_[unsubscribe.packet_id] = operation;
  send(codec::ControlPacket(unsubscribe));
  return operation;
}

void MqttConnection::read_end(std::uint32_t operation) { log("readend", field("s", operation)); }

void MqttConnection::drained(Micros quiet) { log("drained", field("quiet", quiet / 1000)); }

void MqttConnection::disconnect(ReasonCode reason, std::optional<std::uint32_t> expiry_s) {
  if (!is_open()) return abort();
  if (session_.version != Version::v5) {
    reason = ReasonCode::success;
    expiry_s.reset();
  }
  std::string line = field("rc", static_cast<unsigned>(reason));
  if (expiry_s) line += field("exp", *expiry_s);
  log("disconnect", line);
  codec::Disconnect packet;
  packet.reason = reason;
  packet.session_expiry_s = expiry_s;
  send(codec::ControlPacket(packet));
  node_.close(socket_, false);
  closed(false);
}

void MqttConnection::abort() {
  if (closed_) return;
  node_.close(socket_, true);
  closed(false);
}

}  // namespace skald::sim
