// Tests how a persistent session delivers its inbox: packet ids, send windows, order, reads of the
// queue, and resending after a reconnect.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/session/sent_mark.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/session/stored_flow.h"
#include "mqtt/protocol/codec/encoder.h"
#include "tests/mqtt/broker/session/lasting.h"
#include "tests/mqtt/broker/session/names.h"

namespace skald::session::stored_out_test {
namespace {

using inbox::Seq;
using testing::Ids;
using testing::Lasting;
using testing::Seqs;

BOOST_AUTO_TEST_SUITE(stored_out)

/// [MQTT-3.3.2-6]: the forwarded Message Expiry Interval must not exceed the original, even if this
/// node's clock is behind. The largest possible interval would wrap to 0 if it grew by a second.
BOOST_AUTO_TEST_CASE(an_expiry_does_not_grow_on_a_node_whose_clock_is_behind) {
  for (const std::uint32_t interval_s : {1U, 3600U, 0xFFFF'FFFFU}) {
    mqtt::PublicationInfo info;
    info.stamp_ms = 5000;
    info.expiry_ms = info.stamp_ms + mqtt::TimeMs{interval_s} * 1000;
    BOOST_TEST(*remaining_expiry_s(info, 4999) == interval_s);
    BOOST_TEST(*remaining_expiry_s(info, 6000) == interval_s - 1);
  }
}

// -- outbound -------------------------------------------------------------------------------------

BOOST_AUTO_TEST_CASE(ids_come_from_the_seq) {
  const std::pair<Seq, std::uint16_t> cases[] = {
      {1, 2}, {2, 3}, {65533, 65534}, {65534, 65535}, {65535, 1}, {65536, 2}, {131070, 1}};
  for (const auto& [seq, id] : cases) {
    BOOST_TEST(StoredFlow::packet_id(seq) == id);
    for (const Version version : kVersions) {
      Workspace workspace;
      Lasting client(workspace, version);
      client.resumes({.head = seq, .last = seq - 1});
      BOOST_TEST((client.deliver(seq) == Stored::sent));
      BOOST_TEST((client.deliver(seq + 1, kQoS2) == Stored::sent));
      BOOST_TEST(client.peer.session.in_flight() == 2U);
      const std::uint16_t next = StoredFlow::packet_id(seq + 1);
      BOOST_TEST(client.peer.received() == (Lines{"PUBLISH q1 #" + std::to_string(id) + " t=x",
                                                  "PUBLISH q2 #" + std::to_string(next) + " t=x"}));
    }
  }
}

BOOST_AUTO_TEST_CASE(order_gaps_and_repetitions) {
  Workspace workspace;
  Lasting client(workspace);
  client.resumes({.head = 1, .last = 0});
  Session& session = client.peer.session;
  BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());
  BOOST_TEST((client.deliver(1) == Stored::sent));
  BOOST_TEST((client.deliver(1) == Stored::seen));
  BOOST_TEST((client.deliver(3) == Stored::no_room));  // message 2 must be sent first
  const std::optional<Fetch> fetch = session.take_fetch(client.peer.now_ms);
  BOOST_REQUIRE(fetch.has_value());
  BOOST_TEST(fetch->from == 2U);
  BOOST_TEST(fetch->max_messages == 255U);
  BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());  // only one read at a time
  BOOST_TEST((client.deliver(2) == Stored::sent));                  // 2 arrives late
  BOOST_TEST((client.fetched(2) == Stored::seen));
  BOOST_TEST((client.fetched(3) == Stored::sent));
  BOOST_TEST((client.deliver(5) == Stored::no_room));  // 5 was queued after the read
  session.fetch_done(4);
  BOOST_TEST(session.take_fetch(client.peer.now_ms)->from == 4U);
  BOOST_TEST((client.fetched(5) == Stored::sent));  // 4 is no longer queued
  session.fetch_done(6);
  BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());
  session.heard_of(6);  // the session learns that 6 is queued, but has not received it
  BOOST_TEST(session.take_fetch(client.peer.now_ms)->from == 6U);
  session.fetch_done(0);  // the read failed
  BOOST_TEST(session.take_fetch(client.peer.now_ms)->from == 6U);
  session.fetch_done(7);  // 6 is no longer queued
  BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());
  BOOST_TEST(session.sent_up_to() == 5U);
  BOOST_TEST(client.peer.received().size() == 4U);
}

