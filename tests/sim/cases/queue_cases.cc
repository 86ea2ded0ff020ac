// Scripted cases of shared groups and their queues (mqtt/state/queue/guards.h;
// docs/internals/design.md, section 10). Each case ends by inspecting the stores.
#include <algorithm>
#include <string>

#include "mqtt/broker/queues/queue_calls.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/shop.h"

namespace skald::sim {
namespace {

using broker::kHour;
using broker::kThree;
using codec::QoS;

}  // namespace

/// Guard 333: the queue's leader assigns a message to a member, and dies before delivering it. The
/// new leader must deliver it without waiting for another publish.
SKALD_MQTT_CASE(a_new_leader_tells_consumers_of_their_claims, 333) {
  for (Micros moment = 0; moment < 16 * kMillisecond; moment += 2 * kMillisecond) {
    Shop shop(kThree);
    const MqttConnection& member = shop.join(1);
    shop.client(2).publish("a", QoS::at_least_once);
    shop.pass(moment);
    shop.at(0).crash();
    shop.pass(3 * kSecond);
    shop.expect_got(member, 1);
    if (Violation found = shop.verdict(); !found.none()) return found;
  }
  return {};
}

/// Guard 333: a broken link loses a message on its way to a member. The queue must send it again.
SKALD_MQTT_CASE(a_claim_that_a_broken_link_lost_is_told_again, 333) {
  Shop shop(kThree);
  const MqttConnection& member = shop.join(1);
  MqttConnection& writer = shop.client(0);
  shop.cut(shop.number(0), shop.number(1), true);
  shop.publish_all(writer, "a", 1);
  shop.cut(shop.number(0), shop.number(1), false);
  shop.pass(6 * kSecond);
  shop.expect_got(member, 1);
  return shop.verdict();
}

/// A member's session is taken over while its old node is cut off. The queue keeps assigning
/// messages to the old connection. When the node is reachable again, it must close that connection
/// without delivering them.
SKALD_MQTT_CASE(a_member_that_was_taken_over_is_closed_before_it_gets_claims) {
  for (Micros moment = 0; moment < 800 * kMillisecond; moment += 100 * kMillisecond) {
    Shop shop(kThree);
    MqttSession& session = shop.new_session();
    const MqttConnection& first = shop.join(1, session, {});
    const MqttConnection& other = shop.join(2);
    MqttConnection& writer = shop.client(0);
    shop.pass(moment);
    shop.cut_off(shop.number(1), true);
    const MqttConnection& second = shop.begin_to_connect(shop.number(0), session);
    shop.await([&] { return second.is_open(); });
    shop.publish_all(writer, "a", 10);
    shop.cut_off(shop.number(1), false);
    shop.pass(6 * kSecond);
    shop.expect_got(first, 0, "I6");
    shop.expect_got(other, 10);
    if (Violation found = shop.verdict(); !found.none()) return found;
  }
  return {};
}

/// Guards 323, 336: a member on a frozen node may hold up at most one send window of messages.
SKALD_MQTT_CASE(a_member_whose_node_stands_still_holds_one_window, 323, 336) {
  for (const QoS qos : {QoS::at_least_once, QoS::exactly_once}) {
    Shop shop(kThree);
    const MqttConnection& still = shop.join(1, {.qos = qos, .window = 2});
    const MqttConnection& other = shop.join(2, {.qos = qos});
    MqttConnection& writer = shop.client(0);
    shop.at(1).on_begin_anew = [] {};
    shop.at(1).pause(7 * kSecond);
    for (int i = 0; i < 10; ++i) writer.publish("a", qos);
    shop.pass(2 * kSecond);
    shop.expect_got(other, 8, "P8");
    shop.pass(10 * kSecond);
    qos == QoS::at_least_once ? shop.expect_got(other, 10) : shop.expect_got(other, 8, "I2");
    shop.expect_got(still, 0, "I3");
    if (Violation found = shop.verdict(); !found.none()) return found;
  }
  return {};
}

/// Guard 321: when sixty members leave at once, their unacknowledged messages must return to the
/// queue.
SKALD_MQTT_CASE(claims_return_when_sixty_members_leave_at_once, 321) {
  Shop shop(kThree);
  std::vector<MqttConnection*> leavers;
  for (std::size_t i = 0; i < 60; ++i) {
    leavers.push_back(&shop.join(i, {.expiry_s = i % 2 == 0 ? 0 : kHour, .hangs = true}));
  }
  shop.publish_all(shop.client(1), "a", 180);
  const MqttConnection& stayer = shop.join(2);
  for (MqttConnection* leaver : leavers) leaver->abort();
  shop.pass(3 * kSecond);
  shop.expect_got(stayer, 180);
  return shop.verdict();
}

/// Guard 322: the queue assigns QoS 2 messages to a member before it learns that the member has
/// left. These messages must go to another member.
SKALD_MQTT_CASE(a_qos_2_claim_that_crosses_a_leave_returns, 322) {
  Shop shop(kThree);
  MqttConnection& leaver = shop.join(1, {.qos = QoS::exactly_once});
  const MqttConnection& stayer = shop.join(0, {.qos = QoS::exactly_once});
  MqttConnection& writer = shop.client(0);
  shop.cut(shop.number(0), shop.number(1), true);
  leaver.abort();
  for (int i = 0; i < 10; ++i) writer.publish("a", QoS::exactly_once);
  shop.pass(100 * kMillisecond);
  shop.expect(shop.delivered(stayer) < 10, "script", "the Leave came first");
  shop.cut(shop.number(0), shop.number(1), false);
  shop.pass(6 * kSecond);
  shop.expect_got(stayer, 10);
  return shop.verdict();
}

/// Guard 325: the publisher's node dies before sending PUBREC, so the client resends its message.
/// The group must get the message only once, even though its members have changed.
SKALD_MQTT_CASE(a_publish_that_comes_again_is_appended_once, 325) {
  Shop shop(kThree);
  MqttConnection& first = shop.join(0, {.qos = QoS::exactly_once});
  MqttSession& writer = shop.new_session(kHour);
  shop.connect_to(shop.number(1), writer).publish("a", QoS::exactly_once);
  shop.await([&] { return shop.only_queue().header().counters.appended == 1; });
  shop.at(1).crash();
  shop.pass(6 * kSecond);
  const MqttConnection& second = shop.join(2, {.qos = QoS::exactly_once});
  first.disconnect();
  shop.connect_to(shop.number(2), writer);
  shop.expect(shop.count("repub") == 1 && writer.outgoing.empty(), "script", "not sent again");
  shop.expect_got(first, 1);
  shop.expect_got(second, 0, "I2");
  return shop.verdict();
}

/// Guards 326, 327: two QoS 2 messages must move from a group's queue into a member's inbox. The
/// member's node dies after moving one. The queue's leader takes over the job, but freezes partway,
/// so the next leader starts again. Each message must still arrive exactly once.
SKALD_MQTT_CASE(a_claim_that_two_leaders_hand_over_comes_once, 326, 327) {
  for (Micros moment = 0; moment <= 9 * kMillisecond; moment += 3 * kMillisecond) {
    Shop shop(kThree);
    MqttSession& session = shop.new_session(kHour);
    const MqttConnection& member = shop.join(1, session, {.qos = QoS::exactly_once, .hangs = true});
    MqttConnection& writer = shop.client(2);
    writer.publish("a", QoS::exactly_once);
    shop.await([&] { return shop.delivered(member) == 1; });
    shop.at(1).crash();
    writer.publish("a", QoS::exactly_once);
    shop.await([&] { return shop.stage.history.acked == 2; });
    shop.at(1).start();
    shop.await([&] {
      const queue::Consumers& all = shop.only_queue().consumers();
      return all.empty() || all.begin()->second.stage == queue::Stage::hands_over;
    });
    shop.pass(moment);
    shop.at(0).pause(2 * kSecond);
    shop.pass(5 * kSecond);
    const MqttConnection& again = shop.connect_to(shop.number(2), session);
    shop.expect_got(again, 2, shop.delivered(again) > 2 ? "I2" : "I9");
    if (Violation found = shop.verdict(); !found.none()) return found;
  }
  return {};
}

SKALD_MQTT_CASE(a_member_joins_while_the_last_one_leaves) {
  Shop shop(kThree);
  MqttConnection& writer = shop.client(2);
  MqttConnection* last = &shop.join(0);
  std::size_t births = 0;
  constexpr std::size_t kRounds = 24;
  for (std::size_t i = 0; i < kRounds; ++i) {
    const std::uint64_t birth = shop.only_queue().header().birth;
    MqttConnection& next = shop.client(i);
    shop.scheduler.after(6 * kMillisecond, [last] { last->disconnect(); });
    shop.pass(i * kMillisecond);
    shop.subscribe(next, kGroup, QoS::at_least_once);
    shop.publish_all(writer, "a", 1);
    shop.pass(100 * kMillisecond);
    shop.expect_got(next, 1);
    births += shop.only_queue().header().birth > birth ? 1 : 0;
    last = &next;
  }
  shop.expect(births > 0 && births < kRounds, "script", "only one order was played");
  last->disconnect();
  return shop.verdict();
}

/// A command to add a queue's route arrives after the queue has been deleted. The command is
/// refused if the old route has left a tombstone. Otherwise the next publish removes the stale
/// route.
SKALD_MQTT_CASE(a_late_route_to_an_ended_queue_does_not_stay) {
  Shop shop(kThree);
  MqttConnection& member = shop.join(1);
  const queue::Route route = shop.only_queue().header().route;
  member.disconnect();
  shop.pass(kSecond);
  const auto stays = [&](const char* id) {
    shop.at(1).call_queues([id, route](broker::QueueCalls& calls) {
      calls.change_route(broker::RouteRequest::Kind::add, auth::kDefaultTenant, id, route);
    });
    shop.pass(kSecond);
    return !left_in_queues(shop.cluster, shop.placed).empty();
  };
  shop.expect(!stays(kGroup), "queues", "the route is back");
  shop.expect(stays("$share/forgotten/a"), "script", "no route was added");
  shop.publish_all(shop.client(2), "a", 1);
  return shop.verdict();
}

/// Guard 328: a member that never acknowledges may hold up at most one send window of messages. The
/// queue must still free the storage of later messages.
SKALD_MQTT_CASE(a_member_that_never_acknowledges_holds_one_window, 328) {
  constexpr std::size_t kJobs = 4 * queue::Segments::kMessages;
  Shop shop;
  MqttConnection& hangs = shop.join(0, {.window = 1, .hangs = true});
  const MqttConnection& works = shop.join(0);
  shop.publish_all(shop.client(0), "a", kJobs);
  shop.pass(kSecond);
  shop.expect_got(works, kJobs - 1);
  const std::string segment = queue::key_of(shop.only_queue().prefix(), queue::Tag::segment);
  std::size_t segments = 0;
  for (const range::Range* range : shop.node.ranges(StoreKind::inbox)) {
    for (const std::string& key : shop.node.keys(StoreKind::inbox, *range)) {
      segments += key.starts_with(segment) ? 1 : 0;
    }
  }
  shop.expect(segments == 1, "queues", std::to_string(segments) + " segments are kept");
  hangs.abort();
  return shop.verdict();
}

/// Guard 331: one message crashes every member that receives it. Only that message may become a
/// dead letter, not the messages behind it.
SKALD_MQTT_CASE(only_the_message_that_ends_its_members_is_a_dead_letter, 331) {
  Shop shop;
  shop.declare("$share/dead/none", {});
  shop.declare(kGroup, {.max_deliveries = 5, .dead_letters = "dead"});
  const MqttConnection& undertaker = shop.join(0, {.filter = "$queue/dead"});
  MqttConnection& writer = shop.client(0);
  shop.publish_all(writer, "a/poison", 1);
  shop.publish_all(writer, "a/job", 5);
  // The first end only makes suspects. Each pause has ended when the next member joins.
  for (int i = 0; i < 7; ++i) {
    MqttSession& session = shop.new_session();
    session.dies_of = "a/poison";
    const MqttConnection& member = shop.join(0, session, {});
    shop.pass(10 * kSecond);
    shop.expect_got(member, i < 6 ? 1 : 5);
  }
  shop.expect(shop.messages(undertaker) == std::vector<std::uint64_t>{1}, "I9",
              "wrong dead letters");
  return shop.verdict();
}

/// Guard 330: a message is too large for every member. An ordinary shared group drops it, but a
/// queue that an operator has declared keeps it.
SKALD_MQTT_CASE(a_message_that_all_members_pass_does_not_go_round, 330) {
  for (const bool is_declared : {false, true}) {
    Shop shop;
    if (is_declared) shop.declare(kGroup, {});
    for (int i = 0; i < 2; ++i) {
      MqttSession& session = shop.new_session();
      session.maximum_packet_size = 100;
      shop.join(0, session, {});
    }
    shop.publish_all(shop.client(0), "a/" + std::string(200, 'x'), 1);
    shop.pass(kSecond);
    for (const auto& [id, consumer] : shop.only_queue().consumers()) {
      shop.expect(consumer.last == 1, "liveness",
                  "claimed " + std::to_string(consumer.last) + " times");
    }
    const MqttConnection& able = shop.join(0);
    shop.pass(kSecond);
    shop.expect_got(able, is_declared ? 1 : 0);
    shop.expect(shop.only_queue().header().counters.dropped_passed == (is_declared ? 0U : 1U),
                "I1b", "the drop is miscounted");
    if (Violation found = shop.verdict(); !found.none()) return found;
  }
  return {};
}

/// Guards 337, 338: a device passes thousands of messages while the worker is away. It must still
/// get its own, and the worker must get the others from the next leader.
SKALD_MQTT_CASE(passed_messages_wait_for_an_absent_member, 337, 338) {
  constexpr std::size_t kJobs = queue::kMaxReturned + 300;
  for (const char* group : {kGroup, "$oshare/g/a/#"}) {
    Shop shop(kThree);
    MqttSession& away = shop.absent_worker(group);
    const MqttConnection& device = shop.join(1, {.filter = group});
    MqttConnection& writer = shop.client(2);
    shop.publish_all(writer, "a/other", kJobs);
    shop.publish_all(writer, "a/own", 1);
    shop.pass(2 * kSecond);
    shop.expect_got(device, 1, "liveness");
    shop.at(0).crash();
    shop.at(0).start();
    shop.pass(5 * kSecond);
    const MqttConnection& worker = shop.connect_to(shop.number(2), away);
    shop.pass(3 * kSecond);
    shop.expect_got(worker, kJobs);
    shop.expect(std::ranges::is_sorted(shop.messages(worker)), "I3", "out of order");
    if (Violation found = shop.verdict(); !found.none()) return found;
  }
  return {};
}

/// Guard 339: two members that are never connected together both pass a message.
SKALD_MQTT_CASE(a_message_is_unreadable_when_the_last_member_passes_it, 339) {
  Shop shop;
  shop.allow_only("a/own");
  MqttSession& second = shop.new_session(kHour);
  shop.join(0, second, {}).disconnect();
  MqttConnection& first = shop.join(0, {.expiry_s = kHour});
  shop.publish_all(shop.client(0), "a/other", 1);
  shop.pass(kSecond);
  first.disconnect();
  shop.pass(kSecond);
  const queue::Counters& counters = shop.only_queue().header().counters;
  shop.expect(counters.dropped_passed == 0, "I9", "dropped too early");
  shop.connect_to(1, second);
  shop.expect(counters.dropped_passed == 1, "I1b", "not dropped");
  return shop.verdict();
}

/// Guard 340: messages for an absent member fill more than half of the group, while a device is
/// connected.
SKALD_MQTT_CASE(no_publisher_waits_for_an_absent_member, 340) {
  MqttNodeOptions options;
  options.config.mqtt.max_group_bytes = 16'384;
  Shop shop(options);
  MqttSession& away = shop.absent_worker();
  shop.join(0);
  MqttConnection& writer = shop.client(0);
  for (int i = 0; i < 1000 && shop.only_queue().backlog().segments().bytes() < 12'000; ++i) {
    const Micros began = shop.scheduler.now();
    shop.publish_all(writer, "a/other", 1);
    shop.expect(shop.scheduler.now() < began + kSecond, "P8", "the publisher has waited");
  }
  shop.expect_got(shop.connect_to(1, away), shop.stage.history.acked);
  return shop.verdict();
}

/// Guard 341: the only consumer of a declared queue loses its right, and gets it back.
SKALD_MQTT_CASE(a_member_with_new_rights_gets_the_messages_that_it_passed, 341) {
  Shop shop(kThree);
  shop.declare(kGroup, {});
  const MqttConnection& member = shop.join(1, {.filter = "$queue/g"});
  shop.allow_only("a/own");
  shop.publish_all(shop.client(2), "a/other", 10);
  shop.pass(kSecond);
  shop.expect_got(member, 0);
  shop.allow_only("a/#");
  shop.pass(kSecond);
  shop.expect_got(member, 10);
  return shop.verdict();
}

/// Guard 342: a member loses a part of its rights, which the publisher's node does not know.
SKALD_MQTT_CASE(qos_0_goes_to_a_member_that_may_read_it, 342) {
  Shop shop(kThree);
  shop.join(1);
  shop.allow_only("a/own");
  const MqttConnection& worker = shop.join(2, {.reads_all = true});
  MqttConnection& writer = shop.client(0);
  for (int i = 0; i < 10; ++i) writer.publish("a/other", QoS::at_most_once);
  shop.pass(kSecond);
  shop.expect_got(worker, 10);
  return shop.verdict();
}

/// Guard 350: another user connects with a clean start and the id of an absent worker.
SKALD_MQTT_CASE(a_clean_start_spares_the_session_of_another_user, 350) {
  Shop shop(kThree);
  MqttSession& away = shop.absent_worker("a/#");
  shop.publish_all(shop.client(0), "a/other", 20);
  const MqttConnection& other =
      shop.begin_to_connect(shop.number(1), shop.stage.session(away.client, 0));
  shop.pass(kSecond);
  if (other.is_open()) return {"I1", "the session was replaced"};
  shop.expect_got(shop.connect_to(shop.number(2), away), 20, "I1");
  return shop.verdict();
}

/// Guard 329: in an ordered group, only one member at a time may have unacknowledged messages of a
/// topic.
SKALD_MQTT_CASE(a_topic_of_an_ordered_group_is_open_at_one_member, 329) {
  Shop shop(kThree);
  MqttConnection& holder = shop.join(1, {.filter = "$oshare/g/+", .hangs = true});
  MqttConnection& writer = shop.client(0);
  shop.publish_all(writer, "a", 1);
  const MqttConnection& other = shop.join(2, {.filter = "$oshare/g/+"});
  shop.publish_all(writer, "a", 9);
  shop.publish_all(writer, "b", 1);
  shop.pass(kSecond);
  shop.expect_got(other, 1, "I3");
  holder.abort();
  shop.pass(kSecond);
  shop.expect_got(other, 11);
  shop.expect(std::ranges::is_sorted(shop.messages(other, " t=a ")), "I3", "out of order");
  return shop.verdict();
}

/// An ordered group gets a QoS 1 and a QoS 2 message after a member's node has died, but before the
/// queue knows that. The messages must stay in order.
SKALD_MQTT_CASE(qos_2_does_not_overtake_qos_1_that_returns_to_an_ordered_group) {
  Shop shop(kThree);
  MqttSession& session = shop.new_session(kHour);
  shop.join(1, session, {.filter = "$oshare/g/a", .qos = QoS::exactly_once});
  MqttConnection& writer = shop.client(0);
  shop.at(1).crash();
  writer.publish("a", QoS::at_least_once);
  writer.publish("a", QoS::exactly_once);
  shop.pass(8 * kSecond);
  const MqttConnection& again = shop.connect_to(shop.number(2), session);
  shop.expect(shop.messages(again) == std::vector<std::uint64_t>{1, 2}, "I3", "out of order");
  return shop.verdict();
}

/// Guard 332: a member's Join reaches the queue late, from a node that was cut off. The client has
/// meanwhile unsubscribed through another node, so the Join must not recreate the queue.
SKALD_MQTT_CASE(a_join_after_its_resign_founds_no_queue, 332) {
  Shop shop(kThree);
  MqttConnection& member = shop.join(1, {.expiry_s = kHour});
  const queue::Join late{{}, shop.only_queue().consumers().begin()->second.member};
  const std::uint32_t operation = member.unsubscribe(kGroup);
  shop.await([&] { return member.answer(operation).has_value(); });
  shop.at(2).call_queues(
      [late](broker::QueueCalls& calls) { calls.call(auth::kDefaultTenant, kGroup, late); });
  return shop.verdict();
}

/// Guard 334: PUBACK must wait until the group's queue has stored the message.
SKALD_MQTT_CASE(an_ack_waits_for_the_queue, 334) {
  Shop shop(kThree);
  const MqttConnection& member = shop.join(2);
  MqttConnection& writer = shop.client(1);
  shop.cut_off(shop.number(1), true);
  writer.publish("a", QoS::at_least_once);
  shop.pass(kSecond);
  shop.at(1).crash();
  shop.pass(5 * kSecond);
  shop.expect_got(member, shop.stage.history.acked);
  return shop.verdict();
}

/// Guard 335: a slow group must apply back-pressure to its publisher instead of losing messages.
SKALD_MQTT_CASE(a_slow_group_holds_its_publisher, 335) {
  MqttNodeOptions options = kThree;
  options.config.mqtt.max_group_bytes = 4096;
  Shop shop(options);
  const MqttConnection& member = shop.join(1, {.window = 2});
  shop.publish_all(shop.client(2), "a", 400);
  shop.pass(3 * kSecond);
  shop.expect_got(member, 400, "P8");
  return shop.verdict();
}

/// Guard 324: a member stops acknowledging, and then its node dies. Another member must get its
/// messages.
SKALD_MQTT_CASE(messages_of_a_worker_that_hangs_outlive_its_node, 324) {
  Shop shop(kThree);
  shop.join(0, {.hangs = true});
  const MqttConnection& works = shop.join(1);
  shop.publish_all(shop.client(0), "a", 200);
  shop.pass(kSecond);
  shop.at(0).crash();
  shop.pass(8 * kSecond);
  shop.expect_got(works, 200);
  return shop.verdict();
}

SKALD_MQTT_CASE(qos_1_of_a_persistent_member_returns_and_is_not_sent_again) {
  Shop shop;
  MqttSession& session = shop.new_session(kHour);
  MqttConnection& first = shop.join(0, session, {.hangs = true});
  shop.publish_all(shop.client(0), "a", 5);
  const MqttConnection& other = shop.join(0);
  shop.expect_got(first, 5);
  first.abort();
  shop.pass(kSecond);
  shop.expect_got(other, 5);
  shop.expect_got(shop.connect_to(1, session), 0);
  return shop.verdict();
}

}  // namespace skald::sim
