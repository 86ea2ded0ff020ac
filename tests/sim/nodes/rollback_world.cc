#include "tests/sim/nodes/rollback_world.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kv/timing.h"
#include "tests/sim/nodes/clones.h"
#include "tests/sim/nodes/mqtt_world.h"
#include "tests/sim/nodes/operator.h"

namespace skald::sim {
namespace {

constexpr std::size_t kNodes = 3;
constexpr std::size_t kSnapshots = 3;
/// Enough for a node to be refused, to get its permit, and to rebuild itself.
constexpr Micros kSettled = 90 * kSecond;

/// The topics of retained messages. Each is written once.
using Topics = std::set<std::string>;

std::string title_of(const MqttNode& node) { return "node " + std::to_string(node.id().value); }

MqttOptions options_of(std::uint64_t seed) {
  MqttOptions options = draw_mqtt_options(seed, kNodes);
  options.node.voters = 0;
  options.node.config.node.rebuilds_per_day = 86'400;
  return options;
}

class RollbackWorld {
 public:
  RollbackWorld(std::uint64_t seed, bool loud)
      : options_(options_of(seed)),
        random_(mix_seed(seed) ^ 0x2b0c),
        trace_(scheduler_, loud),
        cluster_(options_.node, options_.network, scheduler_, trace_, random_.fork()),
        stage_(cluster_, scheduler_, random_.fork()),
        by_(cluster_, stage_, scheduler_, random_.fork()) {}

  Outcome run() {
    for (MqttNode* node : by_.members()) by_.start(*node);
    by_.await_balance();
    const std::size_t victims = options_.seed % (kNodes + 1);
    if (by_.violation().none()) victims == 0 ? clone() : roll_back(victims);
    Outcome outcome{by_.violation(), {}, mix(trace_.hash(), hash_of(stage_.history.text()))};
    outcome.stats[Count::kSeeds] = 1;
    outcome.stats[Count::kStarts] = by_.starts();
    outcome.stats[Count::kEvents] = scheduler_.executed();
    outcome.stats[Count::kMicros] = scheduler_.now();
    outcome.stats[Count::kAcked] = stage_.history.acked;
    outcome.stats[Fault::kMembership] = 1;
    return outcome;
  }

 private:
  /// A state of all disks. It has the messages whose commit they all know.
  struct Age {
    Topics topics;
    std::map<NodeId, std::function<void()>> put_back;
  };

  void say(const std::string& text) {
    if (trace_.loud()) trace_.say(0, text);
  }

  /// A new persistent session retains a message. Returns its topic if it was acknowledged.
  std::optional<std::string> write() {
    MqttNode& node = by_.any_member();
    if (!node.serves()) return std::nullopt;
    const std::string topic = "written/" + std::to_string(writers_.size()) + "/end";
    MqttConnection& writer = *writers_.emplace_back(std::make_unique<MqttConnection>(
        node, stage_.history, scheduler_, stage_.session(topic, kNever)));
    const std::uint64_t acked = stage_.history.acked;
    topics_.push_back(topic);
    writer.connect(0, false, std::nullopt);
    cluster_.run_until([&] { return writer.is_open(); }, 2 * kSecond);
    if (writer.is_open()) writer.publish(topic, codec::QoS::at_least_once, true);
    cluster_.run_until([&] { return stage_.history.acked > acked; }, 2 * kSecond);
    if (!writer.is_closed()) writer.abort();
    if (stage_.history.acked == acked) return std::nullopt;
    say(title_of(node) + " has acknowledged " + topic);
    return topic;
  }

  Topics topics_of(const MqttNode& node) const {
    Topics found;
    for (const range::Range* range : node.ranges(StoreKind::retain)) {
      for (const std::string& key : node.keys(StoreKind::retain, *range)) {
        for (const std::string& topic : topics_) {
          if (key.contains(topic)) found.insert(topic);
        }
      }
    }
    return found;
  }

  /// Seconds or minutes pass, with writes and perhaps a restart.
  void live() {
    if (random_.one_in(3)) {
      MqttNode& node = by_.any_member();
      random_.one_in(2) ? by_.stop(node) : by_.kill(node);
      by_.start(node);
      for (const MqttNode* one : by_.members()) by_.await_ready(*one);
    }
    for (std::uint64_t n = random_.between(1, 4); n > 0; --n) {
      if (const auto topic = write()) committed_.insert(*topic);
    }
    write();  // a log learns of a commit only with a later entry
    by_.pass(random_.between(2, random_.one_in(2) ? 10 : 130) * kSecond);
  }

  std::vector<MqttNode*> shuffled(std::vector<MqttNode*> nodes) {
    for (std::size_t i = nodes.size(); i > 1; --i) std::swap(nodes[i - 1], nodes[random_.below(i)]);
    return nodes;
  }

