// Shared groups: each message to one member, in turn, with the marks of that member.
#include <boost/test/unit_test.hpp>

#include "mqtt/share/redispatch.h"
#include "tests/dispatch/core.h"

namespace skald::dispatch {
namespace {

using codec::QoS;
using session::testing::Lines;
using testing::Core;
using testing::Receiver;

constexpr QoS kQoS1 = QoS::at_least_once;
constexpr QoS kQoS2 = QoS::exactly_once;

BOOST_AUTO_TEST_SUITE(shared_groups)

BOOST_AUTO_TEST_CASE(members_get_messages_in_turn) {
  Core core(2);
  Receiver& source = core.client(0);
  std::vector<Receiver*> members;
  for (int i = 0; i < 4; ++i) {
    members.push_back(&core.client(static_cast<std::uint16_t>(i % 2)));
    core.subscribe(*members.back(), "$share/g/a", {.qos = kQoS1});
  }
  Receiver& other_group = core.client(1);
  core.subscribe(other_group, "$share/h/+", {.qos = kQoS2});
  for (int i = 0; i < 40; ++i) core.publish(source, "a", kQoS2);
  for (Receiver* member : members) BOOST_TEST(member->received().size() == 10U);
  const Lines others = other_group.received();
  BOOST_TEST(others.size() == 40U);
  BOOST_TEST(others.front() == "PUBLISH q2 #1 a=x");
  core.unsubscribe(*members[0], "$share/g/a");
  core.leave(*members[1]);
  for (int i = 0; i < 40; ++i) core.publish(source, "a", kQoS2);
  BOOST_TEST(members[0]->received().empty());
  BOOST_TEST(members[1]->received().empty());
  BOOST_TEST(members[2]->received().size() == 20U);
  BOOST_TEST(members[3]->received().size() == 20U);
}

/// [MQTT-3.3.4-3]
BOOST_AUTO_TEST_CASE(marks_are_those_of_the_member) {
  Core core(2);
  Receiver& source = core.client(0);
  for (const std::uint16_t loop : {std::uint16_t{0}, std::uint16_t{1}}) {
    Receiver& member = core.client(loop);
    core.subscribe(member, "$share/g/a", {.qos = kQoS1, .retain_as_published = true}, 42);
    core.publish(source, "a", kQoS1, true);
    BOOST_TEST(member.received() == Lines{"PUBLISH q1 #1 a=x retain ids=42"});
    core.subscribe(member, "$share/g/a", {.qos = kQoS1});
    core.publish(source, "a", kQoS1, true);
    BOOST_TEST(member.received() == Lines{"PUBLISH q1 #2 a=x"});
    core.leave(member);
  }
}

/// A message on its way to a member on another loop, who leaves before it comes there.
BOOST_AUTO_TEST_CASE(another_member_gets_what_one_has_missed) {
  Core core(2);
  Receiver& source = core.client(0);
  Receiver& leaver = core.client(1);
  core.subscribe(leaver, "$share/g/a", {.qos = kQoS1});
  core.dispatch_only(source, "a", kQoS1);
  Receiver& stayer = core.client(1);
  core.subscribe(stayer, "$share/g/a", {.qos = kQoS1});
  core.leave(leaver);
  core.hand_over();
  BOOST_TEST(stayer.received() == Lines{"PUBLISH q1 #1 a=x"});
  core.dispatch_only(source, "a", kQoS1);
  core.leave(stayer);
  core.hand_over();  // nobody is left
  BOOST_TEST(core.dispatch(1).counters().shared_undeliverable == 1U);
}

/// While the dist range has no leader, members that have left stay in the group, and nodes could
/// pass a message to and fro between them.
BOOST_AUTO_TEST_CASE(after_some_tries_a_member_that_is_here_comes_first) {
  constexpr int kMessages = 20;
  Core core;
  Receiver& here = core.client();
  core.subscribe(here, "$share/g/a", {.qos = kQoS1});
  for (std::uint64_t session = 1; session <= 3; ++session) {
    const dist::SessionMember elsewhere{
        .epoch = {NodeId{2}, EpochNumber{1}}, .session = session, .qos = kQoS1};
    core.add_route("a", dist::GroupReceiver{"g", elsewhere});
  }
  mqtt::PublicationView publication;
  publication.tenant = "t";
  publication.topic = "a";
  publication.info.qos = kQoS1;
  const auto taken_here = [&](std::uint32_t redispatches) {
    const auto group = std::make_shared<const session::GroupKey>(session::GroupKey{"g", "a"});
    for (int i = 0; i < kMessages; ++i) {
      core.dispatch().new_burst();
      core.dispatch().redispatch({publication.share(), group, redispatches}, testing::kNowMs);
    }
    return here.received().size();
  };
  BOOST_TEST(taken_here(1) == kMessages / 4U);
  BOOST_TEST(taken_here(3) == kMessages);
}

/// Many members have left from all loops but the last, and are still in the routes.
struct Deserted {
  static constexpr std::uint16_t kLoops = 20;  // more than a message has moves
  static constexpr std::size_t kMessages = 100;

