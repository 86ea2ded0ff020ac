// Tests restoring a backup's sessions into a new cluster: which sessions survive, and which routes
// are rebuilt for them.
#include "mqtt/broker/restore/restored_sessions.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/node/stores/backup_pause.h"
#include "mqtt/state/dist/state_machine.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/names.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::broker::restored_sessions_test {
namespace {

using inbox::kName;
using inbox::kSecond;

const std::string kId = "$share/g/b/#";
const inbox::Name kGroup{"t", queue::inbox_of(kId)};
const queue::ConsumerId kConsumer{inbox::epoch(1), 256};

/// The state machines of a new cluster, restored from the records of `old`.
struct Restored {
  explicit Restored(const inbox::Range& old) : Restored(old, old.records) {}
  /// Takes the queues from `old` and the sessions from `of_sessions`, as if the backup had copied
  /// them at different moments.
  Restored(const inbox::Range& old, const inbox::Records& of_sessions)
      : stamp_us(old.stamp_us + kSecond) {
    RestoredQueues queues;
    RestoredSessions sessions(stamp_us, queues);
    RestoredSessions::Out out;
    for (const bool of_queues : {false, true}) {
      for (const auto& [key, value] : of_queues ? old.records : of_sessions) {
        if (queue::is_queue(inbox::name_of(inbox::parse_key(key)->prefix).client_id) != of_queues)
          continue;
        BOOST_REQUIRE(sessions.take({key, value}, out).ok());
      }
    }
    persistent = sessions.persistent();
    const RestoredRecords derived = queues.finish(stamp_us, stamp_us);
    inbox::store(range.records, derived.inbox);
    inbox::store(route_records, derived.dist);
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

  const queue::Queue* group() const {
    return range.machine.queues().find(inbox::inbox_prefix(kGroup));
  }
  /// True if there is a route from `filter` to the group's queue, and its incarnation matches the
  /// queue's header.
  bool has_route(const std::string& filter) const {
    const queue::Route route = group()->header().route;
    const dist::Route wanted{"t", filter,
                             dist::QueueReceiver{kId, route.incarnation, route.declared}};
    return routes.table().find(wanted) == wanted;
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
  one.options.no_local = !topic::is_shared(filter);
  one.id = 7;
  return range(one);
}

queue::Answer call(inbox::Range& range, const queue::Operation& operation) {
  queue::Answer answer;
  BOOST_REQUIRE(queue::decode(range(inbox::QueueCall{kGroup, operation}).answer, answer));
  return answer;
}

/// Adds a connected group member with a persistent session, and has the queue assign it one QoS 1
/// and one QoS 2 message.
queue::Member join_with_claims(inbox::Range& range) {
  const inbox::Incarnation session = range(inbox::attach(60)).incarnation;
  queue::Member member{"c", false, subscribe(range, session, kId).incarnation};
  const auto joined = call(range, queue::Join{kConsumer, member, codec::QoS::exactly_once, 2});
  call(range, queue::Append{.route = joined.route.incarnation,
                            .group_bytes = 1000,
                            .heads = {{1}, {1, codec::QoS::exactly_once}},
                            .block = "ab"});
  return member;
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
  // The group has no queue yet, as in a backup from a release without queues.
  now.range.tick();
  BOOST_REQUIRE(now.group() != nullptr);
  BOOST_TEST(now.group()->members().at(queue::rest_of({"c"})).incarnation == shared);
  BOOST_TEST(now.has_route("b/#"));
}

BOOST_AUTO_TEST_CASE(a_filter_from_before_the_first_release_is_refused_by_name) {
  inbox::Range old;
  subscribe(old, old(inbox::attach(60)).incarnation, "$queue/#");
  RestoredQueues queues;
  RestoredSessions sessions(old.stamp_us, queues);
  RestoredSessions::Out out;
  std::string errors;
  for (const auto& [key, value] : old.records) {
    if (const Status taken = sessions.take({key, value}, out); !taken)
      errors += taken.error().message;
  }
  BOOST_TEST(errors.contains("unreadable subscription, to $queue/#"), errors);
}

BOOST_AUTO_TEST_CASE(claims_of_qos_1_return_and_those_of_qos_2_are_handed_over) {
  inbox::Range old;
  join_with_claims(old);
  Restored now(old);
  now.range.tick();
  BOOST_REQUIRE(now.group() != nullptr);
  BOOST_TEST(now.group()->backlog().waiting() == 1U);
  const queue::Consumer& consumer = now.group()->consumers().at(kConsumer);
  BOOST_CHECK(consumer.stage == queue::Stage::hands_over);
  BOOST_TEST(consumer.claims.size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_member_without_a_session_resigns) {
  inbox::Range old;
  join_with_claims(old);
  Restored now(old, {});
  now.range.tick();
  BOOST_TEST(now.group() == nullptr);
  BOOST_TEST(now.range.effects<queue::Reroute>().size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_subscription_outweighs_its_later_resignation) {
  inbox::Range old;
  const queue::Member member = join_with_claims(old);
  const inbox::Records sessions = old.records;
  call(old, queue::Leave{kConsumer});
  call(old, queue::Resign{member});
  Restored now(old, sessions);
  now.range.tick();
  BOOST_REQUIRE(now.group() != nullptr);
  BOOST_TEST(now.has_route("b/#"));
  BOOST_TEST(now.range.machine.leader_started(1, 1).empty());  // nothing removes the route
  BOOST_CHECK(call(now.range, queue::Join{kConsumer, member}).result ==
              queue::Answer::Result::done);
}

BOOST_AUTO_TEST_CASE(a_declared_queue_needs_no_member_and_is_found_by_its_name) {
  inbox::Range old;
  call(old, queue::Declare{{.max_deliveries = 3}});
  Restored now(old);
  now.range.tick();
  BOOST_REQUIRE(now.group() != nullptr);
  BOOST_TEST(now.group()->header().settings.max_deliveries == 3U);
  BOOST_TEST(now.has_route("b/#"));
  BOOST_TEST(now.has_route("$queue/g"));
}

BOOST_AUTO_TEST_CASE(a_backup_notices_each_message_that_may_have_moved) {
  inbox::Range old;
  join_with_claims(old);
  stores::BackupPause pause;
  const auto is_noticed = [&](const queue::Operation& operation) {
    const std::uint64_t before = pause.mark(1, 0);
    pause.requested({{}, {inbox::QueueCall{kGroup, operation}}}, old.machine.queues());
    call(old, operation);
    return pause.mark(1, 0) != before;
  };
  BOOST_TEST(!is_noticed(queue::Settle{kConsumer, {{1}}}));
  BOOST_TEST(is_noticed(queue::Leave{kConsumer, 2}));
  BOOST_TEST(is_noticed(queue::Settle{kConsumer, {{2}}}));
  const std::uint64_t before = pause.mark(1, 0);
  BOOST_TEST(pause.mark(2, 0) != before);
  BOOST_TEST(pause.mark(1, stores::BackupPause::kLongestUs) != before);
}

/// A restore forgets the packet ids of unreleased QoS 2 publishes. The client may have completed
/// such a publish after the backup, and a new publish with that id must not count as a duplicate.
BOOST_AUTO_TEST_CASE(packet_ids_of_unfinished_publishes_are_free) {
  inbox::Range old;
  const inbox::Incarnation incarnation = old(inbox::attach(60)).incarnation;
  old(inbox::Accept{kName, incarnation, 5, 1});
  BOOST_REQUIRE_EQUAL(old.machine.session(kName)->inbox->traffic().accepted.size(), 1);
  const Restored now(old);
  BOOST_TEST(now.range.machine.session(kName)->inbox->traffic().accepted.empty());
}

BOOST_AUTO_TEST_CASE(records_that_cannot_be_read_are_refused) {
  inbox::Range old;
  subscribe(old, old(inbox::attach(60)).incarnation, "a");
  for (const auto& [key, value] : old.records) {
    RestoredQueues queues;
    RestoredSessions sessions(1, queues);
    RestoredSessions::Out out;
    // Queue records are copied without being parsed.
    if (inbox::parse_key(key)->tag == inbox::Tag::queue) continue;
    BOOST_TEST(!sessions.take({key, value + "x"}, out).ok());
    BOOST_TEST(!sessions.take({"\x01\x02", value}, out).ok());
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::restored_sessions_test
