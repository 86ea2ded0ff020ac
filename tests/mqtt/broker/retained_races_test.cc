// Tests writers that race on a retained topic, on simulated nodes: the repeat of the kept value
// (retained_repeats.h), and the CONNACK that waits for earlier writes (earlier_writes.h).
#include <boost/test/unit_test.hpp>
#include <set>
#include <string>
#include <vector>

#include "mqtt/broker/retained/earlier_writes.h"
#include "mqtt/broker/retained/retained_repeats.h"
#include "tests/mqtt/broker/world.h"

namespace skald::broker::retained_races_test {
namespace {

using Numbers = std::vector<std::uint64_t>;
constexpr QoS kOne = QoS::at_least_once;

std::uint64_t stat_of(sim::MqttNode& node, std::string_view name) {
  std::uint64_t sum = 0;
  for (const Stat& one : node.broker_of(0).report().stats) sum += one.name == name ? one.value : 0;
  return sum;
}

/// Three nodes. While `hold()` is in force, the publishes of `loser` are stored, but do not reach
/// the readers' node. So message 1 of `race()` arrives after message 2, which is kept.
struct Race : World {
  explicit Race(const sim::MqttNodeOptions& options = kThree) : World(options) {}

  MqttConnection& reader(codec::SubscriptionOptions options, MqttSession* session = nullptr) {
    MqttConnection& one = connect_to(
        home, session ? *session : stage.session("r" + std::to_string(placed.size()), 0));
    one.subscribe("a/#", options, 7);
    pass(100 * kMillisecond);
    return one;
  }
  void hold(bool holds) { cut(slow, home, holds); }
  void write(MqttConnection& writer, QoS qos = kOne, bool clears = false) {
    writer.publish("a/b", qos, true, clears);
    pass(50 * kMillisecond);
  }
  void race(QoS qos = kOne) {
    hold(true);
    write(loser, qos);
    write(winner, qos);
    finish();
  }
  void finish() {
    hold(false);
    pass(8 * kSecond);
  }
  std::uint64_t stat(std::string_view name) { return stat_of(*cluster.nodes[home - 1], name); }

