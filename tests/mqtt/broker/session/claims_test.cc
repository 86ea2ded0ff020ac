// Tests how a session delivers messages from group queues ("claims"): their acks, their share of
// the send window, and the packet ids that they borrow.
#include <boost/test/unit_test.hpp>
#include <set>

#include "mqtt/broker/session/stored_flow.h"
#include "tests/mqtt/broker/session/lasting.h"
#include "tests/mqtt/broker/session/names.h"

namespace skald::session::claims_test {
namespace {

using Offer = Session::Offer;
using testing::Lasting;

Offer offer(Peer& peer, std::uint64_t number, const Lasting::What& what = {}) {
  const std::string payload(what.size, 'c');
  mqtt::PublicationView view;
  view.info.qos = what.qos;
  view.info.expiry_ms = what.expiry_ms;
  view.topic = "t";
  view.payload = payload;
  const Delivery delivery{.granted = what.qos};
  const Offer judged = peer.session.judge_claim(view, delivery, peer.now_ms);
  if (judged != Offer::taken) return judged;
  WireForms forms;
  forms.reset(view, peer.now_ms);
  return peer.session.send_claim(forms, delivery, {Source::groups, 7, number});
}

/// Formats the acks of claims. "+1-2" means that claim 1 got a successful ack, and claim 2 an ack
/// with an error.
struct Acks final : ClaimAcks {
  explicit Acks(Workspace& workspace) { workspace.claim_acks = this; }
  void acknowledged(Session&, const Claim& claim, bool negatively) override {
    text.append(negatively ? "-" : "+").append(std::to_string(claim.number));
  }
  std::string text;
};

/// The packet ids of the messages that the client has received. Those of claims begin at random.
std::vector<std::uint16_t> ids_of(const Lines& lines) {
  std::vector<std::uint16_t> ids;
  for (const std::string& line : lines)
    ids.push_back(static_cast<std::uint16_t>(std::stoul(line.substr(line.find('#') + 1))));
  return ids;
}

BOOST_AUTO_TEST_SUITE(claims)

BOOST_AUTO_TEST_CASE(each_ack_names_its_claim_once) {
  Workspace workspace;
  Acks acks(workspace);
  Peer peer(workspace, Version::v5);
  peer.connect();
  for (std::uint64_t i = 1; i <= 4; ++i) offer(peer, i, {.qos = i <= 2 ? kQoS1 : kQoS2});
  peer.deliver({.qos = kQoS1}, {.granted = kQoS1});
  const std::vector<std::uint16_t> ids = ids_of(peer.received());
  peer.send_ack(PacketType::pubrec, ids.at(0));  // acks of the wrong type
  peer.send_ack(PacketType::puback, ids.at(2));
  peer.send_ack(PacketType::puback, ids.at(4));  // this message is not a claim
  BOOST_TEST(acks.text == "");
  for (int twice = 0; twice < 2; ++twice) {
    peer.send_ack(PacketType::puback, ids[1], ReasonCode::unspecified_error);
    peer.send_ack(PacketType::puback, ids[0]);
    peer.send_ack(PacketType::pubrec, ids[2]);
    peer.send_ack(PacketType::pubrec, ids[3], ReasonCode::unspecified_error);
  }
  peer.send_ack(PacketType::pubcomp, ids[2]);
  BOOST_TEST(acks.text == "-2+1+3-4");
}

BOOST_AUTO_TEST_CASE(claims_that_cannot_be_sent_take_no_room) {
  Workspace workspace;
  Peer peer(workspace, Version::v5);
  codec::Connect connect = connect_of(Version::v5);
  connect.maximum_packet_size = 100;
  connect.receive_maximum = 1;
  peer.connect(connect);
  BOOST_CHECK(offer(peer, 1, {.expiry_ms = peer.now_ms}) == Offer::expired);
  BOOST_TEST(workspace.counters.dropped.total() == 0U);  // its queue counts the drop
  BOOST_CHECK(offer(peer, 2, {.size = 93}) == Offer::unwanted);
  BOOST_CHECK(offer(peer, 3, {.size = 92}) == Offer::taken);
  BOOST_CHECK(offer(peer, 4) == Offer::later);
  BOOST_TEST(peer.received().size() == 1U);
}

BOOST_AUTO_TEST_CASE(claims_get_half_of_the_window_while_own_messages_wait) {
  Workspace workspace;
  workspace.limits.max_inflight = 4;
  Peer peer(workspace, Version::v5);
  peer.connect();
  for (int i = 0; i < 10; ++i) peer.deliver({.qos = kQoS1}, {.granted = kQoS1});
  peer.received();
  BOOST_CHECK(offer(peer, 1) == Offer::later);
  for (std::uint16_t id = 1; id <= 4; ++id) peer.send_ack(PacketType::puback, id);
  for (std::uint64_t i = 1; i <= 3; ++i) offer(peer, i);
  peer.session.drained(peer.now_ms);
  std::string payloads;
  for (const std::string& line : peer.received()) payloads += line.back();
  BOOST_TEST(payloads == "xxcc");
}

BOOST_AUTO_TEST_CASE(a_persistent_session_shares_its_window_too) {
  Workspace workspace;
  Acks acks(workspace);
  workspace.limits.max_inflight = 4;
  Lasting client(workspace);
  client.resumes({.head = 1, .last = 9});
  for (std::uint64_t i = 1; i <= 3; ++i) offer(client.peer, i);
  const auto sent = client.peer.received_packets();
  BOOST_REQUIRE_EQUAL(sent.size(), 2U);
  BOOST_CHECK(client.deliver(1) == Stored::sent && client.deliver(2) == Stored::sent);
  BOOST_CHECK(client.deliver(3) == Stored::no_room);
  client.peer.send_ack(PacketType::puback, std::get<Message>(sent[1]).packet_id);
  BOOST_TEST(acks.text == "+2");
  BOOST_CHECK(client.deliver(3) == Stored::no_room);  // the slot is kept for the third claim
  client.peer.session.end_wait(Source::groups);
  BOOST_CHECK(client.deliver(3, kQoS2) == Stored::sent);
  BOOST_TEST(!client.peer.session.has_received(3));
  client.peer.send_ack(PacketType::pubrec, StoredFlow::packet_id(3));
  BOOST_TEST((client.peer.session.has_received(3) && !client.peer.session.has_received(4)));
}

BOOST_AUTO_TEST_CASE(no_id_is_open_twice) {
  StoredFlow flow;
  flow.resume({.head = 1, .last = 0}, 10);
  const std::uint16_t borrowed = flow.borrow({Source::groups, 7, 1});
  flow.sent(1, kQoS1, 0);
  inbox::Seq seq = 2;
  for (; seq < 70'000 && flow.has_room(seq); flow.release(seq++)) {
    flow.sent(seq, kQoS1, 0);
    // In one iteration, borrow and return so many packet ids that they wrap around. borrow() must
    // skip the two ids that are still in flight.
    for (int i = 0; seq == 16'384 && i < 40'000; ++i) {
      const std::uint16_t id = flow.borrow({Source::groups, 7, 2});
      BOOST_REQUIRE(id != 0 && id != borrowed && id != StoredFlow::packet_id(1));
      flow.give_back(id);
    }
  }
  BOOST_TEST(seq > 16'384U);
  // The loop stopped at the message that needs the borrowed id.
  BOOST_TEST(StoredFlow::packet_id(seq) == borrowed);
  BOOST_TEST(flow.give_back(borrowed).number == 1U);
  BOOST_TEST(flow.has_room(seq));
}

BOOST_AUTO_TEST_CASE(the_next_connection_borrows_other_ids) {
  std::set<std::uint16_t> ids;
  for (std::uint64_t connection = 1; connection <= 10; ++connection) {
    Resume resume{.head = 1, .last = 0};
    resume.first_sequence = connection << 32;
    StoredFlow flow;
    flow.resume(resume, 10);
    BOOST_TEST(ids.insert(flow.borrow({Source::groups, 7, 1})).second);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::session::claims_test
