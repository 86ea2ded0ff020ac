// Tests dispatch to shared groups. QoS 0 messages go directly to the members in turn, using each
// member's subscription options. QoS 1 and 2 messages go to the group's queue.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/broker/dispatch/core.h"

namespace skald::dispatch::shared_test {
namespace {

using codec::QoS;
using session::testing::Lines;
using testing::Core;
using testing::Receiver;

constexpr QoS kQoS0 = QoS::at_most_once;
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
  for (int i = 0; i < 40; ++i) core.publish(source, "a");
  for (Receiver* member : members) BOOST_TEST(member->received().size() == 10U);
  const Lines others = other_group.received();
  BOOST_TEST(others.size() == 40U);
  BOOST_TEST(others.front() == "PUBLISH q0 a=x");
  core.unsubscribe(*members[0], "$share/g/a");
  core.leave(*members[1]);
  for (int i = 0; i < 40; ++i) core.publish(source, "a");
  BOOST_TEST(members[0]->received().empty());
  BOOST_TEST(members[1]->received().empty());
  BOOST_TEST(members[2]->received().size() == 20U);
  BOOST_TEST(members[3]->received().size() == 20U);
}

/// A delivery uses the member's own Retain As Published option and subscription identifier
/// [MQTT-3.3.4-3].
BOOST_AUTO_TEST_CASE(marks_are_those_of_the_member) {
  Core core(2);
  Receiver& source = core.client(0);
  for (const std::uint16_t loop : {std::uint16_t{0}, std::uint16_t{1}}) {
    Receiver& member = core.client(loop);
    core.subscribe(member, "$share/g/a", {.qos = kQoS1, .retain_as_published = true}, 42);
    core.publish(source, "a", kQoS0, true);
    BOOST_TEST(member.received() == Lines{"PUBLISH q0 a=x retain ids=42"});
    core.subscribe(member, "$share/g/a", {.qos = kQoS1});
    core.publish(source, "a", kQoS0, true);
    BOOST_TEST(member.received() == Lines{"PUBLISH q0 a=x"});
    core.leave(member);
  }
}

BOOST_AUTO_TEST_CASE(qos_0_that_finds_no_member_is_counted) {
  Core core(2);
  Receiver& source = core.client(0);
  Receiver& leaver = core.client(1);
  core.add_route("a", dist::QueueReceiver{"$share/g/a", 1});
  core.subscribe(leaver, "$share/g/a", {});
  core.dispatch_only(source, "a", kQoS0);
  core.leave(leaver);
  core.hand_over();
  BOOST_TEST(core.dispatch(1).counters().shared_undeliverable == 1U);
  BOOST_TEST(!core.publish(source, "a").pending);
  BOOST_TEST(core.dispatch(0).counters().shared_undeliverable == 1U);
}

BOOST_AUTO_TEST_CASE(members_on_a_silent_node_come_last) {
  Core core;
  Receiver& here = core.client();
  core.subscribe(here, "$share/g/a", {});
  core.add_route("a", dist::GroupReceiver{"g", {{NodeId{2}, EpochNumber{1}}, 1}});
  for (int i = 0; i < 10; ++i) core.publish(here, "a");
  BOOST_TEST(here.received().size() == 5U);
  core.dispatch().set_silent({NodeId{2}});
  for (int i = 0; i < 10; ++i) core.publish(here, "a");
  BOOST_TEST(here.received().size() == 10U);
}

BOOST_AUTO_TEST_CASE(which_messages_go_through_the_queue) {
  Core core;
  Receiver& member = core.client();
  core.subscribe(member, "$share/g/plain", {.qos = kQoS0});
  core.subscribe(member, "$share/g/declared", {.qos = kQoS2});
  core.add_route("plain", dist::QueueReceiver{"$share/g/plain", 1});
  core.add_route("declared", dist::QueueReceiver{"$share/g/declared", 1, true});
  core.add_route("ordered", dist::QueueReceiver{"$oshare/g/ordered", 1});
  for (const std::string topic : {"plain", "declared", "ordered"}) {
    for (const QoS qos : {kQoS0, kQoS1, kQoS2}) {
      const bool is_direct = topic == "plain" && qos == kQoS0;
      BOOST_TEST(core.publish(member, topic, qos).pending == !is_direct);
      BOOST_TEST(std::exchange(core.dispatch().queues(), {}).size() == (is_direct ? 0U : 1U));
      BOOST_TEST(member.received().size() == (is_direct ? 1U : 0U));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_name_finds_the_queue_that_was_declared_first) {
  Core core;
  core.add_route("$queue/jobs", dist::QueueReceiver{"$share/jobs/a", 5, true});
  core.add_route("$queue/jobs", dist::QueueReceiver{"$share/jobs/b", 4, true});
  BOOST_TEST(!core.publish(core.client(), "$queue/jobs", kQoS1).matched);
  // Add a shared group whose filter looks like the name of a declared queue.
  core.add_route("$queue/jobs", dist::QueueReceiver{"$share/jobs/$queue/jobs", 1});
  BOOST_REQUIRE(core.dispatch().declared("t", "jobs") != nullptr);
  BOOST_TEST(core.dispatch().declared("t", "jobs")->queue == "$share/jobs/b");
  BOOST_CHECK(core.dispatch().declared("u", "jobs") == nullptr);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dispatch::shared_test
