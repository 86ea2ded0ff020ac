// Tests outgoing publishes that have to wait, because the send window is full or the socket is
// slow.
#include <boost/test/unit_test.hpp>
#include <deque>

#include "config/base/random.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/codec/encoder.h"
#include "tests/mqtt/broker/session/names.h"

namespace skald::session::window_test {
namespace {

using Outcome = Session::Outcome;

Publish numbered(std::uint64_t number, QoS qos = kQoS1) {
  return {.payload = std::to_string(number), .qos = qos};
}

BOOST_AUTO_TEST_SUITE(window)

BOOST_AUTO_TEST_CASE(qos1_and_qos2_flows) {
  for (const Version version : kVersions) {
    const bool v5 = version == Version::v5;
    Workspace workspace;
    Peer peer(workspace, version);
    peer.connect();
    peer.deliver(numbered(1, kQoS1), {.granted = kQoS2});
    peer.deliver(numbered(2, kQoS2), {.granted = kQoS2});
    BOOST_TEST(peer.received() == (Lines{"PUBLISH q1 #1 t=1", "PUBLISH q2 #2 t=2"}));
    peer.send_ack(PacketType::pubrec, 1);  // the wrong type of ack
    BOOST_TEST(peer.received() == Lines{v5 ? "PUBREL 1 0x92" : "PUBREL 1"});
    peer.send_ack(PacketType::puback, 2);
    peer.send_ack(PacketType::pubcomp, 2);
    BOOST_TEST(peer.received().empty());
    peer.send_ack(PacketType::puback, 1);
    peer.send_ack(PacketType::puback, 1);
    peer.send_ack(PacketType::pubrec, 2);
    peer.send_ack(PacketType::pubrec, 2);  // a repeated PUBREC is answered again
    BOOST_TEST(peer.received() == (Lines{"PUBREL 2", "PUBREL 2"}));
    peer.send_ack(PacketType::pubcomp, 2);
    peer.send_ack(PacketType::pubrec, 2);
    BOOST_TEST(peer.received() == Lines{v5 ? "PUBREL 2 0x92" : "PUBREL 2"});
    BOOST_TEST(workspace.counters.unknown_packet_ids == 5U);
  }
}

BOOST_AUTO_TEST_CASE(window_and_queue) {
  for (const Version version : kVersions) {
    Workspace workspace;
    workspace.limits.max_inflight = version == Version::v5 ? 100 : 3;
    Peer peer(workspace, version);
    codec::Connect connect = connect_of(version);
    connect.receive_maximum = 3;
    peer.connect(connect);
    for (std::uint64_t i = 1; i <= 8; ++i) {
      const Outcome outcome =
          peer.deliver(numbered(i, i % 2 == 0 ? kQoS2 : kQoS1), {.granted = kQoS2});
      BOOST_TEST((outcome == (i <= 3 ? Outcome::sent : Outcome::queued)));
    }
    BOOST_TEST((peer.deliver(numbered(99, kQoS0), {}) == Outcome::sent));  // needs no window slot
    BOOST_TEST(peer.received() == (Lines{"PUBLISH q1 #1 t=1", "PUBLISH q2 #2 t=2",
                                         "PUBLISH q1 #3 t=3", "PUBLISH q0 t=99"}));
    peer.send_ack(PacketType::puback, 3);
    BOOST_TEST(peer.received() == Lines{"PUBLISH q2 #4 t=4"});
    peer.send_ack(PacketType::pubrec, 2);
    // Message 2 keeps its window slot until PUBCOMP.
    BOOST_TEST(peer.received() == Lines{"PUBREL 2"});
    peer.send_ack(PacketType::pubcomp, 2);
    BOOST_TEST(peer.received() == Lines{"PUBLISH q1 #5 t=5"});
    if (version == Version::v5) {
      // An ack with an error code also frees the window slot.
      peer.send_ack(PacketType::puback, 1, ReasonCode::unspecified_error);
      peer.send_ack(PacketType::pubrec, 4, ReasonCode::quota_exceeded);
      BOOST_TEST(peer.received() == (Lines{"PUBLISH q2 #6 t=6", "PUBLISH q1 #7 t=7"}));
      BOOST_TEST(workspace.counters.dropped[mqtt::Drop::by_client] == 2U);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_full_queue_ends_the_session_unless_its_limit_is_set) {
  for (const bool is_set : {false, true}) {
    Workspace workspace;
    workspace.closes_when_full = true;
    workspace.limits.max_inflight = 1;
    workspace.limits.max_queued_bytes = 1024;
    workspace.limits.caps_bytes = is_set;
    Peer peer(workspace, Version::v5);
    peer.connect();
    for (std::uint64_t i = 1; i <= 100; ++i) peer.deliver(numbered(i), {.granted = kQoS1});
    BOOST_TEST((peer.session.end() == (is_set ? End::none : End::quota)));
    BOOST_TEST((workspace.counters.dropped[mqtt::Drop::queue_full] > 1) == is_set);
  }
}

BOOST_AUTO_TEST_CASE(queue_limits) {
  Workspace workspace;
  workspace.limits.max_inflight = 1;
  workspace.limits.max_queued_messages = 4;
  Peer peer(workspace, Version::v311);
  peer.connect();
  peer.session.set_slow(true);
  for (std::uint64_t i = 1; i <= 7; ++i) {
    const Outcome outcome = peer.deliver(numbered(i), {.granted = kQoS1});
    BOOST_TEST((outcome == (i == 1 ? Outcome::sent : i <= 5 ? Outcome::queued : Outcome::dropped)));
    BOOST_TEST(peer.session.behind() == (i >= 4));
  }
  BOOST_TEST(workspace.counters.dropped[mqtt::Drop::queue_full] == 2U);
  BOOST_TEST(workspace.counters.deliveries_queued == 4U);
  for (std::uint16_t id = 1; id <= 4; ++id) peer.send_ack(PacketType::puback, id);
  BOOST_TEST(peer.received().back() == "PUBLISH q1 #5 t=5");
  BOOST_TEST(!peer.session.behind());
  // Back-pressure blocks the publishers, but some of their messages are already on the way. These
  // messages are queued even if that exceeds the limit.
  Peer waited_for(workspace, Version::v311);
  waited_for.connect();
  for (std::uint64_t i = 1; i <= 7; ++i) {
    const Outcome outcome = waited_for.deliver(numbered(i), {.granted = kQoS1});
    BOOST_TEST((outcome == (i == 1 ? Outcome::sent : Outcome::queued)));
  }
  // Now test the queue's limit in bytes.
  workspace.limits.max_queued_messages = 1000;
  workspace.limits.max_queued_bytes = 1000;
  Peer second(workspace, Version::v311);
  second.connect();
  second.deliver(numbered(0), {.granted = kQoS1});
  std::uint64_t queued = 0;
  for (int i = 0; i < 100; ++i) {
    if (second.deliver({.payload = std::string(100, 'p'), .qos = kQoS1}, {.granted = kQoS1}) ==
        Outcome::queued) {
      ++queued;
    }
  }
  BOOST_TEST(queued > 0U);
  BOOST_TEST(queued < 10U);
  BOOST_TEST(second.session.behind());
}

/// Permissions that the test can change while messages are queued.
struct Rights final : ReceiveRights {
  std::string forbidden;
  std::string unknown;
  void report_withheld(const Session&, std::string_view) override {}
  bool acks_reserved(const Session&, std::string_view) override { return false; }
  auth::Decision decide_delivery(const Session&, std::string_view topic) override {
    if (topic == unknown) return auth::Decision::unknown;
    return topic == forbidden ? auth::Decision::denied : auth::Decision::allowed;
  }
};

BOOST_AUTO_TEST_CASE(messages_of_unknown_right_wait_in_their_order) {
  Workspace workspace;
  Rights rights;
  workspace.receive_rights = &rights;
  Peer peer(workspace, Version::v5);
  peer.connect();
  peer.session.set_restricted(true);
  const auto send = [&peer](const std::string& topic, const char* payload, codec::QoS qos) {
    return peer.deliver({.topic = topic, .payload = payload, .qos = qos}, {.granted = qos});
  };
  rights.unknown = "a";
  BOOST_TEST((send("a", "1", codec::QoS::at_most_once) == Outcome::queued));
  BOOST_TEST((send("a", "2", kQoS1) == Outcome::queued));
  BOOST_TEST(!peer.session.drained(0));
  rights.unknown = "";
  // This message queues behind the earlier ones.
  BOOST_TEST((send("a", "3", codec::QoS::at_most_once) == Outcome::queued));
  peer.session.set_restricted(false);  // as if a configuration reload had lifted the restrictions
  BOOST_TEST((send("a", "4", codec::QoS::at_most_once) == Outcome::queued));
  peer.session.rights_known();
  BOOST_TEST(peer.session.drained(0));
  const Lines got = peer.received();
  BOOST_REQUIRE_EQUAL(got.size(), 4U);
  for (std::size_t i = 0; i < 4; ++i) BOOST_TEST(got[i].ends_with("a=" + std::to_string(i + 1)));
  BOOST_TEST((send("a", "5", codec::QoS::at_most_once) == Outcome::sent));
  BOOST_TEST(workspace.delivery_memory.held() == 0U);
}

BOOST_AUTO_TEST_CASE(rights_are_asked_when_a_message_comes_and_when_it_leaves_the_queue) {
  Workspace workspace;
  Rights rights;
  workspace.receive_rights = &rights;
  workspace.limits.max_inflight = 1;
  Peer peer(workspace, Version::v5);
  peer.connect();
  const auto send = [&peer](const std::string& topic) {
    return peer.deliver({.topic = topic, .payload = "x", .qos = kQoS1}, {.granted = kQoS1});
  };
  rights.forbidden = "secret";
  // Permissions are not checked for an unrestricted session.
  BOOST_TEST((send("secret") == Outcome::sent));
  peer.session.set_restricted(true);
  BOOST_TEST((send("secret") == Outcome::dropped));
  BOOST_TEST((send("first") == Outcome::queued));
  BOOST_TEST((send("second") == Outcome::queued));
  rights.forbidden = "first";
  peer.received();
  peer.send_ack(PacketType::puback, 1);
  BOOST_TEST(peer.received() == (Lines{"PUBLISH q1 #2 second=x"}));
  BOOST_TEST(workspace.counters.dropped[mqtt::Drop::not_authorized] == 2U);
}

BOOST_AUTO_TEST_CASE(expiry_in_the_queue) {
  Workspace workspace;
  workspace.limits.max_inflight = 1;
  Peer peer(workspace, Version::v5);
  peer.connect();
  peer.deliver(numbered(1), {.granted = kQoS1});
  Publish brief = numbered(2);
  brief.expiry_s = 5;
  peer.deliver(brief, {.granted = kQoS1});
  Publish longer = numbered(3);
  longer.expiry_s = 60;
  peer.deliver(longer, {.granted = kQoS1, .retain = true});
  peer.received();
  peer.now_ms += 5000;
  peer.send_ack(PacketType::puback, 1);
  BOOST_TEST(peer.received() == Lines{"PUBLISH q1 #2 t=3 retain expiry=55"});
  BOOST_TEST(workspace.counters.dropped[mqtt::Drop::expired] == 1U);
}

BOOST_AUTO_TEST_CASE(slow_receivers_and_qos0) {
  Workspace workspace;
  workspace.now_ms = 1;
  workspace.limits.output_high_water_bytes = 1000;
  workspace.limits.output_max_bytes = 3000;
  Peer peer(workspace, Version::v311);
  peer.connect();
  const Publish publish{.payload = std::string(400, 'p')};
  for (int i = 0; i < 3; ++i) peer.deliver(publish, {});
  BOOST_TEST(peer.session.behind());
  // The receiver has fallen behind, but the message is not dropped. The broker applies
  // back-pressure to the publishers instead.
  BOOST_TEST((peer.deliver(publish, {}) == Outcome::sent));
  for (int i = 0; i < 10; ++i) peer.deliver(publish, {});
  BOOST_TEST(peer.session.output().size() < 3500U);
  BOOST_TEST(peer.session.queued() == 6U);
  workspace.now_ms += 10'000;
  BOOST_TEST((peer.deliver(publish, {}) == Outcome::dropped));
  BOOST_TEST(workspace.counters.dropped[mqtt::Drop::qos0_slow] == 1U);
  BOOST_TEST(peer.received().size() == 8U);
  BOOST_TEST(peer.session.drained(peer.now_ms));
  BOOST_TEST(peer.received().size() == 6U);
  BOOST_TEST(!peer.session.behind());
}

/// A message is queued because the output buffer is full. It must be sent when the socket drains,
/// because no ack is outstanding that could trigger the send.
BOOST_AUTO_TEST_CASE(queue_moves_when_the_socket_does) {
  Workspace workspace;
  workspace.limits.output_high_water_bytes = 1000;
  workspace.limits.output_max_bytes = 3000;
  Peer peer(workspace, Version::v311);
  peer.connect();
  for (int i = 0; i < 8; ++i) peer.deliver({.payload = std::string(400, 'p')}, {});
  BOOST_TEST((peer.deliver(numbered(1), {.granted = kQoS1}) == Outcome::queued));
  BOOST_TEST((peer.deliver(numbered(2), {.granted = kQoS1}) == Outcome::queued));
  peer.received();
  // The socket has room again, but this message must not overtake the queued ones.
  BOOST_TEST((peer.deliver(numbered(3), {.granted = kQoS1}) == Outcome::queued));
  BOOST_TEST(peer.session.drained(peer.now_ms));
  BOOST_TEST(peer.received() ==
             (Lines{"PUBLISH q1 #1 t=1", "PUBLISH q1 #2 t=2", "PUBLISH q1 #3 t=3"}));
  BOOST_TEST(!peer.session.drained(peer.now_ms));
  BOOST_TEST((peer.deliver(numbered(4), {.granted = kQoS1}) == Outcome::sent));
}

BOOST_AUTO_TEST_CASE(stalled_readers_of_one_topic_stay_within_their_tenants_share) {
  constexpr std::size_t kBudget = 7 << 20, kMessages = 150;
  for (const QoS qos : {QoS::at_most_once, kQoS1}) {
    Workspace workspace;
    workspace.limits.max_inflight = kMessages;
    workspace.delivery_memory.resize(kBudget);
    std::deque<Peer> peers;
    for (int i = 0; i < 100; ++i) peers.emplace_back(workspace, Version::v311).connect();
    const auto count_outputs = [&] {
      for (Peer& peer : peers) peer.session.count_output();
      BOOST_REQUIRE_LE(workspace.delivery_memory.held(), tenant::room_of(0, kBudget));
    };
    WireForms forms;
    for (std::size_t i = 0; i < kMessages; ++i) {
      const auto message = mqtt::Publication::make({.publisher = {}, .qos = qos}, "t", "topic", {},
                                                   std::string(1500, 'p'));
      mqtt::PublicationView view = mqtt::PublicationView::of(message);
      forms.reset(view, peers[0].now_ms);
      for (Peer& peer : peers) peer.session.deliver(forms, {.granted = qos});
      count_outputs();
    }
    // Now they read, all at the same pace, and get everything.
    std::size_t got = 0;
    for (bool has_more = true; std::exchange(has_more, false); count_outputs()) {
      for (Peer& peer : peers) {
        got += peer.received().size();
        has_more |= peer.session.drained(peer.now_ms);
      }
    }
    BOOST_TEST(got == peers.size() * kMessages);
  }
}

BOOST_AUTO_TEST_CASE(the_end_gives_back_the_bytes_of_the_queue) {
  Workspace workspace;
  workspace.limits.max_inflight = 1;
  Peer peer(workspace, Version::v5);
  peer.connect();
  for (std::uint64_t i = 1; i <= 3; ++i) peer.deliver(numbered(i), {.granted = kQoS1});
  BOOST_TEST(workspace.delivery_memory.held() > 0U);
  peer.session.connection_lost();
  peer.session.drop_queued();
  BOOST_TEST(workspace.delivery_memory.held() == 0U);
}

/// Whatever the client acks, Receive Maximum is never exceeded and messages arrive in order.
BOOST_AUTO_TEST_CASE(random_clients) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    BOOST_TEST_CONTEXT("seed " << seed) {
      Random random(seed);
      Workspace workspace;
      workspace.limits.max_queued_messages = 100'000;
      Peer peer(workspace, Version::v5);
      codec::Connect connect = connect_of(Version::v5);
      connect.receive_maximum = static_cast<std::uint16_t>(random.between(1, 40));
      connect.topic_alias_maximum = static_cast<std::uint16_t>(random.below(3));
      peer.connect(connect);
      std::uint64_t sent = 0, last[3] = {}, count = 0;
      std::map<std::uint16_t, PacketType> open;
      const auto step = [&](bool more) {
        if (more) {
          ++sent;
          BOOST_REQUIRE(peer.deliver(numbered(sent, static_cast<QoS>(random.below(3))),
                                     {.granted = kQoS2}) != Outcome::dropped);
        } else if (!open.empty()) {
          auto at = open.begin();
          std::advance(at, static_cast<long>(random.below(open.size())));
          const auto [id, type] = *at;
          if (type == PacketType::pubrec) {
            at->second = PacketType::pubcomp;
          } else {
            open.erase(at);
          }
          peer.send_ack(type, id);
        }
        for (const auto& received : peer.received_packets()) {
          const auto* message = std::get_if<Message>(&received);
          if (message == nullptr) continue;
          const std::uint64_t number = std::stoull(message->payload);
          std::uint64_t& before = last[static_cast<int>(message->qos)];
          BOOST_REQUIRE_GT(number, before);
          before = number;
          ++count;
          if (message->packet_id == 0) continue;
          BOOST_REQUIRE(!open.contains(message->packet_id));
          open[message->packet_id] =
              message->qos == kQoS1 ? PacketType::puback : PacketType::pubrec;
          BOOST_REQUIRE_LE(open.size(), connect.receive_maximum);
        }
        if (random.one_in(50)) peer.session.shrink();
      };
      for (int i = 0; i < 3000; ++i) step(random.chance(2, 5));
      while (!open.empty()) step(false);
      BOOST_REQUIRE_EQUAL(count, sent);
      BOOST_REQUIRE_EQUAL(peer.inbox.fault(), "");
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::session::window_test
