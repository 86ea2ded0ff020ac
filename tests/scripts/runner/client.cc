#include "tests/scripts/runner/client.h"

#include <algorithm>
#include <map>

#include "mqtt/operations/admin/node.h"

namespace skald::script {

namespace {

using codec::PacketType;
using codec::QoS;

const std::map<std::string_view, PacketType> kAcks = {{"puback", PacketType::puback},
                                                      {"pubrec", PacketType::pubrec},
                                                      {"pubrel", PacketType::pubrel},
                                                      {"pubcomp", PacketType::pubcomp}};

QoS take_qos(Words& words, std::string_view option) {
  return static_cast<QoS>(words.number<unsigned>(option, 2).value_or(0));
}

codec::ReasonCode take_reason(Words& words) {
  return static_cast<codec::ReasonCode>(words.number<std::uint8_t>("--reason").value_or(0));
}

/// The codec would leave these out without a word.
void refuse_options_of_mqtt_5(const Words& words, codec::Version version) {
  for (const std::string option :
       {"--will-delay", "--will-expiry", "--receive-maximum", "--maximum-packet-size",
        "--topic-aliases", "--property", "--alias", "--content-type", "--response-topic",
        "--correlation", "--utf8", "--subscription", "--no-local", "--retain-as-published",
        "--retain-handling", "--reason", "--expiry"}) {
    if (version != codec::Version::v5 && words.has(option))
      throw ScriptError(option + " needs MQTT 5");
  }
}

}  // namespace

Client::Client(std::string name, sim::MqttNode& node, std::uint16_t loop, Words& words)
    : name_(std::move(name)),
      node_(node),
      certificate_(words.option("--certificate")),
      is_manual_(words.flag("--manual")),
      shows_limits_(words.flag("--show-limits")) {
  if (const auto ends = words.option("--ends-in")) {
    const auto ms = [](const std::string& text) { return Words::duration_in(text) / 1000; };
    const std::uint64_t ends_ms = node.machine_clock().wall_us() / 1000 + ms(*ends);
    const std::uint64_t begins_ms = ends_ms - ms(words.option("--valid").value_or("365d"));
    dates_ = {"CN=" + certificate_.value_or(name_), "CN=authority",
              static_cast<std::int64_t>(ends_ms / 1000), begins_ms,
              static_cast<std::int64_t>(begins_ms / 1000)};
  }
  const bool sends_connect = !words.flag("--silent");
  loop = words.number<std::uint16_t>("--loop").value_or(loop);
  choose_listener(words);
  const codec::Connect connect = connect_of(words);
  words.end();
  inbox_.emplace(version_);
  socket_ = node_.connect(loop, *this);
  if (socket_ == 0) lines_.push_back("the node accepts no connection");
  if (sends_connect) send(connect);
}

void Client::choose_listener(Words& words) {
  peer_ = MqttClientEnd::peer();
  peer_.address = words.option("--from").value_or(peer_.address);
  peer_.loopback = peer_.address.starts_with("127.") || peer_.address == "::1";
  file_ = node_.view().rules()->file;
  const auto& all = file_->options.listeners;
  const auto port = words.number<std::uint16_t>("--port");
  const auto listener =
      std::ranges::find_if(all, [&](auto& one) { return !port || one.port == *port; });
  if (listener == all.end()) throw ScriptError("no listener has that port");
  peer_.local_port = listener->port;
  peer_.set_listener(*listener);
}

codec::Connect Client::connect_of(Words& words) {
  const std::map<std::string, codec::Version> versions = {
      {"3.1", codec::Version::v31}, {"3.1.1", codec::Version::v311}, {"5", codec::Version::v5}};
  const auto version = versions.find(words.option("--version").value_or("5"));
  if (version == versions.end()) throw ScriptError("--version is 3.1, 3.1.1 or 5");
  version_ = version->second;
  codec::Connect packet =
      session::testing::connect_of(version_, words.option("--id").value_or(name_));
  packet.session_expiry_s = words.number<std::uint32_t>("--expiry").value_or(0);
  refuse_options_of_mqtt_5(words, version_);
  const bool resumes = words.flag("--resume") || packet.session_expiry_s != 0;
  packet.clean_start = words.flag("--clean") || !resumes;
  packet.bridge = words.flag("--bridge");
  packet.keep_alive_s = words.number<std::uint16_t>("--keep-alive").value_or(0);
  packet.user_name = words.option("--user");
  packet.password = words.option("--password");
  packet.receive_maximum =
      words.number<std::uint16_t>("--receive-maximum").value_or(packet.receive_maximum);
  packet.maximum_packet_size =
      words.number<std::uint32_t>("--maximum-packet-size").value_or(packet.maximum_packet_size);
  packet.topic_alias_maximum = words.number<std::uint16_t>("--topic-aliases").value_or(0);
  packet.request_response_information = words.flag("--response-information");
  packet.request_problem_information = !words.flag("--no-problem-information");
  packet.user_properties = take_user_properties(words, "--property");
  if (const auto topic = words.option("--will")) {
    packet.will = {*topic,
                   words.option("--will-payload").value_or(name_ + " is gone"),
                   take_properties(words, "--will-"),
                   words.number<std::uint32_t>("--will-expiry"),
                   words.number<std::uint32_t>("--will-delay").value_or(0),
                   take_qos(words, "--will-qos"),
                   words.flag("--will-retain")};
  }
  return packet;
}

// -- commands

bool Client::knows(std::string_view command) {
  constexpr std::string_view kOthers[] = {"publish", "subscribe",  "unsubscribe",
                                          "ping",    "disconnect", "drop",
                                          "stall",   "read",       "bytes"};
  return kAcks.contains(command) || std::ranges::count(kOthers, command) > 0;
}

void Client::run(const std::string& command, Words& words) {
  if (is_dropped_) throw ScriptError(name_ + " has dropped its connection; `connect` it again");
  refuse_options_of_mqtt_5(words, version_);
  is_dropped_ = command == "drop";
  if (command == "publish") publish(words);
  if (command == "subscribe") subscribe(words);
  if (command == "unsubscribe") unsubscribe(words);
  if (kAcks.contains(command)) acknowledge(kAcks.at(command), words);
  if (command == "ping") send(codec::Pingreq{});
  if (command == "disconnect") disconnect(words);
  if (command == "drop") node_.close(socket_, false);
  if (command == "stall" || command == "read") node_.set_reading(socket_, command == "read");
  if (command == "bytes") {
    std::string bytes;
    for (const std::string& word : words.rest()) {
      if (word.size() != 2) throw ScriptError("write each byte as two hexadecimal digits");
      bytes += static_cast<char>(Words::number_in("0x" + word));
    }
    send(Outgoing{bytes});
  }
  words.end();
}

void Client::publish(Words& words) {
  session::testing::Publish packet{
      .qos = take_qos(words, "--qos"),
      .dup = words.flag("--dup"),
      .retain = words.flag("--retain"),
      .topic_alias = words.number<std::uint16_t>("--alias").value_or(0),
      .expiry_s = words.number<std::uint32_t>("--expiry"),
      .properties = take_properties(words, "--")};
  const auto id = words.number<std::uint16_t>("--packet-id");
  const auto size = words.number<std::uint32_t>("--size");
  packet.topic = words.next("the topic");
  packet.payload = size ? words.next().value_or("") : words.next("the payload");
  if (size) packet.payload.resize(*size, '.');
  const bool is_acked = packet.qos != QoS::at_most_once;
  if (is_acked) packet.packet_id = id ? *id : next_id();
  send(Outgoing{bytes_of(packet, version_), is_acked && !is_manual_});
}

void Client::subscribe(Words& words) {
  const codec::SubscriptionOptions options{
      take_qos(words, "--qos"), words.flag("--no-local"), words.flag("--retain-as-published"),
      static_cast<codec::RetainHandling>(
          words.number<unsigned>("--retain-handling", 2).value_or(0))};
  codec::Subscribe packet{next_id(),
                          words.number<std::uint32_t>("--subscription").value_or(0),
                          {},
                          take_user_properties(words, "--property")};
  packet.entries.push_back({words.next("the filter"), options});
  while (const auto filter = words.next()) packet.entries.push_back({*filter, options});
  send(packet);
}

void Client::unsubscribe(Words& words) {
  codec::Unsubscribe packet{next_id(), {words.next("the filter")}, {}};
  while (const auto filter = words.next()) packet.filters.push_back(*filter);
  send(packet);
}

void Client::acknowledge(PacketType type, Words& words) {
  codec::Ack ack{type, 0, take_reason(words), words.option("--reason-string"), {}};
  const bool answers_message = type == PacketType::puback || type == PacketType::pubrec;
  if (const auto id = words.next()) {
    ack.packet_id = static_cast<std::uint16_t>(Words::number_in(*id, UINT16_MAX));
  } else if (answers_message && !unanswered_.empty()) {
    ack.packet_id = unanswered_.front();
  } else {
    throw ScriptError("the packet id is missing, and no message of " + name_ + " waits for this");
  }
  if (answers_message) std::erase(unanswered_, ack.packet_id);
  send(ack);
}

/// The client leaves it to the broker to close the connection, so it sees all that was sent.
void Client::disconnect(Words& words) {
  send(codec::Disconnect{take_reason(words), words.number<std::uint32_t>("--expiry"), {}, {}, {}});
}

// -- the connection

std::uint16_t Client::next_id() { return last_id_ = last_id_ == UINT16_MAX ? 1 : last_id_ + 1; }

void Client::send(const codec::ControlPacket& packet) {
  send(Outgoing{session::testing::bytes_of(packet, version_)});
}

void Client::send(Outgoing packet) {
  outgoing_.push_back(std::move(packet));
  flush();
}

void Client::flush() {
  for (; !outgoing_.empty(); outgoing_.pop_front()) {
    if (outgoing_.front().needs_window && in_flight_ >= window_) return;
    in_flight_ += outgoing_.front().needs_window;
    node_.write(socket_, std::move(outgoing_.front().bytes));
  }
}

void Client::on_bytes(std::string_view bytes) {
  is_active_ = true;
  inbox_->feed(bytes);
  for (const session::testing::Received& packet : inbox_->take()) {
    const std::string text = packet_text(packet, {is_manual_, shows_limits_});
    if (is_manual_ || text != "PUBREL") lines_.push_back(text);
    answer(packet);
  }
  if (!inbox_->fault().empty()) lines_.push_back("MALFORMED: " + inbox_->fault());
  flush();
}

void Client::answer(const session::testing::Received& received) {
  const auto reply = [this](PacketType type, std::uint16_t id) {
    node_.write(socket_, session::testing::bytes_of(session::testing::ack_of(type, id), version_));
  };
  if (const auto* message = std::get_if<session::testing::Message>(&received)) {
    if (message->qos == QoS::at_most_once) return;
    if (is_manual_) return unanswered_.push_back(message->packet_id);
    return reply(message->qos == QoS::at_least_once ? PacketType::puback : PacketType::pubrec,
                 message->packet_id);
  }
  const auto& packet = std::get<codec::ControlPacket>(received);
  if (const auto* connack = std::get_if<codec::Connack>(&packet))
    window_ =
        connack->receive_maximum.value_or(version_ == codec::Version::v5 ? UINT16_MAX : window_);
  const auto* ack = std::get_if<codec::Ack>(&packet);
  if (ack == nullptr || is_manual_) return;
  if (ack->type == PacketType::pubrel) return reply(PacketType::pubcomp, ack->packet_id);
  if (ack->type == PacketType::pubrec && !codec::is_error(ack->reason))
    return reply(PacketType::pubrel, ack->packet_id);
  in_flight_ -= std::min<std::size_t>(in_flight_, 1);
}

void Client::on_closed() { lines_.push_back("closed"); }

}  // namespace skald::script