  const sim::Machine leader = static_cast<sim::Machine>(node.leader_of_retain().value);
  const sim::Machine slow = leader % 3 + 1, home = slow % 3 + 1;
  MqttSession& winners = stage.session("winner", 0);
  MqttConnection& loser = connect_to(slow, stage.session("loser", 0));
  MqttConnection& winner = connect_to(leader, winners);
};

BOOST_AUTO_TEST_SUITE(retained_races)

BOOST_FIXTURE_TEST_CASE(the_kept_value_is_repeated_once_with_the_flags_of_a_live_message, Race) {
  MqttConnection& plain = reader({.qos = QoS::exactly_once});
  MqttSession& session = stage.session("as published", 0);
  std::vector<std::vector<std::uint32_t>> ids;
  session.takes = [&ids](const session::testing::Message& one) {
    ids.push_back(one.subscription_ids);
    return false;
  };
  MqttConnection& as_published = reader({.qos = kOne, .retain_as_published = true}, &session);
  race(QoS::exactly_once);
  BOOST_TEST(messages(plain) == (Numbers{2, 1, 2}));
  BOOST_TEST(messages(plain, " q=0") == Numbers{2});
  BOOST_TEST(plain.retained_topics.empty());
  BOOST_TEST(messages(as_published, " r=1") == (Numbers{2, 1, 2}));
  BOOST_TEST((ids == decltype(ids)(3, {7})));
  BOOST_TEST(stat("skald_retained_repeats_total") == 2U);
  BOOST_TEST(stat("skald_retained_repeats_waiting") == 0U);
}

BOOST_FIXTURE_TEST_CASE(a_late_message_of_another_topic_is_no_reason_to_repeat, Race) {
  MqttConnection& one = reader({.qos = kOne});
  hold(true);
  write(loser);
  winner.publish("a/other", kOne, true);
  pass(50 * kMillisecond);
  finish();
  BOOST_TEST(messages(one) == (Numbers{2, 1}));
}

BOOST_FIXTURE_TEST_CASE(a_cleared_topic_ends_with_an_empty_message, Race) {
  MqttConnection& one = reader({.qos = kOne});
  hold(true);
  write(loser);
  write(winner, kOne, true);
  finish();
  BOOST_TEST(messages(one) == (Numbers{0, 1, 0}));
}

BOOST_FIXTURE_TEST_CASE(a_late_clear_is_followed_by_the_kept_value, Race) {
  MqttConnection& one = reader({.qos = kOne});
  hold(true);
  write(loser, kOne, true);
  write(winner);
  finish();
  BOOST_TEST(messages(one) == (Numbers{2, 0, 2}));
}

BOOST_FIXTURE_TEST_CASE(a_later_message_that_is_not_retained_stays_the_last, Race) {
  MqttConnection& one = reader({.qos = kOne});
  hold(true);
  write(loser);
  loser.publish("a/b", kOne);
  write(winner);
  finish();
  BOOST_TEST(messages(one) == (Numbers{3, 1, 2}));
}

BOOST_FIXTURE_TEST_CASE(no_local_keeps_a_writers_own_value_from_it, Race) {
  MqttConnection& own = reader({.qos = kOne, .no_local = true});
  hold(true);
  write(loser);
  write(own);
  finish();
  BOOST_TEST(messages(own) == Numbers{1});
}

BOOST_FIXTURE_TEST_CASE(the_repeat_follows_the_stale_message_through_a_queue_that_stays_busy,
                        Race) {
  MqttSession& session = stage.session("busy", 0);
  session.receive_maximum = 1;
  MqttConnection& busy = reader({.qos = kOne}, &session);
  busy.set_hanging(true);
  race();
  BOOST_TEST(messages(busy) == Numbers{2});
  for (int i = 0; i < 3; ++i) winner.publish("a/other", kOne);
  pass(kSecond);
  busy.set_hanging(false);  // acknowledges one message
  busy.set_hanging(true);
  pass(kSecond);
  BOOST_TEST(messages(busy) == (Numbers{2, 1, 2}));
}

BOOST_FIXTURE_TEST_CASE(the_repeat_waits_a_while_for_the_release_of_qos_2, Race) {
  MqttConnection& one = reader({.qos = QoS::exactly_once});
  one.set_hanging(true);
  hold(true);
  write(loser, QoS::exactly_once);
  write(winner, QoS::exactly_once);
  hold(false);
  for (int i = 0; i < 800 && delivered(one) < 2; ++i) pass(10 * kMillisecond);
  pass(500 * kMillisecond);
  BOOST_TEST(messages(one) == (Numbers{2, 1}));
  one.set_hanging(false);
  pass(200 * kMillisecond);
  BOOST_TEST(messages(one) == (Numbers{2, 1, 2}));
}

BOOST_AUTO_TEST_CASE(a_persistent_session_ends_right_when_qos_0_passes_its_backlog) {
  World world;
  MqttSession& session = world.stage.session("r", kHour);
  session.receive_maximum = 1;
  MqttConnection& reader = world.connect(session);
  world.subscribe(reader, "a/#", kOne);
  reader.set_hanging(true);
  MqttConnection& writer = world.connect("w");
  writer.publish("a/first", kOne);
  writer.publish("a/b", kOne, true);
  writer.publish("a/last", kOne);
  writer.publish("a/b", QoS::at_most_once, true);
  world.pass(kSecond);
  reader.set_hanging(false);
  world.pass(kSecond);
  BOOST_TEST(world.messages(reader, "t=a/b") == (Numbers{4, 2, 4}));
  BOOST_TEST(world.messages(reader).back() == 4U);
}

BOOST_AUTO_TEST_CASE(a_backlog_in_order_causes_no_repeat) {
  World world;
  MqttSession& session = world.stage.session("away", kHour);
  MqttConnection& before = world.connect_to(1, session);
  world.subscribe(before, "a", kOne);
  before.disconnect();
  world.subscribe(world.connect_to(1, world.stage.session("there", 0)), "a", kOne);
  for (const QoS qos : {kOne, kOne, QoS::at_most_once})
    world.connect("w" + std::to_string(world.scheduler.now())).publish("a", qos, true);
  world.pass(kSecond);
  MqttConnection& after = world.connect_to(1, session);
  world.pass(kSecond);
  BOOST_TEST(world.messages(after) == (Numbers{1, 2}));
}

BOOST_AUTO_TEST_CASE(an_outdated_will_is_followed_by_the_kept_value) {
  for (const std::uint32_t expiry_s : {0U, kHour}) {
    World world;
    MqttConnection& reader = world.connect(world.stage.session("r", expiry_s));
    world.subscribe(reader, "a", kOne);
    Broker& broker = world.node.broker_of(0);
    const mqtt::TimeMs before_ms = broker.now_ms() - 1000;
    world.connect("device").publish("a", kOne, true);
    world.pass(kSecond);
    // An inbox range repeats the will of the device's earlier connection.
    inbox::PublishWill will;
    will.name = {std::string(auth::kDefaultTenant), "device"};
    will.publication = mqtt::Publication::make(
        {.publisher = mqtt::persistent_publisher(will.name.tenant, "device", 1),
         .sequence = before_ms * 1000 << inbox::kIncarnationBits,
         .stamp_ms = before_ms,
         .qos = kOne,
         .retain = true},
        will.name.tenant, "a", {}, "99");
    InboxBatch batch;
    batch.wills.emplace_back(RangeId{}, will);
    broker.on_inbox_batch(batch);
    world.pass(kSecond);
    BOOST_TEST(world.messages(reader) == (Numbers{1, 99, 1}));
  }
}

/// Two clients on two loops write each of the topics at the same moment.
void race_on_two_loops(World& world, const std::vector<std::string>& topics) {
  std::vector<MqttConnection*> writers;
  for (std::uint16_t loop = 0; loop < 2; ++loop)
    writers.push_back(
        &world.connect_to(1, world.stage.session("w" + std::to_string(loop), 0), loop));
  for (const std::string& topic : topics) {
    for (MqttConnection* writer : writers) writer->publish(topic, kOne, true);
    world.pass(300 * kMillisecond);
  }
}

BOOST_AUTO_TEST_CASE(all_kinds_of_subscribers_end_right_on_two_loops) {
  // At each start, a simulated node draws whether its retained payloads stay on disk.
  std::set<bool> were_on_disk;
  for (int restarts = 0; were_on_disk.size() < 2; ++restarts) {
    BOOST_REQUIRE(restarts < 20);
    World world({.message_delay = 5000, .network_delay = 100});
    for (int i = 0; i < restarts; ++i) {
      world.node.crash();
      world.node.start();
      world.pass(3 * kSecond);
    }
    std::vector<MqttConnection*> readers;
    for (std::uint16_t i = 0; i < 4; ++i) {
      MqttSession& session = world.stage.session("r" + std::to_string(i), i < 2 ? 0 : kHour);
      readers.push_back(&world.connect_to(1, session, i % 2));
      world.subscribe(*readers.back(), "a/#", kOne);
    }
    std::vector<std::string> topics;
    for (int i = 0; i < 20; ++i) topics.push_back("a/" + std::to_string(i) + "/x");
    race_on_two_loops(world, topics);
    MqttConnection& late = world.connect_to(1, world.stage.session("late", 0));
    world.subscribe(late, "a/#", kOne);
    world.pass(kSecond);
    were_on_disk.insert(stat_of(world.node, "skald_retained_cache_bytes") > 0);
    std::size_t repeats[2] = {};
    for (std::size_t i = 0; i < readers.size(); ++i) {
      for (const std::string& topic : topics)
        BOOST_TEST(world.messages(*readers[i], topic).back() == world.messages(late, topic).at(0));
      repeats[i / 2] += world.messages(*readers[i], " q=0").size();
    }
    BOOST_TEST(repeats[0] > 0U);
    BOOST_TEST(repeats[1] > 0U);
  }
}

BOOST_FIXTURE_TEST_CASE(a_tenant_gets_no_more_than_its_share_of_the_notes, Race) {
  constexpr std::size_t kTopicBytes = 60'000, kReaders = 70;
  static_assert(kTopicBytes * kReaders > RetainedRepeats::kNotesBytesMax);
  for (std::size_t i = 0; i < kReaders; ++i)
    begin_to_connect(home, stage.session("r" + std::to_string(i), 0));
  pass(kSecond);
  for (std::size_t i = 1; i <= kReaders; ++i) placed[placed.size() - i]->subscribe("a/#", {});
  pass(kSecond);
  hold(true);
  for (MqttConnection* writer : {&loser, &winner}) {
    writer->publish("a/" + std::string(kTopicBytes, 'x'), kOne, true);
    pass(50 * kMillisecond);
  }
  finish();
  const std::uint64_t repeated = stat("skald_retained_repeats_total");
  BOOST_TEST(repeated + stat("skald_retained_repeats_skipped_total") == kReaders);
  BOOST_TEST(repeated * kTopicBytes > RetainedRepeats::kNotesBytesMax / 4 * 3);
  BOOST_TEST(repeated * kTopicBytes < RetainedRepeats::kNotesBytesMax / 5 * 4);
}

// -- the short-lived writer

/// Returns the time from a CONNECT to its CONNACK, on another loop than the writer's.
sim::Micros connect_after_a_write(World& world, MqttConnection*& next) {
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  writer.publish("a", QoS::at_most_once, true);
  writer.disconnect();
  world.pass(300);  // until its loop has read the bytes
  const sim::Micros began = world.scheduler.now();
  next = &world.begin_to_connect(1, world.stage.session("next", 0), {}, 1);
  while (!next->is_open() && world.scheduler.now() < began + kSecond) world.pass(100);
  return world.scheduler.now() - began;
}

BOOST_AUTO_TEST_CASE(the_next_client_reads_what_a_short_lived_writer_has_retained) {
  World world({.message_delay = 5000, .network_delay = 100});
  for (int round = 0; round < 20; ++round) {
    MqttConnection* next = nullptr;
    BOOST_TEST(connect_after_a_write(world, next) < EarlierWrites::kTimeoutMs * kMillisecond / 2);
    next->subscribe("a", {});
    world.pass(200 * kMillisecond);
    BOOST_TEST(world.messages(*next) == Numbers{world.stage.history.last_message()});
    BOOST_TEST(next->retained_topics.size() == 1U);
    next->disconnect();
  }
}

BOOST_AUTO_TEST_CASE(a_connack_waits_only_briefly_for_a_write_that_cannot_be_stored) {
  World world({.nodes = 3, .voters = 3, .network_delay = 100});
  for (const auto& one : world.cluster.nodes) one->break_data(StoreKind::retain, 60 * kSecond);
  world.connect_to(2, world.stage.session("first", 0)).publish("b", kOne, true);
  world.pass(2 * kSecond);
  MqttConnection* next = nullptr;
  const sim::Micros waited_ms = connect_after_a_write(world, next) / kMillisecond;
  BOOST_TEST(waited_ms + 1 >= EarlierWrites::kTimeoutMs);
  BOOST_TEST(waited_ms <= EarlierWrites::kTimeoutMs + 5);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::retained_races_test
