// Tests the connection that the publishes of operators share.
#include "mqtt/client/publisher.h"

#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

namespace skald::client::publisher_test {
namespace {

using codec::PacketType;
using codec::QoS;
using codec::ReasonCode;

struct Run {
  /// Adds a request with one message of each QoS.
  void add(std::vector<QoS> levels, bool lingers = true, std::uint64_t now_ms = 0) {
    std::vector<Publisher::Message> messages;
    for (const QoS qos : levels) messages.push_back({.topic = "a", .payload = "x", .qos = qos});
    const auto note = [this](const std::vector<Publisher::Outcome>& outcomes) {
      for (const Publisher::Outcome& one : outcomes)
        told += codec::is_error(one.reason) ? 'E' : "-usA"[static_cast<int>(one.state)];
      told += ' ';
    };
    publisher.add(std::move(messages), lingers, note, now_ms);
  }
  void receive(const codec::ControlPacket& packet) {
    std::string in;
    codec::encode(packet, codec::Version::v5, in);
    publisher.received(in);
  }
  void accept(std::uint16_t window = 100) {
    codec::Connack connack;
    connack.receive_maximum = window;
    BOOST_TEST(sent() == "1");
    receive(connack);
  }
  void ack(PacketType type, std::uint16_t id, ReasonCode reason = ReasonCode::success) {
    receive(codec::Ack{type, id, reason, {}, {}});
  }
  /// The types of the packets since the last call, as hexadecimal digits.
  std::string sent() {
    std::string types;
    const std::string all = std::exchange(publisher.output(), {});
    for (std::string_view rest = all; !rest.empty();) {
      const codec::Frame frame = codec::next_frame(rest, rest.size()).frame;
      types += "0123456789ABCDEF"[static_cast<int>(frame.type())];
      rest.remove_prefix(frame.bytes.size());
    }
    return types;
  }

  Publisher publisher;
  /// A word for each finished request, with a letter for each message: - unsent, u unanswered,
  /// s sent, A acknowledged, E refused.
  std::string told;
};

BOOST_AUTO_TEST_SUITE(publisher)

BOOST_FIXTURE_TEST_CASE(each_message_has_its_own_outcome, Run) {
  add({QoS::at_most_once, QoS::exactly_once, QoS::at_least_once});
  add({QoS::at_least_once});
  accept();
  BOOST_TEST(sent() == "3333");
  ack(PacketType::pubrec, 1);
  ack(PacketType::puback, 2, ReasonCode::quota_exceeded);
  ack(PacketType::puback, 3);
  BOOST_TEST(sent() == "6");
  BOOST_TEST(told == "A ");
  ack(PacketType::pubcomp, 1);
  BOOST_TEST(told == "A sAE ");
}

BOOST_FIXTURE_TEST_CASE(a_timeout_tells_what_was_never_sent, Run) {
  add({QoS::at_least_once, QoS::at_least_once, QoS::at_least_once});
  add({QoS::at_least_once}, true, 5000);
  accept(2);
  BOOST_TEST(sent() == "33");
  publisher.tick(Publisher::kTimeoutMs);
  BOOST_TEST(told == "uu- ");
  ack(PacketType::puback, 1);  // too late
  BOOST_TEST(sent() == "3");
  publisher.closed();
  BOOST_TEST(told == "uu- u ");
}

BOOST_FIXTURE_TEST_CASE(the_connection_lingers_only_on_request, Run) {
  add({QoS::at_most_once});
  accept();
  BOOST_TEST(sent() == "3");
  publisher.tick(Publisher::kLingerMs - 1);
  BOOST_TEST(sent() == "");
  publisher.tick(Publisher::kLingerMs);
  BOOST_TEST(sent() == "E");
  BOOST_TEST(!publisher.is_open());
  Run once;
  once.add({QoS::at_most_once}, false);
  once.accept();
  BOOST_TEST(once.sent() == "3E");
}

BOOST_FIXTURE_TEST_CASE(a_refused_connection_refuses_all_messages, Run) {
  add({QoS::at_most_once, QoS::at_least_once});
  codec::Connack connack;
  connack.reason = ReasonCode::quota_exceeded;
  receive(connack);
  BOOST_TEST(told == "EE ");
  BOOST_TEST(!publisher.is_open());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::client::publisher_test
