// Tests the PUBLISH packets that a session sends: encoding, identifiers, topic aliases and sizes.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/codec/encoder.h"
#include "tests/mqtt/broker/session/names.h"

namespace skald::session::delivery_test {
namespace {

using Outcome = Session::Outcome;

BOOST_AUTO_TEST_SUITE(delivery)

/// Forwards a PUBLISH between all combinations of MQTT version and QoS. Only fields that the
/// receiver's version lacks may be lost.
BOOST_AUTO_TEST_CASE(every_version_and_qos_to_every_other) {
  const std::string properties("\x01\x01\x26\x00\x01k\x00\x01v", 9);
  for (const Version from : kVersions) {
    for (const Version to : kVersions) {
      for (int published = 0; published < 3; ++published) {
        for (int granted = 0; granted < 3; ++granted) {
          for (const std::size_t size : {0U, 5U, 2047U, 2048U, 70'000U}) {
            for (const bool expires : {false, true}) {
              const bool rich = from == Version::v5;
              Workspace workspace;
              Peer source(workspace, from);
              Peer sink(workspace, to);
              source.connect();
              sink.connect();
              WireForms forms;
              source.on_event = [&](Session::Event event) {
                BOOST_REQUIRE(event == Session::Event::publish);
                forms.reset(workspace.publication, source.now_ms + 1500);
                BOOST_REQUIRE(sink.session.deliver(forms, {.granted = static_cast<QoS>(granted),
                                                           .retain = true}) == Outcome::sent);
                source.session.acknowledge(ReasonCode::success);
                workspace.publication.shared = {};
              };
              Publish publish{.topic = "a/b",
                              .payload = std::string(size, 'p'),
                              .qos = static_cast<QoS>(published)};
              publish.packet_id = published > 0 ? 0x1234 : 0;
              publish.dup = published > 0;
              if (rich) publish.properties = properties;
              if (rich && expires) publish.expiry_s = 10;
              source.send(publish);
              const auto packets = sink.received_packets();
              BOOST_REQUIRE_EQUAL(sink.inbox.fault(), "");
              BOOST_REQUIRE_EQUAL(packets.size(), 1U);
              const auto& message = std::get<Message>(packets[0]);
              const int qos = std::min(published, granted);
              BOOST_REQUIRE_EQUAL(static_cast<int>(message.qos), qos);
              BOOST_REQUIRE_EQUAL(message.packet_id, qos > 0 ? 1 : 0);
              BOOST_REQUIRE_EQUAL(message.topic, "a/b");
              BOOST_REQUIRE(message.payload == publish.payload);
              BOOST_REQUIRE(!message.dup);  // [MQTT-3.3.1-3]
              BOOST_REQUIRE(message.retain);
              const bool both = rich && to == Version::v5;
              BOOST_REQUIRE(message.properties == (both ? properties : ""));
              // The forwarded message carries the remaining expiry interval [MQTT-3.3.2-6].
              BOOST_REQUIRE_EQUAL(message.expiry_s.value_or(0), both && expires ? 9U : 0U);
            }
          }
        }
      }
    }
  }
}

/// Receivers share the encoded bytes of a publication, but each must get its own header flags and
/// packet id.
BOOST_AUTO_TEST_CASE(receivers_do_not_disturb_each_other) {
  Workspace workspace;
  std::vector<std::unique_ptr<Peer>> peers;
  for (const Version version : kVersions) {
    for (int i = 0; i < 3; ++i) {
      peers.push_back(std::make_unique<Peer>(workspace, version));
      peers.back()->connect();
    }
  }
  for (const std::size_t size : {10U, 5000U}) {
    const std::string payload(size, 'p');
    mqtt::PublicationView publication;
    publication.info.qos = kQoS2;
    publication.tenant = "t";
    publication.topic = "a";
    publication.payload = payload;
    WireForms forms;
    forms.reset(publication, 1);
    for (std::size_t i = 0; i < peers.size(); ++i) {
      peers[i]->session.deliver(forms, {.granted = static_cast<QoS>(i % 3), .retain = i % 2 == 0});
    }
    for (std::size_t i = 0; i < peers.size(); ++i) {
      const auto packets = peers[i]->received_packets();
      BOOST_REQUIRE_EQUAL(packets.size(), 1U);
      const auto& message = std::get<Message>(packets[0]);
      BOOST_TEST(static_cast<std::size_t>(message.qos) == i % 3);
      BOOST_TEST(message.retain == (i % 2 == 0));
      BOOST_TEST((message.payload == payload));
    }
  }
}

BOOST_AUTO_TEST_CASE(subscription_ids) {
  const std::uint32_t ids[] = {1, 200, 268'435'455};
  for (const Version version : kVersions) {
    Workspace workspace;
    Peer peer(workspace, version);
    peer.connect();
    peer.deliver({.topic = "a", .qos = kQoS1}, {.granted = kQoS1, .subscription_ids = ids});
    BOOST_TEST(peer.received() == Lines{version == Version::v5
                                            ? "PUBLISH q1 #1 a=x ids=1,200,268435455"
                                            : "PUBLISH q1 #1 a=x"});
  }
}

BOOST_AUTO_TEST_CASE(topic_aliases_out) {
  Workspace workspace;
  workspace.limits.topic_alias_maximum_out = 2;
  struct Case {
    std::uint16_t maximum;
    Lines expected;
  };
  const Case cases[] = {
      {0, {"PUBLISH q0 a=x", "PUBLISH q0 a=x", "PUBLISH q0 b=x", "PUBLISH q0 c=x"}},
      {1,
       {"PUBLISH q0 a=x alias=1", "PUBLISH q0 a=x by alias=1", "PUBLISH q0 b=x", "PUBLISH q0 c=x"}},
      {9,
       {"PUBLISH q0 a=x alias=1", "PUBLISH q0 a=x by alias=1", "PUBLISH q0 b=x alias=2",
        "PUBLISH q0 c=x"}},
  };
  for (const Case& one : cases) {
    Peer peer(workspace, Version::v5);
    codec::Connect connect = connect_of(Version::v5);
    connect.topic_alias_maximum = one.maximum;
    peer.connect(connect);
    for (const char* topic : {"a", "a", "b", "c"}) peer.deliver({.topic = topic}, {});
    BOOST_TEST(peer.received() == one.expected);
  }
}

/// Tests the client's Maximum Packet Size [MQTT-3.1.2-24] with every message size near the limit.
/// No packet may exceed the limit, and every packet that fits must be sent.
BOOST_AUTO_TEST_CASE(maximum_packet_size_out) {
  const std::uint32_t ids[] = {77};
  for (const std::uint32_t maximum : {40U, 129U, 130U, 131U, 140U, 300U, 16'386U, 16'390U}) {
    for (const std::uint16_t aliases : {std::uint16_t{0}, std::uint16_t{5}}) {
      for (const bool with_ids : {false, true}) {
        std::size_t largest = 0;
        std::size_t smallest_dropped = SIZE_MAX;
        Workspace workspace;
        for (std::size_t size = maximum - 30; size <= maximum; ++size) {
          Peer peer(workspace, Version::v5);
          codec::Connect connect = connect_of(Version::v5);
          connect.maximum_packet_size = maximum;
          connect.topic_alias_maximum = aliases;
          peer.connect(connect);
          Delivery delivery{.granted = kQoS1};
          if (with_ids) delivery.subscription_ids = ids;
          for (int again = 0; again < 2; ++again) {
            const Outcome outcome = peer.deliver(
                {.topic = "to", .payload = std::string(size, 'p'), .qos = kQoS1}, delivery);
            const auto packets = peer.received_packets();
            BOOST_REQUIRE_EQUAL(peer.inbox.fault(), "");
            BOOST_REQUIRE_EQUAL(packets.size(), outcome == Outcome::sent ? 1U : 0U);
            if (outcome == Outcome::sent) {
              const auto& message = std::get<Message>(packets[0]);
              BOOST_REQUIRE_EQUAL(message.topic, "to");
              BOOST_REQUIRE_LE(message.size, maximum);
              largest = std::max(largest, message.size);
            } else if (again == 0) {
              smallest_dropped = std::min(smallest_dropped, size);
            }
          }
          peer.send(codec::ControlPacket(codec::Pingreq{}));
          BOOST_REQUIRE(peer.received() == Lines{"PINGRESP"});
        }
        BOOST_TEST_CONTEXT("maximum " << maximum << " aliases " << aliases << " ids " << with_ids) {
          // Allow one byte of slack. Some packet sizes are impossible, because the size jumps by
          // two when the Remaining Length field grows by a byte.
          BOOST_TEST(largest + 1 >= maximum);
          const std::size_t header = maximum - 2 <= 127 ? 2 : maximum - 3 <= 16'383 ? 3 : 4;
          const std::size_t fixed = header + 4 + 2 + 1 + (with_ids ? 2U : 0U);
          BOOST_TEST(smallest_dropped + fixed + 1 >= maximum);
        }
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(reason_strings_only_where_they_fit) {
  for (const std::uint32_t maximum : {2U, 3U, 10U, 20U, 30U, 1000U}) {
    Workspace workspace;
    Peer peer(workspace, Version::v5);
    codec::Connect connect = connect_of(Version::v5);
    connect.maximum_packet_size = maximum;
    peer.auto_accept = false;
    peer.send(codec::ControlPacket(connect));
    peer.session.refuse(ReasonCode::banned, End::administrative, "a reason of some length");
    const std::string bytes = testing::take_bytes(peer.session.output());
    BOOST_TEST(bytes.size() <= maximum);
    if (maximum >= 10) BOOST_TEST(!bytes.empty());
    if (maximum == 1000) BOOST_TEST(bytes.contains("a reason of some"));
    // A client whose Maximum Packet Size is too small for CONNACK or SUBACK is closed, not left
    // waiting.
    Peer second(workspace, Version::v5);
    second.send(codec::ControlPacket(connect));
    BOOST_TEST(second.session.output().size() <= maximum);
    if (second.session.output().empty()) {
      BOOST_TEST((second.session.end() == End::packet_too_large));
      continue;
    }
    second.received();
    second.session.subscribed(1, std::vector<ReasonCode>(40, ReasonCode::success));
    BOOST_TEST(second.session.output().size() <= maximum);
    const bool closed = second.session.state() == Session::State::closed;
    BOOST_TEST(closed == (maximum < 45));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::session::delivery_test
