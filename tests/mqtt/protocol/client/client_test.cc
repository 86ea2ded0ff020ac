// Tests the node's own MQTT client, and the operator tasks built on it. The tests in
// tests/mqtt/connectors/bridge also exercise this client.
#include "mqtt/protocol/client/client.h"

#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "mqtt/protocol/client/operator_task.h"

namespace skald::client::client_test {
namespace {

using codec::PacketType;
using codec::QoS;
using codec::ReasonCode;
constexpr codec::Version kV5 = codec::Version::v5;

std::string bytes_of(const codec::ControlPacket& packet) {
  std::string out;
  codec::encode(packet, kV5, out);
  return out;
}

std::string connack(ReasonCode reason = ReasonCode::success) {
  codec::Connack packet;
  packet.reason = reason;
  packet.server_keep_alive_s = 4;
  return bytes_of(packet);
}

std::string ack(PacketType type, ReasonCode reason = ReasonCode::success, std::uint16_t id = 1) {
  return bytes_of(codec::Ack{type, id, reason, {}, {}});
}

std::string suback(ReasonCode reason) { return bytes_of(codec::Suback{1, {reason}, {}, {}}); }

std::string message(const std::string& payload) {
  codec::PublishHead head;
  head.topic = "a/b";
  std::string out;
  codec::encode_publish_head(head, payload.size(), kV5, out);
  return out + payload;
}

/// Drives an OperatorTask: feeds it the broker's bytes, and inspects its output.
struct Run {
  explicit Run(OperatorTask::Request request) : task(std::move(request), 0) {}

  void receive(const std::string& bytes, std::uint64_t now_ms = 0) {
    task.received(in += bytes, now_ms);
  }
  /// True if the task's output since the last call begins with a packet of this type.
  bool sent(PacketType type) {
    const std::string out = std::exchange(task.output(), {});
    return !out.empty() && static_cast<PacketType>(static_cast<std::uint8_t>(out[0]) >> 4) == type;
  }
  std::string result() const {
    if (!task.result()) return "none";
    return task.result()->ok() ? **task.result() : "error: " + task.result()->error().message;
  }

  OperatorTask task;
  std::string in;
};

OperatorTask::Follow follow(std::vector<std::string>& shown) {
  return {"a/#", [&shown](const codec::PublishView& one) { shown.emplace_back(one.payload); }};
}

Client accepted() {
  Client client;
  codec::Connect packet;
  packet.version = kV5;
  client.connect(packet);
  BOOST_REQUIRE(client.read(connack()).kind == Event::Kind::accepted);
  client.output().clear();
  return client;
}

BOOST_AUTO_TEST_CASE(a_session_has_ended_when_the_client_is_accepted) {
  Run run(OperatorTask::EndSession{"a"});
  BOOST_TEST(run.sent(PacketType::connect));
  for (const char byte : connack()) run.receive(std::string(1, byte));  // one byte at a time
  BOOST_TEST(run.sent(PacketType::disconnect));
  run.task.closed("has closed the connection");
  BOOST_TEST(run.result() == "client a has no session any more");
}

BOOST_AUTO_TEST_CASE(refusals_ends_and_silence_are_told) {
  Run login(OperatorTask::EndSession{"a"});
  login.receive(connack(ReasonCode::quota_exceeded));
  BOOST_TEST(login.result() == "error: the node refuses it: quota_exceeded");
  std::vector<std::string> shown;
  Run filter(follow(shown));
  filter.receive(connack() + suback(ReasonCode::topic_filter_invalid));
  BOOST_TEST(filter.result() == "error: the node refuses it: topic_filter_invalid");
  Run cut(OperatorTask::EndSession{"a"});
  cut.task.closed("has closed the connection");
  BOOST_TEST(cut.result() == "error: the node: has closed the connection");
  Run silent(OperatorTask::EndSession{"a"});
  BOOST_TEST(silent.task.tick(OperatorTask::kTimeoutMs - 1));
  BOOST_TEST(silent.result() == "none");
  BOOST_TEST(!silent.task.tick(OperatorTask::kTimeoutMs));
  BOOST_TEST(silent.result() == "error: the node does not answer");
}

BOOST_AUTO_TEST_CASE(a_view_shows_messages_and_keeps_its_connection_alive) {
  std::vector<std::string> shown;
  Run run(follow(shown));
  run.receive(connack());
  BOOST_TEST(run.task.output().contains("a/#"));
  run.task.output().clear();
  const std::string bytes = suback(ReasonCode::success) + message("one") + message("two");
  run.receive(bytes.substr(0, 10));
  run.receive(bytes.substr(10));
  BOOST_TEST((shown == std::vector<std::string>{"one", "two"}));
  run.task.tick(0);
  run.task.tick(OperatorTask::kTimeoutMs);
  BOOST_TEST(run.sent(PacketType::pingreq));
  BOOST_TEST(run.result() == "none");
}

BOOST_AUTO_TEST_CASE(a_view_counts_a_flood) {
  std::vector<std::string> shown;
  Run run(follow(shown));
  run.receive(connack());
  for (int i = 0; i < 1000; ++i) run.receive(message("x"), 2000);
  BOOST_TEST(shown.size() == OperatorTask::kShownPerSecond);
  BOOST_TEST(run.task.take_left_out() == 1000 - OperatorTask::kShownPerSecond);
  run.receive(message("next second"), 3000);
  BOOST_TEST(shown.back() == "next second");
}

BOOST_AUTO_TEST_CASE(packet_ids_go_round_without_zero) {
  Client client = accepted();
  codec::PublishHead head;
  head.topic = "a";
  head.qos = QoS::at_least_once;
  for (unsigned i = 0; i < 0xFFFF; ++i) {
    client.request(head, "");
    client.read(ack(PacketType::puback, ReasonCode::success, static_cast<std::uint16_t>(i + 1)));
  }
  BOOST_TEST(client.open() == 0U);
  client.output().clear();
  client.request(head, "");
  BOOST_TEST(client.output() == std::string("\x32\x06\0\1a\0\1\0", 8));
}

BOOST_AUTO_TEST_CASE(acks_of_the_callers_packets_are_left_to_the_caller) {
  Client client = accepted();
  const Event event = client.read(ack(PacketType::pubrec, ReasonCode::success, 7));
  BOOST_TEST((event.kind == Event::Kind::ack && event.id == 7));
  BOOST_TEST(client.output().empty());
  BOOST_TEST(client.read(connack()).is_end());
}

}  // namespace
}  // namespace skald::client::client_test
