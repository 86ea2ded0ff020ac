// Tests the trace of one client. It must show the packets in both directions, and the messages that
// the client does not get.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/trace/tracer.h"
#include "mqtt/protocol/codec/reasons.h"
#include "tests/mqtt/broker/session/names.h"

namespace skald::session::tracing_test {
namespace {

struct Traced {
  explicit Traced(Version version = Version::v5) : peer(workspace, version) {
    tracer.read(subject, 0);
    workspace.tracer = &tracer;
  }
  /// Returns the trace lines added since the last call, each as "event PACKET id topic: reason".
  Lines read() {
    const trace::Tracer::Answer answer = tracer.read(subject, after);
    after = answer.last;
    Lines lines;
    for (const trace::Record& line : answer.lines) {
      std::string text = trace::name(line.what);
      if (line.packet != PacketType::reserved) text += std::string(" ") + name(line.packet);
      if (line.packet_id != 0) text += " " + std::to_string(line.packet_id);
      if (!line.topic.empty()) text += " " + line.topic;
      lines.push_back(text + (line.reason.empty() ? "" : ": " + line.reason));
    }
    return lines;
  }

  Workspace workspace;
  Peer peer;
  trace::Tracer tracer{peer.now_ms};
  const trace::Subject subject{"t", "c", ""};
  std::uint64_t after = 0;
};

BOOST_AUTO_TEST_SUITE(traced)

BOOST_AUTO_TEST_CASE(packets_of_both_directions) {
  for (const Version version : kVersions) {
    Traced traced(version);
    Peer& peer = traced.peer;
    peer.connect();
    BOOST_TEST((traced.read() == Lines{"received CONNECT: clean start", "sent CONNACK"}));
    peer.send(Publish{.topic = "a", .qos = kQoS1, .packet_id = 7});
    BOOST_TEST((traced.read() == Lines{"received PUBLISH 7 a", "sent PUBACK 7"}));
    peer.deliver({.topic = "b", .qos = kQoS1}, {.granted = kQoS1});
    peer.send_ack(PacketType::puback, 1);
    BOOST_TEST((traced.read() == Lines{"sent PUBLISH 1 b", "received PUBACK 1"}));
    peer.send(subscribe_of("x/#"));
    BOOST_TEST((traced.read().front().starts_with("received SUBSCRIBE ")));
    peer.send(codec::Pingreq{});
    BOOST_TEST((traced.read() == Lines{"received PINGREQ", "sent PINGRESP"}));
  }
}

BOOST_AUTO_TEST_CASE(aliases_are_shown_as_their_topics) {
  Traced traced;
  traced.peer.connect();
  traced.peer.send(Publish{.topic = "long", .topic_alias = 1});
  traced.read();
  traced.peer.send(Publish{.topic = "", .topic_alias = 1});
  BOOST_TEST(traced.read() == Lines{"received PUBLISH long"});
}

BOOST_AUTO_TEST_CASE(messages_that_the_client_does_not_get) {
  Traced traced;
  traced.workspace.limits.max_inflight = 1;
  traced.workspace.limits.max_queued_bytes = 1000;
  codec::Connect connect = connect_of(Version::v5);
  connect.maximum_packet_size = 600;
  traced.peer.connect(connect);
  traced.read();
  const auto deliver = [&](Publish publish) {
    publish.topic = "a";
    traced.peer.deliver(publish, {.granted = kQoS1});
    return traced.read();
  };
  const auto dropped = [](const Loss& loss) {
    return Lines{std::string("dropped a: ") + loss.words};
  };
  BOOST_TEST(deliver({.qos = kQoS1}) == Lines{"sent PUBLISH 1 a"});
  BOOST_TEST(deliver({.qos = kQoS1, .expiry_s = 1}).front().starts_with("queued a: "));
  BOOST_TEST(deliver({.payload = std::string(900, 'x'), .qos = kQoS1}) == dropped(kQueueFull));
  traced.peer.now_ms += 2000;
  traced.peer.send_ack(PacketType::puback, 1);
  BOOST_TEST((traced.read() == Lines{"received PUBACK 1", dropped(kExpired).front()}));
  BOOST_TEST(deliver({.payload = std::string(700, 'x'), .qos = kQoS1}) == dropped(kTooLarge));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::session::tracing_test