BOOST_AUTO_TEST_CASE(while_memory_is_tight_an_unread_output_does_not_grow_and_nothing_is_read) {
  Workspace workspace;
  workspace.delivery_memory.resize(1 << 20);
  tenant::Budget::Account& account = workspace.delivery_memory.of("t");
  account.add(600'000);
  Lasting client(workspace);
  client.resumes({});
  Session& session = client.peer.session;
  Seq seq = 1;
  for (; client.deliver(seq, {.size = 1500}) == Stored::sent; ++seq) session.count_output();
  BOOST_TEST(session.output().own_bytes() == 16U << 10);
  BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());
  // While the session queues QoS 0, it does not read its inbox, even if memory is free again.
  BOOST_TEST((client.peer.deliver({}, {}) == Session::Outcome::queued));
  account.remove(600'000);
  BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());
  session.written(session.output().size());
  BOOST_TEST(session.drained(client.peer.now_ms));
  BOOST_TEST(session.take_fetch(client.peer.now_ms).value().from == seq);
  // Its turn has come, and does not enlarge the buffer either.
  account.add(600'000);
  for (; client.give(seq, {.size = 1500}, true) == Stored::sent; ++seq) session.count_output();
  BOOST_TEST(session.output().own_bytes() == 16U << 10);
  session.written(session.output().size());
  session.count_output();
  session.fetch_done(seq, false);
  BOOST_TEST(session.take_fetch(client.peer.now_ms).value().max_bytes == 8U << 10);
}

/// The session is not notified of messages that were queued while its client was connecting. With
/// `unsure` set, it therefore reads until the inbox reports the end of the queue.
BOOST_AUTO_TEST_CASE(an_unsure_session_reads_to_the_end_of_its_queue) {
  Workspace workspace;
  Lasting client(workspace);
  client.resumes({.session_present = true, .head = 1, .last = 0, .unsure = true});
  Session& session = client.peer.session;
  BOOST_TEST(session.take_fetch(client.peer.now_ms)->from == 1U);
  BOOST_TEST((client.fetched(1) == Stored::sent));
  session.fetch_done(2, false);
  BOOST_TEST(session.take_fetch(client.peer.now_ms)->from == 2U);
  session.fetch_done(0);  // the read failed
  BOOST_TEST(session.take_fetch(client.peer.now_ms)->from == 2U);
  BOOST_TEST((client.fetched(2) == Stored::sent));
  session.fetch_done(3, true);
  BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());
}

BOOST_AUTO_TEST_CASE(window) {
  struct Case {
    Version version;
    std::uint16_t receive_maximum, max_inflight, window;
  };
  const Case cases[] = {{Version::v5, 4, 256, 4},
                        {Version::v5, 65535, 6, 6},
                        {Version::v5, 1, 6, 1},
                        {Version::v311, 65535, 5, 5}};
  for (const Case& one : cases) {
    Workspace workspace;
    workspace.limits.max_inflight = one.max_inflight;
    Lasting client(workspace, one.version);
    client.connect.receive_maximum = one.receive_maximum;
    client.resumes({});
    Session& session = client.peer.session;
    Seq seq = 0;
    while (client.deliver(seq + 1) == Stored::sent) ++seq;
    BOOST_TEST(seq == one.window);
    BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());
    // Acks come in any order. The session starts no read until half of the window is free.
    std::size_t acked = 0;
    std::optional<Fetch> fetch;
    for (Seq ack = seq; ack > 0 && !fetch; --ack, ++acked) {
      client.peer.send_ack(PacketType::puback, StoredFlow::packet_id(ack));
      fetch = session.take_fetch(client.peer.now_ms);
    }
    BOOST_REQUIRE(fetch.has_value());
    BOOST_TEST(acked == (one.window + 1U) / 2);
    BOOST_TEST(fetch->from == seq + 1);
    BOOST_TEST(fetch->max_messages == acked);
    BOOST_TEST(session.take_finished().size() == acked);
    for (std::size_t i = 0; i < acked; ++i) {
      BOOST_TEST((client.fetched(seq + 1 + i) == Stored::sent));
    }
    BOOST_TEST((client.fetched(seq + 1 + acked) == Stored::no_room));
    session.fetch_done(seq + 100);  // the read returned more than fits into the send window
    // After this delay, a single ack starts the next read. The session no longer waits for half of
    // the window to be free.
    client.peer.now_ms += 20;
    client.peer.send_ack(PacketType::puback, StoredFlow::packet_id(seq + 1));
    fetch = session.take_fetch(client.peer.now_ms);
    BOOST_REQUIRE(fetch.has_value());
    BOOST_TEST(fetch->from == seq + 1 + acked);
    BOOST_TEST(fetch->max_messages == 1U);
    BOOST_TEST(client.peer.inbox.fault() == "");
  }
}