  Deserted() {
    for (std::uint64_t i = 0; i < 100; ++i) {
      const dist::SessionMember left{.epoch = testing::kLivenessEpoch,
                                     .session = 1000 + i,
                                     .loop = static_cast<std::uint16_t>(i % (kLoops - 1)),
                                     .qos = kQoS1};
      core.add_route("a", dist::GroupReceiver{"g", left});
    }
  }
  void publish_all() {
    for (std::size_t i = 0; i < kMessages; ++i) {
      mqtt::PublicationView publication;
      publication.tenant = "t";
      publication.topic = "a";
      publication.info.qos = kQoS1;
      publication.info.sequence = i;
      core.dispatch().new_burst();
      core.dispatch().publish(publication, nullptr, testing::kNowMs);
      for (int hop = 0; hop < 3 + kLoops; ++hop) core.hand_over();
    }
  }
  std::uint64_t sum(std::uint64_t Dispatch::Counters::*counter) {
    std::uint64_t all = 0;
    for (std::uint16_t i = 0; i < kLoops; ++i) all += core.dispatch(i).counters().*counter;
    return all;
  }

  Core core{kLoops};
};

BOOST_FIXTURE_TEST_CASE(a_search_finds_the_last_member_and_leaves_moves_for_later, Deserted) {
  Receiver& last = core.client(kLoops - 1);
  core.subscribe(last, "$share/g/a", {.qos = kQoS1});
  publish_all();
  BOOST_TEST(last.received().size() == kMessages);
  last.session.close(codec::ReasonCode::success, session::End::shutting_down);
  const std::vector<session::SharedMessage> unfinished = last.session.take_unfinished_shared();
  BOOST_TEST(unfinished.size() == kMessages);
  for (const auto& message : unfinished) BOOST_TEST(message.redispatches <= 4U);
}

BOOST_FIXTURE_TEST_CASE(a_search_that_finds_nobody_ends_and_is_counted, Deserted) {
  publish_all();
  BOOST_TEST(sum(&Dispatch::Counters::shared_undeliverable) == kMessages);
  BOOST_TEST(sum(&Dispatch::Counters::redispatched) <= kMessages * (3 + kLoops));
}

BOOST_AUTO_TEST_CASE(a_message_that_has_moved_too_often_is_dropped_and_counted) {
  Core core;
  Receiver& member = core.client();
  core.subscribe(member, "$share/g/a", {.qos = kQoS1});
  mqtt::PublicationView publication;
  publication.tenant = "t";
  publication.topic = "a";
  publication.info.qos = kQoS1;
  const auto group = std::make_shared<const session::GroupKey>(session::GroupKey{"g", "a"});
  core.dispatch().new_burst();
  core.dispatch().redispatch({publication.share(), group, share::kMaxRedispatches},
                             testing::kNowMs);
  BOOST_TEST(member.received().size() == 1U);
  member.session.close(codec::ReasonCode::success, session::End::shutting_down);
  for (const auto& message : member.session.take_unfinished_shared()) {
    core.dispatch().redispatch(message, testing::kNowMs);
  }
  BOOST_TEST(core.dispatch().counters().shared_undeliverable == 1U);
  BOOST_TEST(core.dispatch().counters().redispatched == 1U);
}

BOOST_AUTO_TEST_CASE(a_node_that_stops_chooses_none_of_its_own_members) {
  Core core;
  Receiver& source = core.client();
  Receiver& first = core.client();
  core.subscribe(first, "$share/g/a", {.qos = kQoS2});
  core.publish(source, "a", kQoS1);
  Receiver& next = core.client();
  core.subscribe(next, "$share/g/a", {.qos = kQoS2});
  core.dispatch().stop();
  first.session.close(codec::ReasonCode::success, session::End::shutting_down);
  for (const auto& message : first.session.take_unfinished_shared()) {
    core.dispatch().redispatch(message, testing::kNowMs);
  }
  BOOST_TEST(next.received().empty());
  BOOST_TEST(core.dispatch().counters().shared_undeliverable == 1U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dispatch
