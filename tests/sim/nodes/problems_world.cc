#include "tests/sim/nodes/problems_world.h"

#include "mqtt/broker/streams/journal_calls.h"
#include "mqtt/operations/problems/problem.h"
#include "tests/sim/nodes/operator.h"

namespace skald::sim {
namespace {

class ProblemsWorld : broker::World {
 public:
  ProblemsWorld(std::uint32_t nodes, Random random)
      : World(draw_nodes(nodes, random), Random(random).next()), random_(random) {}

  Outcome run(bool loud) {
    is_loud_ = loud;
    for (MqttNode* one : by_.members()) by_.start(*one);
    await("a start", [this] { return std::ranges::all_of(by_.members(), &MqttNode::is_ready); });
    for (int i = 0; i < kDevices; ++i) stage.run(device("d" + std::to_string(i)));
    // The retained load is not healthy: sessions that it leaves behind overflow, and its end is a
    // fleet that has vanished.
    constexpr MqttLoad kLoads[] = {MqttLoad::kWills, MqttLoad::kLives};
    begin(stage, kLoads[random_.below(std::size(kLoads))]);
    watch_for(35 * kSecond);
    if (random_.one_in(2)) restart_all();
    stage.paused = true;
    for (int i = 0; i < 3 && by_.violation().none(); ++i)
      is_alone() || random_.one_in(3) ? plant_anywhere() : plant_in_cluster();
    stats_[Count::kSeeds] = 1;
    stats_[Count::kEvents] = scheduler.executed();
    stats_[Count::kMicros] = scheduler.now();
    stats_[Count::kAcked] = stage.history.acked;
    return {by_.violation(), stats_, hash_of(stage.history.text())};
  }

 private:
  using Kind = problem::Kind;
  using Problem = problem::Problem;
  static constexpr int kDevices = 60;
  static constexpr std::uint32_t kQueued = 5000;
  static constexpr Micros kLasts = 70 * kSecond;  // for faults that end by themselves

  static MqttNodeOptions draw_nodes(std::uint32_t nodes, Random random) {
    MqttNodeOptions options = draw_shop_nodes(nodes, random);
    options.voters = nodes == 1 ? 1 : 0;
    options.balances = options.has_admin = true;
    options.config.mqtt.max_queued_messages = kQueued;
    return options;
  }
  bool is_alone() const { return cluster.nodes.size() == 1; }
  static Machine machine_of(const MqttNode& one) { return static_cast<Machine>(one.id().value); }

  /// Publishes every few seconds, and takes another node if it gets no ack.
  Script device(std::string id) {
    MqttSession& session = stage.session(id, broker::kHour);
    for (;; co_await stage.pass(kSecond)) {
      if (is_fleet_away_) continue;
      MqttConnection& connection = stage.connect(session);
      for (co_await stage.pass(2 * kSecond);
           connection.is_open() && session.outgoing.empty() && !is_fleet_away_;) {
        connection.publish("fleet/" + id, codec::QoS::at_least_once);
        co_await stage.pass(random_.between(3 * kSecond, 6 * kSecond));
      }
      connection.abort();
    }
  }

  // -- checks

  /// Waits for the condition. Meanwhile the witnesses may list only what is allowed.
  void await(const std::string& what, const std::function<bool()>& is_done,
             Micros most = 60 * kSecond) {
    by_.await(
        "P12",
        [&] {
          std::string lists;
          for (const MqttNode* witness : witnesses()) {
            for (const Problem& one : witness->problems()) {
              const std::string line = witness->address + " lists " + problem::text_of({one});
              if (!allows_(one)) by_.fail({"P12", "while waiting for " + what + ", " + line});
              lists += "\n  " + line;
            }
          }
          if (!is_done()) return "waited in vain for " + what + lists;
          if (is_loud_)
            std::printf("%.1f s: %s%s\n", static_cast<double>(scheduler.now()) / kSecond,
                        what.c_str(), lists.c_str());
          return std::string();
        },
        most);
  }
  void watch_for(Micros time) {
    await(
        "time", [this, end = scheduler.now() + time] { return scheduler.now() >= end; }, 2 * time);
  }
  std::vector<MqttNode*> witnesses() const {
    std::vector<MqttNode*> all = by_.members();
    std::erase_if(all, [this](MqttNode* one) { return !one->is_up() || one == apart_; });
    return all;
  }
  void await_empty_lists() {
    await(
        "empty lists",
        [this] {
          return std::ranges::all_of(by_.members(), [](MqttNode* one) {
            return one->is_ready() && one->problems().empty();
          });
        },
        180 * kSecond);
  }

  /// Checks a fault that has just begun, from start to end. `heal` ends it.
  void expect(Kind kind, const std::string& subject, const std::function<void()>& heal) {
    const std::string title = problem::title_of(problem::info_of(kind).name, {}, subject);
    const std::size_t before = entries_about(title + " has ended");
    allows_ = [kind, subject](const Problem& one) {
      const bool blames_node = one.key.kind == Kind::node_silent ||
                               one.key.kind == Kind::node_stopped ||
                               one.key.kind == Kind::disk_hangs || one.key.kind == Kind::disk_slow;
      return !blames_node || one.key.subject == subject || kind == Kind::no_leader;
    };
    await(title, [&] {
      return std::ranges::all_of(witnesses(), [&](const MqttNode* witness) {
        return std::ranges::any_of(witness->problems(), [&](const Problem& one) {
          return one.key.kind == kind && one.key.subject == subject;
        });
      });
    });
    watch_for(random_.between(1, 30) * kSecond);
    heal();
    await_empty_lists();
    apart_ = nullptr;
    await("the journal to tell of " + title, [&] {
      read_journal();
      return entries_about(title + ": ") > 0 && entries_about(title + " has ended") > before;
    });
    watch_for(15 * kSecond);
  }

