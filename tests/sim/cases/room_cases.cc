// Scripted cases for the guards of mqtt/access/tenant/budget_guards.h (docs/guides/room.md).
#include <string>
#include <vector>

#include "mqtt/broker/queues/queue_calls.h"
#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/greedy_tenant.h"

namespace skald::sim {
namespace {

constexpr std::uint64_t kMebibyte = 1 << 20;
constexpr std::size_t kCrateBytes = 16'000;

/// A world whose clients publish large messages. It remembers the first failed expectation.
struct Cellar : broker::World {
  explicit Cellar(const MqttNodeOptions& options = {}) : World(with_tenants(options)) {}

  static MqttNodeOptions with_tenants(MqttNodeOptions options) {
    options.has_tenants = true;
    options.network_delay = 100;
    return options;
  }
  void resize(std::uint64_t tenant::Amount::* budget, std::uint64_t bytes, std::size_t number = 1) {
    cluster.nodes[number - 1]->capacity.*budget = bytes;
    pass(kSecond);
  }
  MqttSession& new_session(std::uint32_t expiry_s) {
    MqttSession& session = stage.session("client" + std::to_string(++clients), expiry_s);
    session.padding = padding;
    return session;
  }
  MqttConnection& reader(const std::string& filter, std::uint32_t expiry_s = broker::kHour) {
    MqttConnection& connection = connect_to(1, new_session(expiry_s));
    subscribe(connection, filter, codec::QoS::at_least_once);
    return connection;
  }
  void abandon(const std::string& filter) { reader(filter).disconnect(); }
  void declare(const std::string& id, std::uint64_t max_bytes) {
    node.call_queues([id, max_bytes](broker::QueueCalls& calls) {
      calls.manage(std::string(auth::kDefaultTenant), id, queue::Declare{{.max_bytes = max_bytes}},
                   [](const queue::Answer&) {});
    });
    pass(200 * kMillisecond);
  }

  /// Publishes on node 1, one message at a time, until one is refused. Returns how many were taken.
  /// Each retained message has a topic of its own.
  std::size_t put(const std::string& topic, std::size_t most, bool retains = false) {
    MqttConnection& writer = connect_to(1, new_session(0));
    const Micros end = scheduler.now() + 60 * kSecond;
    for (std::size_t sent = 0; sent < most && writer.refused == 0; ++sent) {
      writer.publish(retains ? topic + std::to_string(sent) : topic, codec::QoS::at_least_once,
                     retains);
      while (writer.acked + writer.refused <= sent && scheduler.now() < end) pass(kMillisecond);
    }
    if (scheduler.now() >= end) first = {"liveness", "a publish gets no answer"};
    pass(kSecond);
    return writer.acked;
  }
  /// Publishes on each loop of each node while all disks stall. Returns how many were taken.
  std::size_t burst(const std::string& topic, std::size_t each, Micros stall = 200 * kMillisecond) {
    std::vector<MqttConnection*> writers;
    for (std::size_t i = 0; i < 2 * cluster.nodes.size(); ++i)
      writers.push_back(&connect_to(1 + i / 2, new_session(0), static_cast<std::uint16_t>(i % 2)));
    for (const auto& one : cluster.nodes) one->disk().stall(stall);
    for (std::size_t i = 0; i < each * writers.size(); ++i)
      writers[i / each]->publish(topic, codec::QoS::at_least_once);
    pass(4 * kSecond);
    std::size_t taken = 0;
    for (const MqttConnection* writer : writers) taken += writer->acked;
    return taken;
  }

  /// Each of these returns the first violation so far.
  Violation expect(const char* checker, const std::string& what, std::uint64_t is,
                   std::uint64_t least, std::uint64_t most) {
    if (first.none() && (is < least || is > most)) {
      first = {checker, what + ": " + std::to_string(is) + ", not " + std::to_string(least) +
                            " to " + std::to_string(most)};
    }
    return first;
  }
  Violation expect(const char* checker, const std::string& what, std::uint64_t is,
                   std::uint64_t wanted) {
    return expect(checker, what, is, wanted, wanted);
  }
  /// Other tenants do not notice a tenant's excess, so this looks at the books of a node.
  Violation expect_within_memory(std::size_t number = 1) {
    MqttNode& one = *cluster.nodes[number - 1];
    return expect("P9", "bytes of memory", one.charges()[std::string(auth::kDefaultTenant)].memory,
                  0, one.capacity.memory);
  }
  Violation expect_room_for_another_tenant() {
    stage.tenant = kModestTenant;
    return expect("P6", "taken from another tenant", put("r/", 4, true), 4);
  }

  std::size_t padding = kCrateBytes;  // of the messages of new sessions
  std::size_t clients = 0;
  Violation first;
};

/// One holder stops at 64 % of the disk, which is 167 messages, or one measurement later.
Violation leaves_room_for_another(const std::string& prefix) {
  Cellar world;
  world.resize(&tenant::Amount::disk, 4 * kMebibyte);
  world.abandon(prefix + "a");
  world.abandon(prefix + "b");
  world.expect("P9", "taken for the first", world.put("a", 300), 100, 190);
  return world.expect("P9", "taken for the second", world.put("b", 10), 10);
}

}  // namespace

SKALD_MQTT_CASE(a_greedy_tenant_leaves_room_for_another, 640) {
  Cellar world;
  world.resize(&tenant::Amount::memory, kMebibyte);
  world.padding = 0;  // a large payload would stay on disk, but a topic counts three times
  world.expect("P6", "taken", world.put(std::string(kCrateBytes / 3, 'r'), 100, true), 50, 52);
  return world.expect_room_for_another_tenant();
}

SKALD_MQTT_CASE(the_smallest_disk_limits_a_publisher_on_another_node, 641) {
  Cellar world(broker::kThree);
  world.resize(&tenant::Amount::disk, 4 * kMebibyte, 2);
  world.put("r/", 300, true);
  return world.expect("P9", "bytes on the small disk", world.cluster.nodes[1]->used_disk(),
                      2 * kMebibyte, 4 * kMebibyte);
}

SKALD_MQTT_CASE(a_full_node_limits_nobody_while_it_is_drained, 642) {
  Cellar world(broker::kThree);
  Operator by(world.cluster, world.stage, world.scheduler, Random(1));
  world.abandon("a");
  world.resize(&tenant::Amount::disk, 0, 2);
  world.expect("P9", "taken before the drain", world.put("a", 3), 0);
  by.drain(*world.cluster.nodes[1], 10);
  world.pass(2 * kSecond);
  return world.expect("P9", "taken during the drain", world.put("a", 3), 3);
}

SKALD_MQTT_CASE(a_burst_behind_a_stalled_disk_stays_within_its_share, 643) {
  Cellar world;
  world.resize(&tenant::Amount::disk, 4 * kMebibyte);
  for (int i = 0; i < 10; ++i) world.abandon("$share/g" + std::to_string(i) + "/a");
  // The stall is so long that the pace of writes alone would admit more than the disk holds.
  world.expect("P6", "taken", world.burst("a", 40, 1500 * kMillisecond), 5, 23);
  return world.expect_room_for_another_tenant();
}

SKALD_MQTT_CASE(an_absent_session_leaves_room_for_another, 644) {
  return leaves_room_for_another("");
}

SKALD_MQTT_CASE(an_abandoned_group_leaves_room_for_another, 645) {
  return leaves_room_for_another("$share/g/");
}

/// Guard 668: the loops learn of a full backlog late, so they admit some messages beyond its share.
SKALD_MQTT_CASE(an_absent_receiver_refuses_at_its_share_and_keeps_what_was_admitted, 668) {
  for (const std::string prefix : {"", "$share/g/"}) {
    Cellar world(broker::kThree);
    world.resize(&tenant::Amount::disk, 8 * kMebibyte, 2);
    MqttSession& away = world.new_session(broker::kHour);
    MqttConnection& first = world.connect_to(1, away);
    world.subscribe(first, prefix + "a", codec::QoS::at_least_once);
    first.disconnect();
    const MqttConnection& bystander = world.reader("a", 0);
    std::size_t taken = world.put("a", 600);
    world.expect("P9", "taken", taken, 300, 370);  // 64 % of the disk are 335 messages
    // In one of these steps, the backlog is just below its share when the burst comes.
    for (std::uint64_t step = 1; step <= 10; ++step) {
      world.resize(&tenant::Amount::disk, 8 * kMebibyte + step * kMebibyte / 16, 2);
      taken += world.burst("a", 15);
    }
    world.expect("I16", "delivered to others", world.delivered(bystander), taken);
    const MqttConnection& returned = world.connect_to(3, away);
    world.pass(20 * kSecond);
    world.expect("I1", "delivered after the return", world.delivered(returned), taken);
    world.expect("P9", "taken afterwards", world.put("a", 10), 10);
    if (!world.first.none()) return world.first;
  }
  return {};
}

/// Guard 646: more than the allowance passes through.
SKALD_MQTT_CASE(a_full_tenant_reaches_consumers_that_keep_up, 646) {
  Cellar world(broker::kThree);
  world.resize(&tenant::Amount::disk, 0, 2);
  const MqttConnection& session = world.reader("a");
  const MqttConnection& member = world.reader("$share/g/a");
  world.expect("P9", "taken", world.put("a", 50), 50);
  return world.expect("P9", "delivered", world.delivered(session) + world.delivered(member), 100);
}

SKALD_MQTT_CASE(a_full_tenant_stores_nothing_for_the_absent, 647) {
  Cellar world;
  world.abandon("a");
  world.abandon("$share/g/b");
  const MqttConnection& bystander = world.reader("+");
  world.resize(&tenant::Amount::disk, 0);
  world.expect("P6", "taken", world.put("a", 3) + world.put("b", 3), 0);
  world.expect("I16", "delivered", world.delivered(bystander), 0);
  world.resize(&tenant::Amount::disk, kMebibyte);
  return world.expect("P9", "taken when room is back", world.put("a", 3) + world.put("b", 3), 6);
}

/// Guard 648: also on the loops that have never heard from the queue.
SKALD_MQTT_CASE(a_publish_that_a_full_queue_refuses_reaches_nobody, 648) {
  Cellar world(broker::kThree);
  world.declare("$share/q/a", 3 * kCrateBytes + 1000);
  const MqttConnection& bystander = world.reader("a", 0);
  world.expect("P9", "taken", world.put("a", 9), 3);
  world.expect("P9", "taken later", world.burst("a", 1), 0);
  return world.expect("I16", "delivered", world.delivered(bystander), 3);
}

/// Guard 649: each loop sees room for its own publish.
SKALD_MQTT_CASE(a_queue_takes_what_several_nodes_have_admitted, 649) {
  Cellar world(broker::kThree);
  world.declare("$share/q/a", kCrateBytes + 1000);
  const MqttConnection& bystander = world.reader("a", 0);
  const std::size_t taken = world.burst("a", 2);
  world.expect("I16", "delivered", world.delivered(bystander), taken);
  const MqttConnection& worker = world.reader("$share/q/a");
  world.expect("I9", "in the queue", world.delivered(worker), taken);
  return world.expect("P9", "taken", taken, 2, 6);
}

SKALD_MQTT_CASE(a_publish_that_all_receivers_drop_is_refused, 650) {
  MqttNodeOptions options;
  options.config.mqtt.max_queued_messages = 2;
  Cellar world(options);
  world.abandon("a");
  world.expect("P9", "taken", world.put("a", 5), 2);
  world.reader("a");
  return world.expect("P9", "taken with a second receiver", world.put("a", 5), 5);
}

/// Guard 651: the sessions do not acknowledge at first.
SKALD_MQTT_CASE(retained_messages_for_sessions_wait_for_room, 651) {
  Cellar world;
  world.put("r/", 20, true);
  world.resize(&tenant::Amount::disk, 0);
  std::vector<MqttConnection*> readers;
  for (int i = 0; i < 20; ++i) readers.push_back(&world.reader("r/none"));
  for (MqttConnection* reader : readers) {
    reader->set_hanging(true);
    reader->subscribe("r/#", {.qos = codec::QoS::at_least_once});
  }
  world.pass(30 * kSecond);
  world.expect("P6", "bytes on the disk", world.node.used_disk(), 0, 2 * kMebibyte);
  for (MqttConnection* reader : readers) reader->set_hanging(false);
  world.pass(60 * kSecond);  // at the pace of writes into the reserve
  return world.expect("P9", "delivered", world.count(" deliver "), 400);
}

SKALD_MQTT_CASE(long_filters_leave_room_for_another_tenant, 652) {
  for (const std::uint32_t expiry_s : {0U, broker::kHour}) {
    Cellar world;
    world.resize(&tenant::Amount::memory, kMebibyte);
    MqttConnection& greedy = world.reader("a", expiry_s);
    for (int i = 0; i < 100; ++i) greedy.subscribe(std::to_string(i) + std::string(4000, 'x'), {});
    world.pass(3 * kSecond);
    world.expect_within_memory();
    if (Violation found = world.expect_room_for_another_tenant(); !found.none()) return found;
  }
  return {};
}

SKALD_MQTT_CASE(long_filters_fill_no_other_node_between_its_reports, 639) {
  for (const std::uint32_t expiry_s : {0U, broker::kHour}) {
    Cellar world(broker::kThree);
    world.resize(&tenant::Amount::memory, kMebibyte, 2);
    MqttConnection& greedy = world.reader("a", expiry_s);
    for (int i = 0; i < 200; ++i, world.pass(5 * kMillisecond))
      greedy.subscribe(std::to_string(i) + std::string(15'000, 'x'), {});
    world.pass(3 * kSecond);
    world.expect_within_memory(2);
    world.padding = 1000;
    if (Violation found = world.expect_room_for_another_tenant(); !found.none()) return found;
  }
  return {};
}

/// Guard 653: the allowance of 64 KiB holds about 200 sessions.
SKALD_MQTT_CASE(a_full_tenant_resumes_sessions_but_begins_few, 653) {
  Cellar world;
  MqttSession& old = world.new_session(broker::kHour);
  world.connect(old).disconnect();
  world.resize(&tenant::Amount::memory, 0);
  for (int i = 0; i < 300; ++i) world.begin_to_connect(1, world.new_session(broker::kHour));
  world.pass(3 * kSecond);
  world.expect("P6", "sessions", world.node.sessions(), 100, 230);
  world.expect("P9", "resumed", world.connect(old).session_present(), 1);
  const MqttConnection& transient = world.reader("a", 0);
  world.put("a", 1);
  return world.expect("P9", "delivered to a transient session", world.delivered(transient), 1);
}

SKALD_MQTT_CASE(presence_states_leave_the_retained_limit_to_clients, 654) {
  config::TenantSettings settings;
  settings.set(config::TenantKey::presence, static_cast<std::int64_t>(config::Presence::state));
  MqttNodeOptions options;
  options.config.tenants = {{std::string(auth::kDefaultTenant), settings}};
  options.config.mqtt.max_retained_messages = 3;
  Cellar world(options);
  for (int i = 0; i < 4; ++i) world.abandon("a");
  return world.expect("P9", "retained", world.put("r/", 5, true), 3);
}

/// Guard 655: each publish would take a quarter of the disk, and six come at once.
SKALD_MQTT_CASE(large_publishes_on_all_loops_stay_within_their_share, 655) {
  Cellar world(broker::kThree);
  world.resize(&tenant::Amount::disk, 16 * kMebibyte, 2);
  for (int i = 0; i < 20; ++i) world.abandon("$share/g" + std::to_string(i) + "/a");
  world.padding = 200'000;
  world.expect("P6", "taken", world.burst("a", 1), 0, 3);
  world.padding = kCrateBytes;
  return world.expect_room_for_another_tenant();
}

/// Guard 656: the consumer keeps up, so the tenant holds next to nothing. Its loop may write
/// 2 MiB a second.
SKALD_MQTT_CASE(a_tenant_with_little_room_writes_slowly, 656) {
  Cellar world;
  world.resize(&tenant::Amount::disk, 8 * kMebibyte);
  world.reader("a");
  world.padding = 100'000;
  const Micros began = world.scheduler.now();
  world.expect("P9", "taken", world.put("a", 200), 200);
  return world.expect("P9", "seconds", (world.scheduler.now() - began) / kSecond, 9, 15);
}

/// Guard 658: 3 MB pass through, and the reserve is on another node.
SKALD_MQTT_CASE(a_tenant_writes_into_the_reserve_only_slowly, 658) {
  Cellar world(broker::kThree);
  world.reader("a");
  world.resize(&tenant::Amount::disk, 0, 2);
  world.padding = 100'000;
  const Micros began = world.scheduler.now();
  world.expect("P9", "taken", world.put("a", 30), 30);
  return world.expect("P9", "seconds", (world.scheduler.now() - began) / kSecond, 14, 20);
}

/// Guard 659: each loop takes half a MiB at once. The share would hold all of it.
SKALD_MQTT_CASE(large_wills_filters_and_clears_keep_a_pace, 659) {
  Cellar world;
  world.resize(&tenant::Amount::disk, 8 * kMebibyte);
  world.padding = 60'000;
  for (int i = 0; i < 40; ++i)
    world.begin_to_connect(1, world.new_session(0),
                           MqttWill{world.stage.history.new_message(), "w"});
  world.pass(2 * kSecond);
  world.expect("P9", "clients with wills", world.node.sessions(), 8, 24);

  MqttConnection& client = world.reader("a", 0);
  const std::string name(world.padding, 'x');
  std::vector<std::uint32_t> asked;
  for (int i = 0; i < 40; ++i) asked.push_back(client.subscribe(std::to_string(i) + name, {}));
  world.pass(2 * kSecond);
  const auto is_granted = [&](std::uint32_t one) {
    return client.answer(one) == codec::ReasonCode::success;
  };
  world.expect("P9", "filters", std::ranges::count_if(asked, is_granted), 8, 24);

  for (int i = 0; i < 80; ++i) client.publish(name, codec::QoS::at_least_once, true, true);
  world.pass(kSecond);
  world.expect("P9", "clears in a second", client.acked, 8, 50);
  world.pass(5 * kSecond);
  return world.expect("P9", "clears", client.acked, 80);
}

/// Guard 619: each record of a session or queue has its name in the key.
SKALD_MQTT_CASE(long_names_leave_room_for_another_tenant, 619) {
  const std::string name(30'000, 'n');
  for (const bool is_group : {false, true}) {
    Cellar world;
    world.resize(&tenant::Amount::disk, 8 * kMebibyte);
    MqttConnection& reader =
        world.connect(world.stage.session(is_group ? "c" : name, broker::kHour));
    world.subscribe(reader, is_group ? "$share/" + name + "/a" : "a", codec::QoS::at_least_once);
    reader.disconnect();
    world.padding = 0;
    world.expect("P6", "taken", world.put("a", 600), 50, 8 * kMebibyte / name.size());
    if (Violation found = world.expect_room_for_another_tenant(); !found.none()) return found;
  }
  return {};
}

SKALD_MQTT_CASE(wills_for_the_absent_leave_room_for_another_tenant, 657) {
  for (const std::string prefix : {"", "$share/g"}) {
    Cellar world;
    world.resize(&tenant::Amount::disk, 12 * kMebibyte);
    for (int i = 0; i < 30; ++i)
      world.abandon(prefix.empty() ? "w" : prefix + std::to_string(i) + "/w");
    std::vector<MqttConnection*> dying;
    for (int i = 0; i < 40; ++i) {
      dying.push_back(&world.begin_to_connect(1, world.new_session(0),
                                              MqttWill{world.stage.history.new_message(), "w"}));
    }
    for (MqttConnection* client : dying) {
      world.pass(client == dying.front() ? kSecond : 100 * kMillisecond);
      client->abort();
    }
    world.pass(5 * kSecond);
    world.expect("P6", "bytes on the disk", world.node.used_disk(), kMebibyte, 12 * kMebibyte);
    if (Violation found = world.expect_room_for_another_tenant(); !found.none()) return found;
  }
  return {};
}

}  // namespace skald::sim