BOOST_AUTO_TEST_CASE(an_open_id_shuts_the_window) {
  Workspace workspace;
  Lasting client(workspace);
  client.connect.receive_maximum = 10;
  const Seq received[] = {7};  // an old QoS 2 message that still awaits PUBCOMP
  BOOST_TEST(client.resumes({.received = received, .head = 65530, .last = 65529}) ==
             Lines{"PUBREL 8"});
  for (Seq seq = 65530; seq < 65542; ++seq) {
    BOOST_TEST((client.deliver(seq) == Stored::sent));
    client.peer.send_ack(PacketType::puback, StoredFlow::packet_id(seq));
  }
  BOOST_TEST((client.deliver(65542) == Stored::no_room));
  BOOST_TEST(!client.peer.session.take_fetch(client.peer.now_ms + 1000).has_value());
  BOOST_TEST(client.peer.session.take_finished().size() == 12U);
  client.peer.send_ack(PacketType::pubcomp, 8);
  BOOST_TEST(client.peer.session.take_finished() == Seqs{7});
  BOOST_TEST(client.peer.session.take_fetch(client.peer.now_ms)->from == 65542U);
  BOOST_TEST((client.fetched(65542) == Stored::sent));
}

BOOST_AUTO_TEST_CASE(a_full_socket_is_no_room) {
  Workspace workspace;
  workspace.limits.output_high_water_bytes = 4000;
  Lasting client(workspace);
  client.resumes({});
  Session& session = client.peer.session;
  Seq seq = 0;
  while (client.deliver(seq + 1, {.size = 300}) == Stored::sent) ++seq;
  BOOST_TEST(seq == 7U);
  BOOST_TEST(!session.behind());  // the inbox keeps the rest, so publishers need not wait
  BOOST_TEST(!session.take_fetch(client.peer.now_ms + 100).has_value());
  client.peer.received();
  const std::optional<Fetch> fetch = session.take_fetch(client.peer.now_ms);
  BOOST_REQUIRE(fetch.has_value());
  BOOST_TEST(fetch->from == 8U);
  BOOST_TEST(fetch->max_bytes == 2001U);
}

BOOST_AUTO_TEST_CASE(finished_unsent) {
  class Rights : public ReceiveRights {
   public:
    auth::Decision decide_delivery(const Session&, std::string_view) override {
      return may ? auth::Decision::allowed : auth::Decision::denied;
    }
    void report_withheld(const Session&, std::string_view) override {}
    bool acks_reserved(const Session&, std::string_view) override { return false; }
    bool may = true;
  };
  struct Case {
    mqtt::TimeMs expiry_ms;
    std::size_t size;
    bool may;
    Stored result;
    std::optional<mqtt::Drop> reason;
  };
  const Case cases[] = {
      {0, 1, true, Stored::sent, std::nullopt},
      {1'000'001, 1, true, Stored::sent, std::nullopt},
      {1'000'000, 1, true, Stored::finished, mqtt::Drop::expired},
      {1, 1, true, Stored::finished, mqtt::Drop::expired},
      {0, 500, true, Stored::finished, mqtt::Drop::too_large},
      {0, 1, false, Stored::finished, mqtt::Drop::not_authorized},
  };
  for (const Case& one : cases) {
    for (const QoS qos : {kQoS1, kQoS2}) {
      Workspace workspace;
      Rights rights;
      rights.may = one.may;
      workspace.receive_rights = &rights;
      Lasting client(workspace);
      client.connect.maximum_packet_size = 400;
      client.connect.receive_maximum = 1;
      client.resumes({.head = 3, .last = 2});
      Session& session = client.peer.session;
      session.set_restricted(true);
      BOOST_TEST((client.deliver(3, {qos, one.expiry_ms, one.size}) == one.result));
      const Counters& counters = workspace.counters;
      BOOST_TEST((one.reason ? counters.dropped[*one.reason] : counters.deliveries) == 1U);
      const bool sent = one.result == Stored::sent;
      BOOST_TEST(session.take_finished() == (sent ? Seqs{} : Seqs{3}));
      BOOST_TEST(session.sent_up_to() == (sent ? 3U : 0U));
      rights.may = true;
      BOOST_TEST((client.deliver(4) == (sent ? Stored::no_room : Stored::sent)));
    }
  }
  // An expired message is still delivered if an earlier connection may already have sent it.
  Workspace workspace;
  Lasting client(workspace);
  client.resumes({.session_present = true, .head = 3, .last = 4, .sent_up_to = 3});
  BOOST_TEST((client.give(3, {kQoS2, 1}, true) == Stored::sent));
  BOOST_TEST((client.give(4, {kQoS2, 1}, true) == Stored::finished));
  BOOST_TEST(client.peer.received() == Lines{"PUBLISH q2 #4 t=x dup expiry=0"});
}