  void read_journal() {
    MqttNode& reader = by_.any_member();
    if (!reader.serves()) return;
    reader.call_broker([this](broker::Broker& broker) {
      broker.journal().read_events({.limit = 1000}, [this](const auto& page) {
        if (page) journal_ = page->events;
      });
    });
  }
  std::size_t entries_about(const std::string& text) const {
    return std::ranges::count_if(
        journal_, [&](const journal::Event& one) { return one.text.contains(text); });
  }

  // -- faults

  void restart_all() {
    allows_ = [](const Problem& one) { return one.info().severity != problem::Severity::error; };
    for (MqttNode* one : by_.members()) {
      by_.stop(*one);
      watch_for(random_.between(1, is_alone() ? 2 : 25) * kSecond);
      by_.start(*one);
      await("a restart", [one] { return one->is_ready(); });
      watch_for(3 * kSecond);
    }
    await_empty_lists();
    watch_for(15 * kSecond);
  }

  void plant_in_cluster() {
    MqttNode& victim = by_.any_member();
    const std::string& name = victim.address;
    switch (random_.below(7)) {
      case 0:
        ++stats_[Fault::kCrash];
        by_.kill(victim);
        return expect(Kind::node_silent, name, [&] { by_.start(victim); });
      case 1:
        by_.stop(victim);
        return expect(Kind::node_stopped, name, [&] { by_.start(victim); });
      case 2:
        ++stats_[Fault::kPause];
        victim.pause(kLasts);
        [[fallthrough]];  // its simulated links would go on pinging
      case 3:
        ++stats_[Fault::kPartition];
        cut_off(machine_of(*(apart_ = &victim)), true);
        return expect(Kind::node_silent, name, [&] { cut_off(machine_of(victim), false); });
      case 4: {
        const auto other = static_cast<Machine>(random_.between(2, cluster.nodes.size()));
        cut(1, other, true);
        return expect(Kind::link_broken, "n1 and n" + std::to_string(other),
                      [&] { cut(1, other, false); });
      }
      case 5:
        by_.drain(victim, 100);
        return expect(Kind::node_drained, name, [&] { by_.drain(victim, std::nullopt); });
      default:
        for (MqttNode* one : by_.members()) {
          if (one != &victim) by_.kill(*one);
        }
        return expect(Kind::no_leader, "inbox", [this] {
          for (MqttNode* one : by_.members()) by_.start(*one);
        });
    }
  }

  void plant_anywhere() {
    MqttNode& victim = by_.any_member();
    switch (random_.below(5)) {
      case 0:
        keep_disks_busy();
        victim.disk().stall(kLasts);
        return expect(Kind::disk_hangs, victim.address, [this] { is_flooding_ = false; });
      case 1:
        keep_disks_busy();
        victim.disk().slow_down(400 * kMillisecond);
        return expect(Kind::disk_slow, victim.address, [&] {
          victim.disk().slow_down(0);
          is_flooding_ = false;
        });
      case 2:
        is_fleet_away_ = true;
        return expect(Kind::fleet_vanished, "clients", [this] { is_fleet_away_ = false; });
      case 3:
        flood(stage.session("absent", broker::kHour)).disconnect();
        return expect(Kind::messages_dropped, "absent", [this] { is_flooding_ = false; });
      default:
        MqttSession& session = stage.session("viewer", random_.one_in(2) ? 0 : 1);
        MqttConnection& viewer = flood(session);
        session.takes = [this, &viewer, due = Micros{0}](const auto& message) mutable {
          due = std::max(due, scheduler.now()) + 5 * kMillisecond;
          scheduler.at(due, [&viewer, id = message.packet_id] { viewer.puback(id); });
          return true;
        };
        expect(Kind::receiver_slow, "viewer", [this] { is_flooding_ = false; });
        viewer.disconnect();
    }
  }

  void keep_disks_busy() { stage.run(publish_until_healed("busy", 1, true)); }
  /// Connects the receiver, and publishes about 400 messages a second to it.
  MqttConnection& flood(MqttSession& session) {
    MqttConnection& receiver = stage.connect(session, true);
    await("a receiver", [&] { return receiver.is_open(); });
    const std::uint32_t operation =
        receiver.subscribe(session.client, {.qos = codec::QoS::at_least_once});
    await("a subscription", [&] { return receiver.answer(operation).has_value(); });
    stage.run(publish_until_healed(session.client, 10, false));
    return receiver;
  }
  Script publish_until_healed(std::string topic, int burst, bool retains) {
    MqttSession& session = stage.session("publisher", 0);
    MqttConnection* connection = &stage.connect(session);
    for (is_flooding_ = true; is_flooding_; co_await stage.pass(23 * kMillisecond)) {
      if (connection->is_closed()) connection = &stage.connect(session);
      for (int i = 0; i < burst && connection->room() > 0; ++i)
        connection->publish(topic, codec::QoS::at_least_once, retains);
    }
    connection->abort();
  }

  Random random_;
  Operator by_{cluster, stage, scheduler, random_.fork()};
  std::function<bool(const Problem&)> allows_ = [](const Problem&) { return false; };
  MqttNode* apart_ = nullptr;  // it cannot know what the others see
  std::vector<journal::Event> journal_;
  bool is_fleet_away_ = false;
  bool is_flooding_ = false;
  bool is_loud_ = false;
  Stats stats_;
};

}  // namespace

Outcome run_problems(const ShopOptions& options, bool loud) {
  return ProblemsWorld(options.nodes, Random(mix_seed(options.seed))).run(loud);
}

}  // namespace skald::sim
