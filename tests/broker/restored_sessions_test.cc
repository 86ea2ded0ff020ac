// Sessions of a backup in a new cluster: what stays, what ends, and the routes that they need.
#include "mqtt/broker/sessions/restored_sessions.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/dist/state_machine.h"
#include "tests/inbox/harness.h"

namespace skald::broker {
namespace {

using inbox::kName;
using inbox::kSecond;

/// The machines of a new cluster.
struct Restored {
  explicit Restored(const inbox::Range& old) : stamp_us(old.stamp_us + kSecond) {
    RestoredSessions sessions(stamp_us);
    RestoredSessions::Out out;
    for (const auto& [key, value] : old.records) {
      BOOST_REQUIRE(sessions.take({key, value}, out).ok());
    }
    persistent = sessions.persistent();
    inbox::store(range.records, out.inbox);
    BOOST_REQUIRE(inbox::rebuild(range.machine, {}, range.records).ok());
    range.stamp_us = stamp_us;
    inbox::store(route_records, out.dist);
    routes.boundary_changed({});
    routes.rebuild_start();
    for (const auto& [key, value] : route_records) {
      const range::Record record{key, value};
      BOOST_REQUIRE(routes.rebuild_chunk({&record, 1}).ok());
    }
    routes.rebuild_finish();
  }

  const std::uint64_t stamp_us;
  std::uint64_t persistent = 0;
  inbox::Range range;
  inbox::Records route_records;
  dist::StateMachine routes{1};
};

inbox::OperationResult subscribe(inbox::Range& range, inbox::Incarnation incarnation,
                                 const std::string& filter) {
  inbox::Subscribe one{.name = kName, .incarnation = incarnation, .filter = filter, .options = {}};
  one.options.qos = codec::QoS::at_least_once;
  one.options.no_local = !inbox::is_shared(filter);
  one.id = 7;
  return range(one);
}

BOOST_AUTO_TEST_SUITE(restored_sessions)

BOOST_AUTO_TEST_CASE(a_session_that_was_connected_is_away_and_its_will_is_published) {
  inbox::Range old;
  old(inbox::with_will(inbox::attach(60), "w"));
  old.insert(kName, "one");
  old.insert(kName, "two");
  Restored now(old);
  BOOST_TEST(now.persistent == 1U);
  now.range.tick();
  BOOST_TEST(now.range.wills() == "w");
  BOOST_TEST(now.range.queue(kName) == "one two");
  const inbox::OperationResult back = now.range(inbox::attach(60));
  BOOST_TEST(back.session_present);
  BOOST_TEST(!back.previous.has_value());
  BOOST_TEST(back.incarnation > old.stamp_us << inbox::kIncarnationBits);
}

BOOST_AUTO_TEST_CASE(a_session_counts_its_expiry_from_the_restart) {
  inbox::Range old;
  old(inbox::attach(60));
  Restored now(old);
  now.range.wait(59);
  BOOST_TEST(now.range.usage().sessions == 1U);
  now.range.wait(2);
  BOOST_TEST(now.range.usage().sessions == 0U);
}

BOOST_AUTO_TEST_CASE(a_transient_session_is_gone) {
  inbox::Range old;
  old(inbox::with_will(inbox::attach(0), "w"));
  Restored now(old);
  BOOST_TEST(now.persistent == 0U);
  now.range.tick();
  BOOST_TEST(now.range.wills() == "w");
  BOOST_TEST(now.range.usage().sessions == 0U);
}

BOOST_AUTO_TEST_CASE(subscriptions_have_their_routes) {
  inbox::Range old;
  inbox::Attach mine = inbox::attach(60);
  mine.user = "me";
  const inbox::Incarnation incarnation = old(mine).incarnation;
  const inbox::Incarnation plain = subscribe(old, incarnation, "a/+").incarnation;
  const inbox::Incarnation shared = subscribe(old, incarnation, "$share/g/b/#").incarnation;
  subscribe(old, incarnation, "$SYS/broker/uptime");
  Restored now(old);
  BOOST_REQUIRE_EQUAL(now.routes.table().size(), 2);
  dist::InboxReceiver receiver{.inbox = "c",
                               .incarnation = plain,
                               .qos = codec::QoS::at_least_once,
                               .no_local = true,
                               .subscription_id = 7,
                               .user = "me"};
  const auto route = now.routes.table().find({"t", "a/+", receiver});
  BOOST_REQUIRE(route.has_value());
  BOOST_CHECK(route->receiver == dist::Receiver(receiver));
  receiver.incarnation = shared;
  receiver.no_local = false;
  const dist::InboxMember member{.inbox = receiver, .owner = {}, .attached = incarnation};
  const auto in_group = now.routes.table().find({"t", "b/#", dist::GroupReceiver{"g", member}});
  BOOST_REQUIRE(in_group.has_value());
  BOOST_CHECK(in_group->receiver == dist::Receiver(dist::GroupReceiver{"g", member}));
}

/// The client has finished it since, and uses the packet id for another message.
BOOST_AUTO_TEST_CASE(packet_ids_of_unfinished_publishes_are_free) {
  inbox::Range old;
  const inbox::Incarnation incarnation = old(inbox::attach(60)).incarnation;
  old(inbox::Accept{kName, incarnation, 5, 1});
  BOOST_REQUIRE_EQUAL(old.machine.session(kName)->inbox->accepted.size(), 1);
  const Restored now(old);
  BOOST_TEST(now.range.machine.session(kName)->inbox->accepted.empty());
}

BOOST_AUTO_TEST_CASE(records_that_cannot_be_read_are_refused) {
  inbox::Range old;
  subscribe(old, old(inbox::attach(60)).incarnation, "a");
  for (const auto& [key, value] : old.records) {
    RestoredSessions sessions(1);
    RestoredSessions::Out out;
    if (inbox::parse_key(key)->tag == inbox::Tag::queue) continue;  // is copied as it is
    BOOST_TEST(!sessions.take({key, value + "x"}, out).ok());
    BOOST_TEST(!sessions.take({"\x01\x02", value}, out).ok());
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker
