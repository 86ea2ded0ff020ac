#include "tests/sim/nodes/mqtt_scripts.h"

#include <algorithm>
#include <set>
#include <utility>

#include "mqtt/state/inbox/arrival.h"

namespace skald::sim {

using codec::QoS;
using codec::ReasonCode;
using codec::RetainHandling;

namespace {

constexpr std::uint32_t kLasting = 3600;
constexpr Micros kLook = 5 * kMillisecond;

std::string numbered(const char* name, std::size_t i) { return name + std::to_string(i); }

QoS qos_of(std::uint64_t level) { return static_cast<QoS>(level); }

bool failed(const MqttConnection& connection, std::uint32_t operation) {
  const auto answer = connection.answer(operation);
  return !answer || codec::is_error(*answer);
}

struct Reader {
  std::string client;
  std::vector<std::string> filters;
  QoS qos = QoS::at_least_once;
  std::uint32_t expiry_s = 0;
  bool v5 = true;
  bool absences = false;
  bool slow = false;   // sometimes stops reading
  bool hangs = false;  // sometimes stops acknowledging, and may disconnect meanwhile
  std::uint16_t receive_maximum = 100;
  std::shared_ptr<std::size_t> subacks{};  // counts the SUBACKs that this reader receives
};

/// A client that subscribes to its filters and receives messages. It stays connected, except that
/// it goes offline now and then if `reader.absences` is set.
Script read(MqttStage& stage, Reader reader) {
  MqttSession& session = stage.session(reader.client, reader.expiry_s, reader.v5);
  session.receive_maximum = reader.receive_maximum;
  std::set<std::string> subscribed;
  while (!stage.stopping) {
    MqttConnection& connection = stage.connect(session);
    while (!connection.is_open() && !connection.is_closed()) co_await stage.pass(kLook);
    if (connection.is_closed()) {
      co_await stage.pass_up_to(70 * kMillisecond);
      continue;
    }
    if (!connection.session_present()) subscribed.clear();
    for (const std::string& filter : reader.filters) {
      if (subscribed.contains(filter)) continue;
      const std::uint32_t operation = connection.subscribe(
          filter, {.qos = reader.qos, .retain_handling = RetainHandling::do_not_send});
      while (!connection.answer(operation) && !connection.is_closed()) co_await stage.pass(kLook);
      if (failed(connection, operation)) continue;
      subscribed.insert(filter);
      if (reader.subacks) ++*reader.subacks;
    }
    const Micros leaves = stage.now() + 100 * kMillisecond + stage.random().below(2 * kSecond);
    while (!connection.is_closed()) {
      co_await stage.pass(20 * kMillisecond);
      if (reader.hangs && (stage.paused || stage.random().one_in(30))) {
        connection.set_hanging(!stage.paused && stage.random().one_in(2));
      }
      if (stage.paused) continue;
      if (reader.slow && stage.random().one_in(50)) {
        connection.set_reading(false);
        co_await stage.pass_up_to(3 * kSecond);
        connection.set_reading(true);
      }
      if (!reader.absences || stage.now() < leaves) continue;
      if (stage.random().one_in(2)) {
        connection.disconnect();
      } else {
        connection.abort();
      }
      co_await stage.pass_up_to(500 * kMillisecond);
    }
  }
}

struct Writer {
  std::string client;
  // Topics to publish to. If a topic ends with a slash, the message's number is appended.
  std::vector<std::string> topics;
  std::vector<std::uint64_t> qos;
  std::uint32_t expiry_s = 0;
  bool v5 = true;
  bool absences = false;
  /// Messages with these topic prefixes get no expiry. Their readers are slow, and the expiry
  /// interval does not count down while a message waits in the network.
  std::vector<std::string> read_slowly = {};
  Micros pause = 30 * kMillisecond;
  std::uint64_t burst = 6;
  std::size_t padding = 0;
};

/// Publishes in bursts, and reconnects whenever the connection is lost.
Script write(MqttStage& stage, Writer writer) {
  MqttSession& session = stage.session(writer.client, writer.expiry_s, writer.v5);
  session.padding = writer.padding;
  Random& random = stage.random();
  while (!stage.stopping) {
    MqttConnection& connection = stage.connect(session);
    const Micros leaves = stage.now() + 300 * kMillisecond + random.below(3 * kSecond);
    while (!connection.is_closed()) {
      co_await stage.pass_up_to(writer.pause);
      if (stage.paused) continue;
      const std::size_t n =
          std::min<std::size_t>(connection.room(), random.below(writer.burst + 1));
      for (std::size_t i = 0; i < n; ++i) {
        std::string topic = writer.topics[random.below(writer.topics.size())];
        if (topic.ends_with('/')) topic += std::to_string(stage.history.last_message() + 1);
        const bool slow = std::ranges::any_of(
            writer.read_slowly, [&](const std::string& start) { return topic.starts_with(start); });
        const bool expires = !slow && random.one_in(20);
        const QoS qos = qos_of(writer.qos[random.below(writer.qos.size())]);
        // No short expiry at QoS 1: there, a repeated publish is a new message with a new lifetime.
        // If the first copy has expired, the second rightly follows later messages.
        const std::uint32_t lifetime_s =
            stage.has_short_expiries && qos != QoS::at_least_once ? 1 : kLasting;
        connection.publish(topic, qos, false, false,
                           expires ? std::optional(lifetime_s) : std::nullopt);
      }
      if (writer.absences && stage.now() > leaves) connection.abort();
    }
    co_await stage.pass_up_to(100 * kMillisecond);
  }
}

/// Keeps taking over one client id: each connection is opened while the previous one still exists.
Script contend(MqttStage& stage, std::string client) {
  MqttSession& session = stage.session(client, kLasting);
  Random& random = stage.random();
  MqttConnection* current = nullptr;
  while (!stage.stopping) {
    co_await stage.pass_up_to(400 * kMillisecond);
    if (stage.paused && current != nullptr && current->is_open()) continue;
    MqttConnection& connection = stage.connect(session);
    while (!connection.is_open() && !connection.is_closed()) co_await stage.pass(kLook);
    current = &connection;
    for (std::uint64_t n = 1 + random.below(5); n > 0; --n) {
      if (stage.paused || connection.room() == 0) break;
      connection.publish("w2/" + client, qos_of(1 + random.below(2)));
      co_await stage.pass_up_to(20 * kMillisecond);
    }
  }
}

/// A client that sets and clears retained messages, a few of them with an expiry.
Script retain(MqttStage& stage, std::string client, std::vector<std::string> topics,
              std::uint32_t expiry_s) {
  MqttSession& session = stage.session(client, expiry_s);
  Random& random = stage.random();
  while (!stage.stopping) {
    MqttConnection& connection = stage.connect(session);
    while (!connection.is_closed()) {
      co_await stage.pass_up_to(60 * kMillisecond);
      // Limit concurrent writes, because the checker's search grows with their number.
      if (stage.paused || connection.room() == 0 || session.outgoing.size() > 4) continue;
      const std::uint64_t kind = random.below(100);
      const std::optional<std::uint32_t> expiry =
          kind > 95 ? std::optional<std::uint32_t>(4) : std::nullopt;
      // Most writes go to a few topics. The other topics change rarely, so a subscriber has time to
      // observe that they have been cleared.
      const std::size_t hot = std::min<std::size_t>(4, topics.size());
      const std::size_t topic = random.one_in(10) ? random.below(topics.size()) : random.below(hot);
      connection.publish(topics[topic], qos_of(1 + random.below(2)), true, kind < 30, expiry);
    }
    co_await stage.pass_up_to(100 * kMillisecond);
  }
}

/// Two clients write one retained topic at the same moment, and then move on to the next. So the
/// last writes of many topics have raced.
Script race(MqttStage& stage) {
  Random& random = stage.random();
  MqttSession* const sessions[] = {&stage.session("w3-racer-0", 0),
                                   &stage.session("w3-racer-1", kLasting)};
  MqttConnection* writers[2] = {};
  for (std::size_t n = 0; !stage.stopping; ++n) {
    for (std::size_t i = 0; i < 2; ++i) {
      if (writers[i] == nullptr || writers[i]->is_closed())
        writers[i] = &stage.connect(*sessions[i]);
    }
    co_await stage.pass_up_to(200 * kMillisecond);
    if (stage.paused || writers[0]->room() == 0 || writers[1]->room() == 0) continue;
    for (MqttConnection* writer : writers)
      writer->publish(numbered("w3r/", n % 24), qos_of(1 + random.below(2)), true,
                      random.one_in(6));
  }
}

/// A client that connects with a clean start, subscribes to `filter`, and reads retained messages
/// until none has arrived for the time `quiet`.
Script scan(MqttStage& stage, std::string client, std::string filter, Micros quiet) {
  // Sometimes use a persistent session, because it gets its retained messages through its queue.
  const std::uint32_t expiry_s = stage.random().one_in(3) ? 60 : 0;
  MqttSession& session = stage.session(client, expiry_s);
  MqttConnection& connection = stage.connect(session, true);
  while (!connection.is_open() && !connection.is_closed()) co_await stage.pass(kLook);
  if (connection.is_closed()) co_return;
  const std::uint32_t operation =
      connection.subscribe(filter, {.qos = qos_of(stage.random().below(3))});
  while (!connection.answer(operation) && !connection.is_closed()) co_await stage.pass(kLook);
  if (connection.is_closed() || failed(connection, operation)) co_return;
  std::size_t before = 0;
  for (Micros end = stage.now() + quiet; stage.now() < end && !connection.is_closed();) {
    co_await stage.pass(20 * kMillisecond);
    const std::size_t there = connection.retained_topics.size();
    if (there > 0 && filter.find_first_of("+#") == std::string::npos) break;
    // Keep waiting while the client has a backlog, because retained messages may be queued behind
    // live ones.
    const bool behind =
        connection.lag() > quiet / 4 && connection.last_received() + quiet / 2 > stage.now();
    if (there > before || behind) end = stage.now() + quiet;
    before = there;
  }
  if (connection.is_closed()) co_return;
  connection.read_end(operation);
  connection.disconnect(ReasonCode::success,
                        expiry_s == 0 ? std::nullopt : std::optional<std::uint32_t>(0));
}

std::vector<std::string> retained_topics() {
  std::vector<std::string> topics;
  for (std::size_t i = 0; i < 12; ++i)
    topics.push_back("w3/" + numbered("", i % 3) + "/" + numbered("", i));
  return topics;
}

Script scan_all_the_time(MqttStage& stage, std::size_t scanner) {
  const std::vector<std::string> topics = retained_topics();
  Random& random = stage.random();
  for (std::size_t n = 0; !stage.stopping; ++n) {
    co_await stage.pass_up_to(500 * kMillisecond);
    if (stage.paused) continue;
    const std::uint64_t kind = random.below(10);
    const std::string filter = kind < 4   ? "w3/" + std::to_string(random.below(3)) + "/+"
                               : kind < 5 ? "w3/#"
                                          : topics[random.below(topics.size())];
    stage.run(scan(stage, "w3-scan-" + std::to_string(scanner) + "-" + std::to_string(n), filter,
                   stage.feed_time()));
  }
}

Script will(MqttStage& stage, std::size_t i) {
  Random& random = stage.random();
  const std::string client = numbered("w5-", i);
  while (!stage.stopping) {
    co_await stage.pass_up_to(100 * kMillisecond);
    if (stage.paused) continue;
    static constexpr std::uint32_t kDelays[] = {0, 0, 2, 4};
    const std::uint32_t delay_s = kDelays[random.below(4)];
    MqttSession& session = stage.session(client, delay_s > 0 ? 30 : 0);
    const MqttWill will{.message = stage.history.new_message(),
                        .topic = "w5/" + std::to_string(i) + "/will",
                        .qos = qos_of(1 + random.below(2)),
                        .delay_s = delay_s};
    const bool clean = delay_s == 0 || random.below(10) < 3;
    MqttConnection& connection = stage.connect(session, clean, will);
    while (!connection.is_open() && !connection.is_closed()) co_await stage.pass(kLook);
    for (Micros end = stage.now() + random.below(1500 * kMillisecond);
         stage.now() < end && !connection.is_closed();) {
      co_await stage.pass(20 * kMillisecond);
    }
    if (connection.is_open()) {
      const std::uint64_t way = random.below(4);
      if (way == 0) connection.disconnect();
      if (way == 1) connection.abort();
      if (way == 2) connection.disconnect(ReasonCode::disconnect_with_will);
      if (way == 3) {
        MqttConnection& other = stage.connect(session, delay_s == 0);
        while (!other.is_open() && !other.is_closed()) co_await stage.pass(kLook);
        if (other.is_open()) other.disconnect();
      }
    }
    if (delay_s == 0) continue;
    // The client returns before the will delay ends, just as it ends, or afterwards.
    const Micros back[] = {100 * kMillisecond, 100 * kMillisecond, delay_s * kSecond,
                           delay_s * kSecond + 2500 * kMillisecond};
    co_await stage.pass(back[random.below(4)]);
  }
}

/// A device that publishes a retained "online" after connecting, and has the will "offline". It
/// reconnects at once, often before its earlier connection has ended.
Script device(MqttStage& stage, std::size_t i) {
  Random& random = stage.random();
  const std::string topic = numbered("w7/", i);
  MqttSession& session = stage.session(numbered("w7-", i), i % 2 == 0 ? 0 : 60);
  MqttStage::Online& online = stage.devices[topic];
  while (!stage.stopping) {
    online.message = 0;
    const Micros began = stage.now();
    MqttConnection& connection = stage.connect(
        session, std::nullopt,
        MqttWill{.message = stage.history.new_message(), .topic = topic, .retain = true});
    while (!connection.is_open() && !connection.is_closed()) co_await stage.pass(kLook);
    // Before CONNACK, the broker waits a limited time for the client's earlier connections to end
    // (design.md section 5). Record whether CONNACK came within that time. If not, an old will may
    // legitimately arrive after our "online" message.
    online.in_time &= stage.now() < began + inbox::Arrival::kTimeoutMs * kMillisecond;
    if (connection.is_closed()) {
      co_await stage.pass_up_to(50 * kMillisecond);
      continue;
    }
    connection.publish(topic, QoS::at_least_once, true);
    const std::uint64_t message = stage.history.last_message();
    while (!session.outgoing.empty() && !connection.is_closed()) co_await stage.pass(kLook);
    if (connection.is_closed()) continue;
    online.message = message;
    co_await stage.pass_up_to(500 * kMillisecond);
    while (stage.paused && !connection.is_closed()) co_await stage.pass(20 * kMillisecond);
    const std::uint64_t way = random.below(4);
    if (way == 0) connection.abort();
    if (way == 1) connection.disconnect(ReasonCode::disconnect_with_will);
    if (way == 2) connection.disconnect();
  }
}

/// A device with a retained will that waits for the loss of its node. It then returns under a new
/// client id, and retains "online". Each round has a topic of its own, so one read shows them all.
Script renamed_device(MqttStage& stage, std::size_t i) {
  for (std::size_t round = 0; !stage.stopping; ++round) {
    const std::string name = numbered("w10-", i) + numbered("-", round);
    const std::string topic = "w10/" + name;
    MqttConnection& old = stage.connect(
        stage.session(name, 0), true,
        MqttWill{.message = stage.history.new_message(), .topic = topic, .retain = true});
    while (!old.is_closed()) co_await stage.pass(20 * kMillisecond);
    co_await stage.pass_up_to(2 * kSecond);
    MqttSession& session = stage.session(name + "-new", 0);
    MqttConnection& connection = stage.connect(session);
    while (!connection.is_open() && !connection.is_closed()) co_await stage.pass(kLook);
    if (connection.is_closed()) continue;
    connection.publish(topic, QoS::at_least_once, true);
    while (!session.outgoing.empty() && !connection.is_closed()) co_await stage.pass(kLook);
    connection.disconnect();
  }
}

/// A client that keeps subscribing and unsubscribing. It also ends its session, by letting it
/// expire, by a clean start, or by changing its expiry.
Script live(MqttStage& stage, std::string client, bool v5, std::vector<std::string> choice) {
  Random& random = stage.random();
  MqttSession& session = stage.session(client, kLasting, v5);
  std::set<std::string> filters;
  while (!stage.stopping) {
    co_await stage.pass_up_to(100 * kMillisecond);
    if (stage.paused) continue;
    static constexpr std::uint32_t kExpiries[] = {1, 3, kLasting, kLasting, kLasting};
    if (session.version == codec::Version::v5) session.expiry_s = kExpiries[random.below(5)];
    MqttConnection& connection = stage.connect(session, random.one_in(10));
    while (!connection.is_open() && !connection.is_closed()) co_await stage.pass(kLook);
    if (connection.is_closed()) continue;
    if (!connection.session_present()) filters.clear();
    for (std::uint64_t n = 1 + random.below(4); n > 0 && !connection.is_closed(); --n) {
      const std::string& filter = choice[random.below(choice.size())];
      const bool leave = filters.contains(filter) && random.below(10) < 6;
      const std::uint32_t operation =
          leave ? connection.unsubscribe(filter)
                : connection.subscribe(filter, {.qos = qos_of(1 + random.below(2)),
                                                .retain_handling = RetainHandling::do_not_send});
      // Usually wait for the SUBACK or UNSUBACK. Sometimes go on without it, to test pipelined
      // requests.
      while (random.below(10) < 9 && !connection.answer(operation) && !connection.is_closed()) {
        co_await stage.pass(kLook);
      }
      if (leave) {
        filters.erase(filter);
      } else {
        filters.insert(filter);
      }
      co_await stage.pass_up_to(400 * kMillisecond);
    }
    while (stage.paused && !connection.is_closed()) co_await stage.pass(100 * kMillisecond);
    if (connection.is_open()) {
      if (random.below(10) < 3) {
        connection.abort();
      } else if (random.below(10) < 3) {
        static constexpr std::uint32_t kChanged[] = {0, 1, kLasting};
        connection.disconnect(ReasonCode::success, kChanged[random.below(3)]);
      } else {
        connection.disconnect();
      }
    }
    static constexpr Micros kAway[] = {0, 100 * kMillisecond, 1500 * kMillisecond, 4 * kSecond};
    co_await stage.pass_up_to(kAway[random.below(4)]);
  }
}

void begin_publishes(MqttStage& stage) {
  std::vector<std::string> topics;
  for (std::size_t i = 0; i < 8; ++i) {
    topics.push_back("w1/" + std::to_string(i % 4) + "/" + std::to_string(i));
  }
  const std::vector<std::uint64_t> qos[] = {{1}, {2}, {1, 2}, {0, 1, 2}};
  for (std::size_t i = 0; i < 4; ++i) {
    stage.run(write(stage, {.client = numbered("w1-pub-", i),
                            .topics = topics,
                            .qos = qos[i],
                            .expiry_s = i % 2 == 0 ? kLasting : 0,
                            .v5 = i != 3,
                            .absences = i >= 2,
                            .read_slowly = {"w1/1/", "w1/3/"}}));
  }
  const QoS one = QoS::at_least_once;
  const QoS two = QoS::exactly_once;
  const Reader readers[] = {
      {.client = "w1-sub-0", .filters = {"w1/0/+"}, .qos = one, .expiry_s = kLasting},
      {.client = "w1-sub-1", .filters = {"w1/1/+"}, .qos = two, .expiry_s = kLasting, .slow = true},
      {.client = "w1-sub-2",
       .filters = {"w1/#"},
       .qos = two,
       .expiry_s = kLasting,
       .absences = true},
      {.client = "w1-sub-3",
       .filters = {"w1/0/0", "w1/1/1"},
       .qos = two,
       .expiry_s = kLasting,
       .v5 = false,
       .absences = true},
      {.client = "w1-sub-4", .filters = {"w1/2/2"}, .qos = one},
      {.client = "w1-sub-5", .filters = {"w1/+/3", "w1/3/#"}, .qos = two, .slow = true},
  };
  for (const Reader& reader : readers) stage.run(read(stage, reader));
}

struct Group {
  enum class Sessions : std::uint8_t { kPersistent, kTransient, kBoth };

  std::string name;
  Sessions sessions = Sessions::kBoth;
  QoS qos = QoS::at_least_once;
  bool ordered = false;
};

/// Starts `size` members of a shared group. The first member never goes offline by itself.
void begin_group(MqttStage& stage, const Group& group, std::size_t size) {
  Random& random = stage.random();
  for (std::size_t i = 0; i < size; ++i) {
    const bool lasts = group.sessions == Group::Sessions::kBoth
                           ? i % 2 == 1
                           : group.sessions == Group::Sessions::kPersistent;
    stage.run(
        read(stage, {.client = "w4-" + group.name + numbered("-", i),
                     .filters = {(group.ordered ? "$oshare/" : "$share/") + group.name + "/w4/+"},
                     .qos = group.qos,
                     .expiry_s = lasts ? kLasting : 0,
                     .v5 = !random.one_in(5),
                     .absences = i > 0,
                     .hangs = random.one_in(3),
                     .receive_maximum = static_cast<std::uint16_t>(1U << random.below(7))}));
  }
}

/// Starts three shared groups, chosen at random from seven kinds. The first group may be large. A
/// fourth group has short-lived members, so its queue is constantly deleted and recreated.
void begin_groups(MqttStage& stage) {
  using enum Group::Sessions;
  std::vector<std::string> topics = {"w4/0", "w4/1", "w4/2"};
  if (stage.has_small_groups) topics = {"w4/"};
  for (std::size_t i = 0; i < 2; ++i) {
    stage.run(write(stage, {.client = numbered("w4-pub-", i),
                            .topics = topics,
                            .qos = {0, 1, 1, 2, 2},
                            .expiry_s = i == 0 ? kLasting : 0,
                            .absences = stage.random().one_in(2),
                            .burst = 4}));
  }
  std::vector<Group> groups = {{"p", kPersistent},
                               {"t", kTransient},
                               {"m", kBoth},
                               {"p2", kPersistent, QoS::exactly_once},
                               {"m2", kBoth, QoS::exactly_once},
                               {"o", kBoth, QoS::at_least_once, true},
                               {"o2", kPersistent, QoS::exactly_once, true}};
  for (std::size_t i = 0; i < 3; ++i) {
    std::swap(groups[i], groups[i + stage.random().below(groups.size() - i)]);
    begin_group(stage, groups[i], i == 0 ? stage.group_size : 3);
  }
  for (std::size_t i = 0; i < 2; ++i) {
    stage.run(live(stage, numbered("w4-short-", i), true, {"$share/short/w4/+"}));
  }
}

void begin_retained(MqttStage& stage) {
  const std::vector<std::string> topics = retained_topics();
  for (std::size_t i = 0; i < 3; ++i) {
    // Two writers for each topic, so that writes also compete.
    std::vector<std::string> mine;
    for (std::size_t j = 0; j < topics.size(); ++j) {
      if (j % 3 != i) mine.push_back(topics[j]);
    }
    stage.run(retain(stage, numbered("w3-pub-", i), mine, i % 2 == 0 ? kLasting : 0));
  }
  stage.run(race(stage));
  for (std::size_t i = 0; i < 3; ++i) {
    stage.run(read(stage, {.client = numbered("w3-race-watch-", i),
                           .filters = {"w3r/+"},
                           .qos = qos_of(i),
                           .expiry_s = i == 2 ? kLasting : 0}));
  }
  for (std::size_t i = 0; i < 2; ++i) stage.run(scan_all_the_time(stage, i));
  stage.run(read(stage, {.client = "w3-watch",
                         .filters = {"w3/#"},
                         .qos = QoS::exactly_once,
                         .expiry_s = kLasting,
                         .absences = true}));
}

constexpr std::size_t kWatchers = 4;

/// A device that keeps connecting and disconnecting. It starts once all presence watchers have
/// subscribed.
Script come_and_go(MqttStage& stage, std::string client, std::shared_ptr<std::size_t> subacks) {
  Random& random = stage.random();
  while (*subacks < kWatchers) co_await stage.pass(kLook);
  for (bool has_been_in = false; !stage.stopping;) {
    co_await stage.pass_up_to(random.one_in(2) ? kMillisecond : 400 * kMillisecond);
    if (stage.paused && has_been_in) continue;
    constexpr std::uint32_t kExpiries[] = {0, 0, 1, kLasting};
    MqttSession& session = stage.session(client, kExpiries[random.below(4)]);
    session.is_watched = true;
    if (random.one_in(5)) stage.connect(session, true);  // a rival connection at the same moment
    MqttConnection& connection = stage.connect(session, random.one_in(2));
    while (!connection.is_open() && !connection.is_closed()) co_await stage.pass(kLook);
    has_been_in |= connection.is_open();
    co_await stage.pass_up_to(random.one_in(2) ? kMillisecond : 400 * kMillisecond);
    if (random.one_in(3)) continue;  // stay connected until the next connection takes over
    random.one_in(2) ? connection.disconnect() : connection.abort();
  }
}

Script read_states(MqttStage& stage) {
  co_await stage.pass(2 * kSecond);  // let sessions with a short expiry expire
  MqttConnection& connection = stage.connect(stage.session("w9-last", 0));
  while (!connection.is_open()) co_await stage.pass(kLook);
  connection.subscribe("$SYS/brokers/cluster/state/+", {});
  co_await stage.pass(stage.feed_time());
  stage.history.log("stateend c=" + std::to_string(connection.number()));
}

}  // namespace

MqttSession& MqttStage::session(std::string client, std::uint32_t expiry_s, bool v5) {
  sessions_.push_back(std::make_unique<MqttSession>(
      MqttSession{.client = std::move(client),
                  .version = v5 ? codec::Version::v5 : codec::Version::v311,
                  .expiry_s = expiry_s,
                  .tenant = tenant}));
  return *sessions_.back();
}

MqttConnection& MqttStage::connect(MqttSession& session, std::optional<bool> clean,
                                   const std::optional<MqttWill>& will) {
  const std::vector<MqttNode*> nodes = cluster_.in_use();
  MqttNode& node = *nodes[random_.below(nodes.size())];
  connections_.push_back(std::make_unique<MqttConnection>(node, history, scheduler_, session));
  const auto loop = static_cast<std::uint16_t>(random_.below(2));
  connections_.back()->connect(loop, clean.value_or(session.expiry_s == 0), will);
  return *connections_.back();
}

std::string MqttStage::offline(const std::string& watcher) const {
  const auto seen = std::ranges::find(sessions_, watcher,
                                      [](const auto& one) -> const auto& { return one->client; });
  if (seen == sessions_.end()) return {};
  for (const auto& [topic, online] : devices) {
    const auto newest = (*seen)->newest.find(topic);
    if (online.message == 0 || !online.in_time || newest == (*seen)->newest.end()) continue;
    if (newest->second == online.message) continue;
    return topic + " shows message " + std::to_string(newest->second) + ", not " +
           std::to_string(online.message) + " of the device that is connected";
  }
  return {};
}

std::string MqttStage::fault() const {
  for (const auto& connection : connections_) {
    if (!connection->fault.empty()) return connection->fault;
  }
  return {};
}

void begin(MqttStage& stage, MqttLoad load) {
  const auto watch = [&stage](const char* client, const char* filter, QoS qos) {
    stage.run(
        read(stage, {.client = client, .filters = {filter}, .qos = qos, .expiry_s = kLasting}));
  };
  switch (load) {
    case MqttLoad::kPublishes:
      return begin_publishes(stage);
    case MqttLoad::kTakeovers:
      watch("w2-watch", "w2/#", QoS::exactly_once);
      for (std::size_t i = 0; i < 2; ++i) stage.run(contend(stage, numbered("w2-", i)));
      return;
    case MqttLoad::kRetained:
      return begin_retained(stage);
    case MqttLoad::kWills:
      watch("w5-watch-1", "w5/#", QoS::at_least_once);
      watch("w5-watch-2", "w5/+/will", QoS::exactly_once);
      for (std::size_t i = 0; i < 3; ++i) stage.run(will(stage, i));
      return;
    case MqttLoad::kGroups:
      return begin_groups(stage);
    case MqttLoad::kLives:
      for (std::size_t i = 0; i < 2; ++i) {
        stage.run(write(stage, {.client = numbered("w6-pub-", i),
                                .topics = {"w6/0", "w6/1", "w6/2", "w6/3"},
                                .qos = {1, 2},
                                .expiry_s = i == 0 ? kLasting : 0}));
      }
      for (std::size_t i = 0; i < 4; ++i) {
        stage.run(
            live(stage, numbered("w6-", i), i != 0, {"w6/0", "w6/1", "w6/2", "w6/3", "w6/+"}));
      }
      return;
    case MqttLoad::kPresence:
      watch("w7-watch", "w7/#", QoS::exactly_once);
      for (std::size_t i = 0; i < 4; ++i) stage.run(device(stage, i));
      return;
  }
}

/// The publishers use transient sessions, so they never resend a message.
void begin_full_queues(MqttStage& stage, std::size_t padding) {
  for (std::size_t i = 0; i < 2; ++i) {
    stage.run(write(stage, {.client = numbered("w8-pub-", i),
                            .topics = {"w8/"},
                            .qos = {1},
                            .read_slowly = {"w8/"},
                            .padding = padding}));
  }
  const std::vector<std::string> all = {"w8/#"};
  stage.run(
      read(stage, {.client = "w8-0", .filters = all, .expiry_s = kLasting, .absences = true}));
  stage.run(read(stage, {.client = "w8-1", .filters = all, .expiry_s = kLasting, .slow = true}));
  stage.run(read(stage, {.client = "w8-2", .filters = all, .slow = true}));
}

void begin_presence_events(MqttStage& stage) {
  const auto subacks = std::make_shared<std::size_t>();
  for (std::size_t i = 0; i < kWatchers; ++i) {
    const bool is_member = i >= kWatchers / 2;
    stage.run(read(stage, {.client = numbered(is_member ? "w9-group-" : "w9-watch-", i),
                           .filters = {std::string(is_member ? "$oshare/g/" : "") +
                                       "$SYS/brokers/+/clients/#"},
                           .expiry_s = kLasting,
                           .absences = i % 2 == 1,
                           .subacks = subacks}));
  }
  for (std::size_t i = 0; i < 12; ++i)
    stage.run(come_and_go(stage, numbered("w9-device-", i), subacks));
}

void read_presence_states(MqttStage& stage) { stage.run(read_states(stage)); }

void begin_new_ids(MqttStage& stage) {
  for (std::size_t i = 0; i < 6; ++i) stage.run(renamed_device(stage, i));
}

void read_states_of_new_ids(MqttStage& stage) {
  stage.run(scan(stage, "w10-last", "w10/#", 2 * kSecond));
}

void read_retained(MqttStage& stage) {
  std::size_t n = 0;
  for (const std::string& topic : retained_topics()) {
    stage.run(scan(stage, numbered("w3-last-", ++n), topic, 2 * kSecond));
  }
  stage.run(scan(stage, "w3-last-all", "w3/#", 2 * kSecond));
  stage.run(scan(stage, "w3-last-races", "w3r/+", 2 * kSecond));
}

}  // namespace skald::sim