BOOST_AUTO_TEST_CASE(only_a_message_with_an_expiry_waits_for_the_mark) {
  constexpr mqtt::TimeMs kLater = 1'005'000;
  Workspace workspace;
  Lasting client(workspace);
  // After a crash, all count as sent, except those with an expiry above 1.
  client.resumes({.session_present = true, .last = 6, .sent_up_to = 6, .mark = inbox::Mark{1, 2}});
  Session& session = client.peer.session;
  BOOST_TEST((client.give(1, {kQoS2, 1}, true) == Stored::sent));
  BOOST_TEST((client.give(2, {kQoS2, 1}, true) == Stored::finished));
  BOOST_TEST((client.fetched(3) == Stored::sent));
  BOOST_TEST((client.give(4, {kQoS2, kLater}, true) == Stored::no_room));
  BOOST_TEST(!session.take_fetch(client.peer.now_ms).has_value());
  BOOST_TEST(session.mark()->ask(0) > 256U);
  BOOST_TEST(session.mark()->ask(0) == 0U);
  // By the leader's clock, message 4 has expired, so the inbox no longer has it.
  session.mark()->raised({2, 9, kLater});
  BOOST_TEST((client.give(4, {kQoS2, kLater}, true) == Stored::finished));
  BOOST_TEST((client.give(5, {kQoS2, kLater + 1000}, true) == Stored::sent));
  BOOST_TEST(client.peer.received() ==
             (Lines{"PUBLISH q2 #2 t=x dup expiry=0", "PUBLISH q1 #4 t=x dup",
                    "PUBLISH q2 #6 t=x expiry=6"}));
}