  void roll_back(std::size_t victims) {
    std::vector<Age> ages;
    while (ages.size() < kSnapshots) {
      live();
      Age& age = ages.emplace_back(Age{committed_, {}});
      for (MqttNode* node : by_.members()) age.put_back[node->id()] = node->copy_disk();
    }
    live();
    const std::vector<MqttNode*> nodes = shuffled(by_.members());
    std::map<const MqttNode*, Topics> has;
    const bool is_power_cut = random_.one_in(2);
    for (std::size_t i = 0; i < kNodes; ++i) {
      if (i < victims || is_power_cut) by_.kill(*nodes[i]);
      has[nodes[i]] = committed_;
      if (i >= victims) continue;
      const std::size_t age = random_.below(kSnapshots);
      say(title_of(*nodes[i]) + " is rolled back to snapshot " + std::to_string(age));
      ages[age].put_back.at(nodes[i]->id())();
      has[nodes[i]] = ages[age].topics;
    }
    // The guide tells operators to do so after a reset of all nodes. Then only the logs differ.
    if (victims == kNodes && !random_.one_in(4)) {
      for (MqttNode* node : nodes) node->delete_counters();
    }
    for (MqttNode* node : shuffled(nodes)) {
      if (!node->is_retired) by_.start(*node);
      by_.pass(random_.below(random_.one_in(2) ? kSecond : 70 * kSecond));
      for (std::uint64_t n = random_.below(8); n > 0; --n) write();
    }
    by_.pass(kSettled);
    write();
    by_.pass(10 * kSecond);
    for (std::size_t i = victims; i < kNodes; ++i) check_original(*nodes[i]);
    check_newest(has);
    if (victims == 1) check_healed();
    check_agreement();
  }

  /// Clones that have counted further than their originals are told apart only while these are
  /// connected. So nodes fail only after the originals have passed them.
  void clone() {
    live();
    const std::vector<MqttNode*> originals = by_.members();
    clones_.emplace(cluster_, scheduler_);
    by_.pass(random_.between(5, 130) * kSecond);
    clones_->stop();
    MqttNode& twin = by_.any_member();
    const bool has_passed = !random_.one_in(3);
    if (has_passed) {
      by_.await(
          "liveness", [&] { return clones_->is_passed(twin) ? "" : "a node does not count"; },
          10 * timing::kCountDirectoryUs);
      if (random_.one_in(2)) live();
    }
    say("the clone of " + title_of(twin) + " gets the original seeds");
    clones_->stray(twin);
    if (has_passed) {
      // An outdated clone has to meet its original first.
      by_.pass(random_.between(6, 15) * kSecond);
      by_.crash(by_.any_member());
    }
    by_.pass(30 * kSecond);
    for (const MqttNode* node : originals) check_original(*node);
    if (clones_->is_accepted()) by_.fail({"P17", "a clone passes for its original"});
    check_healed();
    check_agreement();
  }

  void check_original(const MqttNode& node) {
    if (node.is_retired || !node.is_up() || node.directory().is_outdated())
      by_.fail({"P17", title_of(node) + " has its newest disk, but takes it for outdated"});
  }

  /// What the newest disks had is on a node that serves, or one of them waits for a person.
  void check_newest(const std::map<const MqttNode*, Topics>& has) {
    Topics newest;
    for (const auto& [node, topics] : has) newest.insert(topics.begin(), topics.end());
    const auto keeps = [&](const MqttNode* node) {
      return node->is_ready() ? std::ranges::includes(topics_of(*node), newest)
                              : has.contains(node) && has.at(node) == newest;
    };
    if (std::ranges::none_of(by_.members(), keeps)) by_.fail({"P17", "the newest copy is lost"});
  }

  /// With a sound majority, nobody has to help.
  void check_healed() {
    by_.await_balance();
    for (const MqttNode* node : by_.members()) {
      if (by_.violation().none() && !std::ranges::includes(topics_of(*node), committed_))
        by_.fail({"P17", title_of(*node) + " lacks an acknowledged message"});
    }
  }

  void check_agreement() {
    const auto differences = [this]() -> std::string {
      const MqttNode* first = nullptr;
      for (const MqttNode* node : by_.members()) {
        if (!node->serves() || !node->may_act()) continue;
        if (first == nullptr) first = node;
        const std::string both = title_of(*first) + " and " + title_of(*node) + " serve other ";
        if (topics_of(*first) != topics_of(*node)) return both + "retained messages";
        if (first->is_ready() && node->is_ready() && first->sessions() != node->sessions())
          return both + "sessions";
      }
      return {};
    };
    by_.await("P17", differences, 10 * kSecond);
  }

  const MqttOptions options_;
  Random random_;
  Scheduler scheduler_;
  Trace trace_;
  MqttCluster cluster_;
  MqttStage stage_;
  Operator by_;
  std::optional<Clones> clones_;
  std::vector<std::unique_ptr<MqttConnection>> writers_;
  std::vector<std::string> topics_;  // of all writes
  Topics committed_;                 // before the rollback
};

}  // namespace

Outcome run_rollbacks(std::uint64_t seed, bool loud) {
  return std::make_unique<RollbackWorld>(seed, loud)->run();
}

}  // namespace skald::sim