/// The client takes one message in each step, and a commit takes `commit` steps.
BOOST_AUTO_TEST_CASE(the_mark_soon_stays_ahead_of_any_pace) {
  for (const Seq window : {1U, 20U, 256U}) {
    for (const Seq commit : {0U, 30U, 3000U}) {
      SentMark mark({.up_to = window}, window);
      std::optional<std::pair<Seq, inbox::Mark>> answer;  // with the step at which it comes
      Seq next = 1, waits = 0, furthest = 0;
      for (Seq step = 0; next <= 100'000; ++step) {
        if (answer && answer->first <= step) mark.raised(std::exchange(answer, {})->second);
        const bool goes = mark.admits(next, true);
        goes ? ++next : ++waits;
        mark.finished(goes ? 1 : 0);
        if (const Seq reach = mark.is_urgent() ? mark.ask(1) : 0) {
          answer.emplace(step + commit, inbox::Mark{.up_to = next - 1 + reach});
          furthest = std::max(furthest, reach);
        }
      }
      BOOST_TEST(waits <= 10 * commit);
      BOOST_TEST(furthest <= 2 * window + 16 * commit + 4);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_read_exceeds_the_window_only_while_a_dropped_backlog_grows) {
  Workspace workspace;
  Lasting client(workspace);
  client.connect.receive_maximum = 2;
  client.resumes({.head = 1, .last = 100});
  Session& session = client.peer.session;
  // Returns the size of a read that drops or sends one message, while `last` is announced.
  const auto read = [&](bool drops, Seq last) {
    const Fetch fetch = session.take_fetch(client.peer.now_ms).value();
    client.give(fetch.from, {.expiry_ms = drops ? 1U : 0U}, true);
    if (!drops) client.peer.send_ack(PacketType::puback, StoredFlow::packet_id(fetch.from));
    session.heard_of(last);
    session.fetch_done(fetch.from + 1, false);
    return fetch.max_messages;
  };
  BOOST_TEST(read(true, 100) == 2U);
  BOOST_TEST(read(true, 110) == 2U);
  BOOST_TEST(read(false, 120) == 22U);
  BOOST_TEST(read(true, 100'000) == 2U);
  BOOST_TEST(read(true, 100'000) == 2002U);
}

BOOST_AUTO_TEST_CASE(resume_receipts_then_repeats_then_new) {
  for (const Version version : kVersions) {
    for (const int aliases : {0, 5}) {
      Workspace workspace;
      Lasting client(workspace, version);
      if (version == Version::v5)
        client.connect.topic_alias_maximum = static_cast<std::uint16_t>(aliases);
      const Seq received[] = {4, 9, 11};
      const Resume resume{
          .session_present = true, .received = received, .head = 5, .last = 13, .sent_up_to = 11};
      BOOST_TEST(client.resumes(resume) == (Lines{"PUBREL 5", "PUBREL 10", "PUBREL 12"}));
      Session& session = client.peer.session;
      // A new message must not overtake the queued ones.
      BOOST_TEST((client.deliver(14) == Stored::no_room));
      const std::optional<Fetch> fetch = session.take_fetch(client.peer.now_ms);
      BOOST_REQUIRE(fetch.has_value());
      BOOST_TEST(fetch->from == 5U);
      BOOST_TEST(fetch->max_messages == 253U);
      // Messages 6 to 8 and 12 have left the queue. Message 9 already has its PUBREC, so it is not
      // resent even if the read returns it.
      BOOST_TEST((client.fetched(5) == Stored::sent));
      BOOST_TEST((client.fetched(9) == Stored::seen));
      BOOST_TEST((client.fetched(10, kQoS2) == Stored::sent));
      BOOST_TEST((client.fetched(13) == Stored::sent));
      session.fetch_done(14);
      BOOST_TEST(session.take_fetch(client.peer.now_ms)->from == 14U);
      BOOST_TEST((client.fetched(14) == Stored::sent));
      session.fetch_done(15);
      BOOST_TEST((client.deliver(15) == Stored::sent));
      Lines lines = client.peer.received();
      for (std::string& line : lines) {
        if (const auto at = line.find(" by alias"); at != std::string::npos) line.resize(at);
        if (const auto at = line.find(" alias"); at != std::string::npos) line.resize(at);
      }
      BOOST_TEST(lines ==
                 (Lines{"PUBLISH q1 #6 t=x dup", "PUBLISH q2 #11 t=x dup", "PUBLISH q1 #14 t=x",
                        "PUBLISH q1 #15 t=x", "PUBLISH q1 #16 t=x"}));
      BOOST_TEST(session.sent_up_to() == 15U);
      for (const std::uint16_t id : Ids{12, 5, 10}) client.peer.send_ack(PacketType::pubcomp, id);
      BOOST_TEST(session.take_finished() == (Seqs{11, 4, 9}));
    }
  }
}

/// Messages may be queued after the session has attached to its inbox, but before CONNACK is sent.
/// The session must fetch them after CONNACK.
BOOST_AUTO_TEST_CASE(noted_while_connecting) {
  Workspace workspace;
  Lasting client(workspace);
  const Resume resume{.head = 1, .last = 0};
  client.peer.on_event = [&](Session::Event event) {
    if (event != Session::Event::connect) return;
    BOOST_TEST((client.deliver(1) == Stored::no_room));
    BOOST_TEST((client.deliver(2) == Stored::no_room));
    client.peer.session.accept(client.peer.identity, client.peer.now_ms, &resume);
  };
  client.peer.send(codec::ControlPacket(client.connect));
  BOOST_TEST(client.peer.received() == Lines{"CONNACK 0x00"});
  BOOST_TEST(client.peer.session.take_fetch(0)->from == 1U);
  Lasting transient(workspace);
  transient.peer.on_event = [&](Session::Event) {
    BOOST_TEST((transient.deliver(1) == Stored::no_room));
    transient.peer.session.accept(transient.peer.identity, 0);
  };
  transient.peer.send(codec::ControlPacket(transient.connect));
  BOOST_TEST(!transient.peer.session.persistent());
  BOOST_TEST((transient.deliver(1) == Stored::no_room));
  BOOST_TEST(!transient.peer.session.take_fetch(0).has_value());
}

BOOST_AUTO_TEST_CASE(acks_of_the_client) {
  struct Case {
    QoS qos;
    PacketType type;
    ReasonCode reason;
    bool finished, received;
    Lines answer;
  };
  const Lines nothing;
  const Lines unknown{"PUBREL 2 0x92"};
  const Case cases[] = {
      {kQoS1, PacketType::puback, ReasonCode::success, true, false, nothing},
      {kQoS1, PacketType::puback, ReasonCode::no_matching_subscribers, true, false, nothing},
      {kQoS1, PacketType::puback, ReasonCode::quota_exceeded, true, false, nothing},
      {kQoS1, PacketType::pubrec, ReasonCode::success, false, false, unknown},
      {kQoS1, PacketType::pubcomp, ReasonCode::success, false, false, nothing},
      {kQoS2, PacketType::puback, ReasonCode::success, false, false, nothing},
      {kQoS2, PacketType::pubrec, ReasonCode::success, false, true, nothing},
      {kQoS2, PacketType::pubrec, ReasonCode::no_matching_subscribers, false, true, nothing},
      {kQoS2, PacketType::pubrec, ReasonCode::not_authorized, true, false, nothing},
      {kQoS2, PacketType::pubcomp, ReasonCode::success, false, false, nothing},
  };
  for (const Case& one : cases) {
    Workspace workspace;
    Lasting client(workspace);
    client.resumes({});
    Session& session = client.peer.session;
    client.deliver(1, one.qos);
    client.peer.received();
    client.peer.send_ack(one.type, 2, one.reason);
    BOOST_TEST(session.has_finished() == one.finished);
    BOOST_TEST(session.has_uncommitted() == one.received);
    BOOST_TEST(session.take_finished() == (one.finished ? Seqs{1} : Seqs{}));
    BOOST_TEST(session.take_received() == (one.received ? Seqs{1} : Seqs{}));
    BOOST_TEST(client.peer.received() == one.answer);
    BOOST_TEST(!session.has_uncommitted());
    const bool refused = codec::is_error(one.reason);
    BOOST_TEST(workspace.counters.dropped[mqtt::Drop::by_client] == (refused ? 1U : 0U));
    if (one.finished) {  // a repeated ack must not finish the message a second time
      client.peer.send_ack(one.type, 2, one.reason);
      BOOST_TEST(!session.has_finished());
    }
  }
}

BOOST_AUTO_TEST_CASE(pubrel_after_the_commit) {
  Workspace workspace;
  Lasting client(workspace);
  client.resumes({});
  Session& session = client.peer.session;
  client.deliver(1, kQoS2);
  client.deliver(2, kQoS2);
  client.peer.received();
  client.peer.send_ack(PacketType::pubrec, 2);
  client.peer.send_ack(PacketType::pubrec, 3);
  client.peer.send_ack(PacketType::pubrec, 2);   // repeated before the first PUBREC is committed
  client.peer.send_ack(PacketType::pubcomp, 2);  // too early: no PUBREL has been sent yet
  BOOST_TEST(client.peer.received() == Lines{});
  BOOST_TEST(session.take_received() == (Seqs{1, 2}));
  session.received_committed(1);
  session.received_committed(1);
  session.received_committed(77);
  BOOST_TEST(client.peer.received() == Lines{"PUBREL 2"});
  client.peer.send_ack(PacketType::pubrec, 2);
  BOOST_TEST(client.peer.received() == Lines{"PUBREL 2"});
  // A PUBREC with an error is ignored once PUBREL has been sent.
  client.peer.send_ack(PacketType::pubrec, 2, ReasonCode::unspecified_error);
  BOOST_TEST(!session.has_finished());
  client.peer.send_ack(PacketType::pubcomp, 2);
  BOOST_TEST(session.take_finished() == Seqs{1});
  session.connection_lost();
  session.received_committed(2);
  BOOST_TEST(client.peer.received() == Lines{});
}

/// QoS 0 bypasses the inbox.
BOOST_AUTO_TEST_CASE(qos0_is_delivered_directly) {
  Workspace workspace;
  Lasting client(workspace);
  client.resumes({.head = 4, .last = 3});
  BOOST_TEST((client.peer.deliver({.payload = "0"}, {.granted = kQoS2}) == Session::Outcome::sent));
  BOOST_TEST((client.deliver(4) == Stored::sent));
  BOOST_TEST(client.peer.received() == (Lines{"PUBLISH q0 t=0", "PUBLISH q1 #5 t=x"}));
  BOOST_TEST(client.peer.session.takes_retained(kQoS1, 1));  // retained messages may still be sent
  BOOST_TEST(client.peer.session.takes_retained(kQoS0, 1));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::session::stored_out_test
