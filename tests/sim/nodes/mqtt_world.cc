#include "tests/sim/nodes/mqtt_world.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <map>
#include <utility>
#include <vector>

#include "kv/timing.h"
#include "tests/chaos/checker/check.h"
#include "tests/sim/engine/partitions.h"
#include "tests/sim/engine/trace.h"
#include "tests/sim/nodes/greedy_tenant.h"
#include "tests/sim/nodes/queue_checks.h"
#include "tests/sim/nodes/wrong_clock.h"

namespace skald::sim {
namespace {

/// The time allowed for all pending work to finish after the last fault.
constexpr Micros kTimeout = 60 * kSecond;
/// The time allowed for clients to read their queued messages. For example, 40,000 messages take
/// 2,000 s with a window of one and a round trip of 50 ms.
constexpr Micros kReading = 3600 * kSecond;
constexpr Micros kQuiet = 1500 * kMillisecond;
/// The maximum delay until a frozen or partitioned node sees a client's action.
constexpr Micros kApart = 10 * kSecond;
/// The maximum time that a range is without a leader after a node dies. A client's action may be
/// delayed by this much.
constexpr Micros kLeaderless = 3 * kSecond;
/// The time that nodes need to recover from a freeze or partition. They take 3 s to notice a dead
/// connection (see mqtt_links.cc), and then reconnect and resend the lost frames.
constexpr Micros kCaughtUp = 6 * kSecond;

// Nodes trace these topics, so that the checker hears of each message that a full queue drops.
constexpr std::string_view kOfSmallGroups = "w4/#";
constexpr std::string_view kOfFullQueues = "w8/#";

class MqttWorld {
 public:
  MqttWorld(const MqttOptions& options, bool loud)
      : options_(options),
        random_(mix_seed(options.seed) ^ 0x3a77),
        trace_(scheduler_, loud),
        cluster_(options.node, options.network, scheduler_, trace_, random_.fork()),
        stage_(cluster_, scheduler_, random_.fork()),
        operator_(cluster_, stage_, scheduler_, random_.fork()) {}

  Outcome run() {
    draw_wrong_clock(options_.seed, cluster_, scheduler_);
    start_nodes();
    stage_.group_size = options_.group_size;
    stage_.has_small_groups = options_.node.traced == kOfSmallGroups;
    const auto failures = options_.crashes + options_.kills + options_.pauses + options_.partitions;
    stage_.has_short_expiries = failures == 0 && options_.changes.empty();
    if (options_.room) {
      greedy_.emplace(cluster_, stage_, operator_, *options_.room);
      schedule_clock_steps();
    }
    watch_queues();
    if (options_.node.traced == kOfFullQueues)
      begin_full_queues(stage_, options_.has_limits ? 0 : 500);
    if (has_presence()) begin_presence_events(stage_);
    if (options_.seed >= kFirstSeedOfNewIds) begin_new_ids(stage_);
    for (std::size_t i = 0; i < kMqttLoads; ++i) {
      if (options_.loads[i]) begin(stage_, static_cast<MqttLoad>(i));
    }
    schedule_splits();
    kills_left_ = options_.kills;
    schedule_kill();
    if (options_.changes.empty()) under_faults([] {});
    for (const Change change : options_.changes) {
      ++stats_[Fault::kMembership];
      if (trace_.loud()) trace_.say(0, std::string("the operator begins: ") + name_of(change));
      under_faults([&] { make(change, operator_, random_); });
    }
    if (!options_.changes.empty()) operator_.await_balance();
    while (kills_left_ > 0) operator_.pass(100 * kMillisecond);
    if (greedy_) {
      for (const checker::Silence& one : silences_)
        operator_.pass(one.until_us - std::min(one.until_us, scheduler_.now()));
      greedy_->make_room();
    }
    Outcome outcome;
    outcome.violation = operator_.violation().none() ? come_to_rest() : operator_.violation();
    if (outcome.violation.none()) {
      outcome.violation = judge();
      if (greedy_ && outcome.violation.none()) outcome.violation = greedy_->clean_up();
    } else if (trace_.loud()) {
      std::printf("%s\n", stage_.history.text().c_str());
    }
    outcome.trace_hash = mix(trace_.hash(), hash_of(stage_.history.text()));
    outcome.stats = stats_;
    outcome.stats[Count::kSeeds] = 1;
    outcome.stats[Count::kStarts] = operator_.starts();
    outcome.stats[Count::kEvents] = scheduler_.executed();
    outcome.stats[Count::kMicros] = scheduler_.now();
    outcome.stats[Count::kAcked] = stage_.history.acked;
    outcome.stats[Count::kMessages] = cluster_.links.network().counters().sent;
    outcome.stats[Count::kLost] = cluster_.links.network().counters().lost;
    for (const auto& node : cluster_.nodes) {
      outcome.stats[Count::kSyncs] += node->disk().counters().syncs;
    }
    outcome.stats[Count::kShares] = greedy_ && greedy_->has_filled_a_share() ? 1 : 0;
    outcome.stats[Count::kOverflows] =
        !options_.has_limits && stage_.history.text().contains(" why=queue_full") ? 1 : 0;
    outcome.stats[Count::kSplits] = operator_.members().front()->inbox_splits();
    return outcome;
  }

 private:
  bool alone() const { return options_.node.nodes == 1 && options_.changes.empty(); }
  bool has_presence() const { return options_.seed >= kFirstSeedOfPresence; }
  bool all_serve() const { return std::ranges::all_of(operator_.members(), &MqttNode::serves); }

  /// Starts the nodes. Nodes with empty disks start one after the other, and one may crash while
  /// they form the cluster.
  void start_nodes() {
    const bool are_blank = options_.node.voters == 0;
    if (are_blank && options_.crashes > 0) {
      scheduler_.after(random_.below(3 * kSecond),
                       [this] { operator_.crash(operator_.any_member()); });
    }
    for (MqttNode* node : operator_.members()) {
      if (are_blank) operator_.pass(random_.below(500 * kMillisecond));
      operator_.start(*node);
    }
    operator_.pass(3 * kSecond);
    operator_.await("liveness", [this] { return all_serve() ? "" : "the nodes do not serve"; });
    if (are_blank) operator_.await_balance();
  }

  /// Runs `work` while clients are active and faults are injected. The faults last for `load_time`,
  /// regardless of how long `work` takes.
  void under_faults(const std::function<void()>& work) {
    const Micros end = scheduler_.now() + options_.load_time;
    Disk& slow = operator_.any_member().disk();
    slow.slow_down(options_.slow_sync);
    stats_[Fault::kDiskSlow] += options_.slow_sync > 0 ? 1 : 0;
    stage_.paused = false;
    scheduler_.at(end, [this, &slow] {
      stage_.paused = kills_left_ == 0;
      slow.slow_down(0);
    });
    schedule_faults();
    work();
    if (scheduler_.now() <= end) operator_.pass(end + 1 - scheduler_.now());
  }

  void schedule_faults() {
    const auto strike = [this](std::uint32_t times, Fault fault, auto what) {
      for (std::uint32_t i = 0; i < times; ++i) {
        scheduler_.after(random_.below(options_.load_time), [this, fault, what] {
          ++stats_[fault];
          what(operator_.any_member());
        });
      }
    };
    strike(options_.crashes, Fault::kCrash, [this](MqttNode& node) { operator_.crash(node); });
    strike(options_.pauses, Fault::kPause, [this](MqttNode& node) {
      const Micros duration = random_.between(5, 5000) * kMillisecond;
      node.pause(duration);
      silent_for(duration);
    });
    strike(options_.partitions, Fault::kPartition, [this](MqttNode&) {
      partition(scheduler_, cluster_.links.network(), random_,
                static_cast<Machine>(cluster_.nodes.size()));
      silent_for(kPartitionMax);
    });
  }

  /// Schedules splits of inbox ranges at random times. It uses a separate random source, so that
  /// adding splits does not change a seed's other faults.
  void schedule_splits() {
    Random random(mix_seed(options_.seed) ^ 0x5b11);
    for (std::uint32_t i = 0; i < options_.splits; ++i) {
      const std::uint64_t hint = random.next();
      scheduler_.after(random.below(options_.load_time), [this, hint, i] {
        for (const auto& node : cluster_.nodes) {
          if (node->split_inbox(hint, RangeId{1000 + i})) ++stats_[Fault::kSplit];
        }
      });
    }
  }

  /// Sets the machines' clocks back and forth by days. None falls behind the true time, because
  /// things would then rightly expire late after a restart.
  void schedule_clock_steps() {
    for (MqttNode* node : operator_.members()) {
      const auto ahead_ms = std::make_shared<std::int64_t>();
      for (std::uint64_t n = random_.below(4); n > 0; --n) {
        scheduler_.after(random_.below(options_.load_time), [this, node, ahead_ms] {
          if (!node->serves()) return;
          ++stats_[Fault::kDrift];
          const auto to_ms = static_cast<std::int64_t>(random_.below(4)) * 86'400'000;
          node->step_clock(to_ms - std::exchange(*ahead_ms, to_ms));
        });
      }
    }
  }

  void schedule_kill() {
    if (kills_left_ == 0) return;
    scheduler_.after(random_.between(10, 1000) * kMillisecond, [this] {
      if (all_serve()) {
        --kills_left_;
        ++stats_[Fault::kCrash];
        operator_.crash(operator_.any_member());
      }
      schedule_kill();
    });
  }

  void watch_queues() {
    if (miscount_.empty()) miscount_ = miscount_of_queues(cluster_);
    scheduler_.after(100 * kMillisecond, [this] { watch_queues(); });
  }

  void silent_for(Micros duration) {
    silences_.push_back({scheduler_.now(), scheduler_.now() + duration + kCaughtUp});
  }

  /// Runs until all clients have reconnected and read their queues, and nothing is pending.
  Violation come_to_rest() {
    stage_.paused = true;
    cluster_.links.calm();
    // Wait twice as long if the workload fills queues, because the state that throttles their
    // publishers lingers for a minute (mqtt/state/inbox/insert_throttle.h).
    const Micros end =
        scheduler_.now() + (options_.node.traced == kOfFullQueues ? 2 : 1) * kTimeout;
    std::string why;
    do {
      if (scheduler_.now() >= end + (reads() ? kReading : 0)) return {"liveness", why};
      operator_.pass(100 * kMillisecond);
      why = unrest();
    } while (!why.empty());
    for (const auto& connection : stage_.connections()) {
      if (connection->is_open()) connection->drained(kQuiet);
    }
    if (options_.loads[static_cast<std::size_t>(MqttLoad::kRetained)]) read_retained(stage_);
    if (has_presence()) read_presence_states(stage_);
    if (options_.seed >= kFirstSeedOfNewIds) read_states_of_new_ids(stage_);
    // Wait long enough to detect a connection that has lost its session but stays open.
    operator_.pass((alone() ? 4 : 16) * kSecond);
    stage_.stopping = true;
    return {};
  }

  std::string unrest() {
    for (MqttNode* node : operator_.members()) {
      const std::string why = node->unrest();
      if (!why.empty()) return "node " + std::to_string(node->id().value) + ": " + why;
    }
    for (const auto& connection : stage_.connections()) {
      if (connection->is_closed()) continue;
      if (!connection->is_open())
        return "connection " + std::to_string(connection->number()) + " waits for CONNACK";
    }
    return reads() ? "messages still come" : left_in_queues(cluster_, stage_.connections());
  }

  bool reads() const {
    return std::ranges::any_of(stage_.connections(), [this](const auto& one) {
      return !one->is_closed() && one->last_received() + kQuiet > scheduler_.now();
    });
  }

  /// Checks that a liveness epoch that has ended in one range has ended in all, and has left no
  /// routes. Returns the fault; empty if there is none.
  std::string left_of_epochs() const {
    std::map<NodeId, EpochNumber> ended;
    for (const auto& node : cluster_.nodes) node->gather_ended(ended);
    for (const auto& node : cluster_.nodes) {
      if (std::string left = node->left_of(ended); !left.empty()) return left;
    }
    return {};
  }

  Violation judge() {
    if (!miscount_.empty()) return {"queues", miscount_};
    if (std::string fault = stage_.fault(); !fault.empty()) return {"a client's stream", fault};
    if (std::string left = left_of_epochs(); !left.empty()) return {"ended liveness epochs", left};
    if (std::string fault = stage_.offline("w7-watch"); !fault.empty()) return {"presence", fault};
    if (has_presence() && stage_.history.text().rfind(" stateend ") == std::string::npos)
      return {"liveness", "the states of presence were not read"};
    auto history = checker::parse_history(stage_.history.text());
    if (!history.ok()) return {"history", history.error().message};
    checker::Options options;
    options.one_copy = true;
    options.has_limits = options_.has_limits;
    if (greedy_) options.modest_tenant = kModestTenant;
    options.silences = silences_;
    options.eps_us = !silences_.empty() ? kApart
                     : !alone() && options_.crashes + options_.kills + options_.changes.size() > 0
                         ? kLeaderless
                         : Micros{200 * kMillisecond};
    options.eps_us += options_.node.clock_skew;
    if (has_wrong_clock(options_.seed, options_.node.nodes))
      options.eps_us += timing::kMaxClockDifferenceMs * kMillisecond;
    // Allow four slow syncs for a SUBSCRIBE or UNSUBSCRIBE: two in the inbox range, and then two in
    // the dist range. On the way to each and back, it passes some eight mailboxes.
    if (options_.node.disk.slow_per_mille > 0) options.request_us = 4 * options_.node.disk.slow;
    options.request_us += 4 * (options_.slow_sync + 8 * options_.node.message_delay);
    options.weak_transients = !alone();
    // A cluster needs more time: a dead node's liveness epoch ends only 3 s after it was last
    // heard, and only once there is a quorum.
    options.kill_grace_us = (alone() ? 3 : 15) * kSecond;
    options.close_grace_us = (alone() ? 3 : 15) * kSecond;
    const checker::Report report = checker::check(*history, options);
    if (report.total() == 0) return {};
    if (trace_.loud()) {
      std::printf("%s\n%s\n", stage_.history.text().c_str(), report.text(*history).c_str());
    }
    const checker::Violation& first = report.violations().front();
    const auto& row = checker::kInvariantRows[static_cast<std::size_t>(first.invariant)];
    std::string what = first.what;
    for (const std::uint32_t event : first.events) what += "; " + history->line(event);
    return {std::string(row.name) + " " + row.what, what};
  }

  const MqttOptions options_;
  Random random_;
  Scheduler scheduler_;
  Trace trace_;
  MqttCluster cluster_;
  MqttStage stage_;
  Operator operator_;
  std::optional<GreedyTenant> greedy_;
  std::vector<checker::Silence> silences_;
  std::string miscount_;  // the first error from miscount_of_queues()
  Stats stats_;
  std::uint32_t kills_left_ = 0;
};

void draw_cluster(Random& random, MqttOptions& options) {
  options.node.voters = options.node.nodes < 5 || random.one_in(2) ? 3 : 5;
  options.node.balances = true;
  options.node.set_voter_count(options.node.voters);
  options.crashes = static_cast<std::uint32_t>(random.below(3));
  options.pauses = static_cast<std::uint32_t>(random.below(3));
  options.partitions = static_cast<std::uint32_t>(random.below(3));
  options.network.delay_min = std::uint64_t{1} << random.between(6, 11);
  options.network.delay_spread = options.network.delay_min * random.between(1, 6);
  options.network.slow_per_mille = random.one_in(3) ? 5 : 0;
  options.network.reset_per_mille = 0;
  if (options.seed / 100'000 % 10 != 4) return;
  options.network.delay_min = random.between(5, 75) * kMillisecond;
  options.network.delay_spread = options.network.delay_min / 8;
  options.network.bytes_per_s = 125'000 << random.below(5);
}

/// For seeds from here up to kFirstSeedOfScaling, the disks of the `members` simulation rot.
constexpr std::uint64_t kFirstSeedOfRot = 16'000'000;
/// For seeds from here up to kFirstSeedOfGathering, the `members` simulation grows and shrinks.
constexpr std::uint64_t kFirstSeedOfScaling = 17'000'000;
/// For seeds from here up to kFirstSeedOfUpgrades, the inbox leaders gather on one node.
constexpr std::uint64_t kFirstSeedOfGathering = 18'000'000;
/// For seeds from here up to kFirstSeedOfGroups, the `members` simulation upgrades its cluster.
constexpr std::uint64_t kFirstSeedOfUpgrades = 19'000'000;
/// For seeds from here up to kFirstSeedOfPresence, only the shared-group workload runs.
constexpr std::uint64_t kFirstSeedOfGroups = 20'000'000;

void draw_groups(MqttOptions& options) {
  bool& has_groups = options.loads[static_cast<std::size_t>(MqttLoad::kGroups)];
  if (options.seed >= kFirstSeedOfGroups) {
    options.loads = {};
    has_groups = true;
  }
  if (!has_groups) return;
  Random random(mix_seed(options.seed) ^ 0x9e0e);
  if (random.one_in(2)) options.group_size = random.between(4, 60);
  if (!random.one_in(3)) return;
  options.node.traced = kOfSmallGroups;
  options.has_limits = true;
  config::MqttOptions& mqtt = options.node.config.mqtt;
  mqtt.max_group_bytes = std::uint64_t{1} << random.between(10, 13);
  // Keep the default timeout if other workloads run, too, because their readers are slower.
  if (options.seed < kFirstSeedOfGroups) return;
  mqtt.slow_receiver_timeout_ms = static_cast<std::int32_t>(random.between(100, 2000));
}

/// Slow and absent readers reach a limit that is set. In half of the seeds they have none, but so
/// little memory that the clean session overflows.
void fill_queues(Random& random, MqttOptions& options) {
  config::MqttOptions& mqtt = options.node.config.mqtt;
  options.loads = {};
  options.node.traced = kOfFullQueues;
  const auto most = static_cast<std::uint32_t>(random.between(5, 100));
  mqtt.slow_receiver_timeout_ms = static_cast<std::int32_t>(random.between(100, 2000));
  options.has_limits = options.seed % 2 == 0;
  if (options.has_limits) {
    mqtt.max_queued_messages = most;
  } else {
    options.node.delivery_bytes = 64 << 10;
    mqtt.publisher_credit = 1 << 10;
    mqtt.slow_receiver_timeout_ms = 100;
  }
}

void keep_presence(MqttOptions& options) {
  options.loads = {};
  config::TenantSettings settings;
  settings.set(config::TenantKey::presence, static_cast<std::int64_t>(config::Presence::state));
  options.node.config.tenants = {{std::string(auth::kDefaultTenant), settings}};
}

const char* const kLoadNames[] = {"publishes", "takeovers", "retained", "wills",
                                  "groups",    "lives",     "presence"};

}  // namespace

/// The first seed that may get clock skew. Lower seeds get none, so that the regression seeds among
/// them keep their behaviour.
constexpr std::uint64_t kFirstSkewedSeed = 1'000'000;

MqttOptions draw_mqtt_options(std::uint64_t seed, std::uint32_t nodes) {
  Random random(mix_seed(seed) ^ 0x0977);
  MqttOptions options;
  options.seed = seed;
  options.loads[random.below(kMqttLoads)] = true;
  options.loads[random.below(kMqttLoads)] = true;
  options.crashes = static_cast<std::uint32_t>(random.below(4));
  options.load_time = random.between(3, 10) * kSecond;
  config::MqttOptions& mqtt = options.node.config.mqtt;
  mqtt.publisher_credit = std::uint64_t{1} << random.between(10, 20);
  mqtt.write_buffer_low = std::uint64_t{1} << random.between(9, 18);
  mqtt.write_buffer_high = mqtt.write_buffer_low * 4;
  mqtt.max_inflight = static_cast<std::uint16_t>(random.between(1, 100));
  mqtt.receive_maximum = static_cast<std::uint16_t>(random.between(5, 100));
  mqtt.topic_alias_maximum_out = random.one_in(2) ? 10 : 0;
  options.node.message_delay = std::uint64_t{1} << random.between(4, 13);
  options.node.network_delay = std::uint64_t{1} << random.between(6, 14);
  options.node.socket_bytes = std::size_t{1} << random.between(8, 15);
  options.node.flush_bytes = 200 * random.between(2, 60);
  options.node.disk.sync_spread = random.between(100, 20'000);
  options.node.disk.slow_per_mille = random.one_in(3) ? 20 : 0;
  options.node.nodes = nodes;
  if (seed % 5 == 0) options.node.config.store.commit_interval_ms = seed % 10 == 0 ? 0 : 20;
  // Simulated loads are light, so the leaders spread only if the setting forces them to.
  if (seed < kFirstSeedOfGathering || seed >= kFirstSeedOfUpgrades)
    options.node.config.inbox_store.spread_mib_per_s = 0;
  options.node.has_in_memory_sessions = nodes == 1 && random.one_in(2);
  if (nodes > 1) draw_cluster(random, options);
  // Keep the skew within 500 ms, because nodes would correct a larger one (node::StartClock).
  if (nodes > 1 && seed >= kFirstSkewedSeed && random.one_in(2)) {
    options.node.clock_skew = random.between(1, 500) * kMillisecond;
  }
  seed >= kFirstSeedOfPresence ? keep_presence(options) : draw_groups(options);
  return options;
}

void die_often(MqttOptions& options) {
  options.kills = 30;
  options.crashes = options.pauses = options.partitions = 0;
}

void run_out_of_room(MqttOptions& options) {
  Random random(mix_seed(options.seed) ^ 0xf011);
  options.room = {random.between(12, 20) << 20, random.one_in(3) ? 2U << 20 : 64U << 20};
  options.loads = {};
  options.loads[random.below(kMqttLoads)] = true;
  options.group_size = 3;
  options.splits = random.one_in(3) ? 2 : 0;
  MqttNodeOptions& node = options.node;
  node.has_tenants = true;
  // A paused node takes all entries that were in flight. They keep their default ratio to the
  // reserve, which is 4 MiB here.
  node.raft_inflight_bytes /= node.config.node.disk_reserve_bytes / (4 << 20);
  node.traced.clear();
  options.has_limits = false;
  node.config.mqtt.max_group_bytes = config::MqttOptions{}.max_group_bytes;
  // Megabytes must pass within seconds, and the modest tenant's readers must keep up.
  node.network_delay = std::min<Micros>(node.network_delay, 512);
  node.message_delay = std::min<Micros>(node.message_delay, 1024);
  node.socket_bytes = 1 << 15;
}

void change_members(MqttOptions& options) {
  Random random(mix_seed(options.seed) ^ 0xc4a9);
  static constexpr std::uint32_t kFounders[] = {1, 2, 3, 3, 3, 4, 5};
  options.node.nodes = kFounders[random.below(std::size(kFounders))];
  options.node.has_in_memory_sessions = false;
  draw_cluster(random, options);
  options.node.voters = 0;
  config::Options& config = options.node.config;
  options.node.set_voter_count(random.one_in(2) || options.node.nodes < 3 ? 0 : 3);
  for (std::uint64_t n = random.between(2, 4); n > 0; --n) {
    options.changes.push_back(static_cast<Change>(random.below(kChanges)));
  }
  if (options.seed >= kFirstSeedOfUpgrades && options.seed < kFirstSeedOfGroups) {
    options.node.nodes = std::max(options.node.nodes, 3U);
    options.changes = {Change::kMixReleases, Change::kUpgrade, Change::kRaiseLevel,
                       options.changes.back()};
  }
  if (options.seed >= kFirstSeedOfScaling && options.seed < kFirstSeedOfGathering) {
    const Change between[] = {Change::kEdges, Change::kVoters, options.changes.back()};
    options.changes = {Change::kGrow, between[random.below(3)], Change::kShrink};
  }
  if (options.seed >= kFirstSeedOfRot && options.seed < kFirstSeedOfScaling) {
    options.node.nodes = std::max(options.node.nodes, 3U);
    options.changes = {Change::kRot, options.changes.back(),
                       random.one_in(2) ? Change::kRot : Change::kRotTwice};
    options.splits = random.one_in(3) ? 2 : 0;
    config.node.rebuilds_per_day = 86'400;
  }
  for (auto* times : {&options.crashes, &options.pauses, &options.partitions}) {
    *times = random.one_in(3) ? 1 : 0;
  }
  options.load_time = random.between(2, 6) * kSecond;
  options.node.work_time = random.one_in(2) ? 0 : random.between(10, 200);
  if (random.one_in(4)) options.slow_sync = random.between(20, 300) * kMillisecond;
  if (random.one_in(2)) options.group_size = random.between(4, 60);
  if (options.seed % 8 == 0 || options.seed % 8 == 3) {
    options.node.zones = 3;
    config.node.stop_grace_s = 10;
  }
  if (!random.one_in(5) || options.seed >= kFirstSeedOfGroups) return;
  fill_queues(random, options);
}

std::string describe(const MqttOptions& options) {
  std::string text = "mqtt seed " + std::to_string(options.seed) + ":";
  for (std::size_t i = 0; i < kMqttLoads; ++i) {
    if (options.loads[i]) text += std::string(" ") + kLoadNames[i];
  }
  if (options.seed >= kFirstSeedOfPresence) text += " presence events";
  if (!options.node.traced.empty()) text += " full queues";
  for (const Change change : options.changes) text += std::string(", ") + name_of(change);
  if (options.room) {
    text += ", " + std::to_string(options.room->disk >> 20) + " MiB of disk, " +
            std::to_string(options.room->memory >> 20) + " MiB of memory";
  }
  if (has_wrong_clock(options.seed, options.node.nodes)) text += ", a wrong clock";
  if (options.node.zones > 0) text += ", zones";
  if (options.slow_sync > 0) text += ", a slow disk";
  if (options.group_size > 3) text += ", groups of " + std::to_string(options.group_size);
  text += ", " + std::to_string(options.crashes) + " crashes";
  if (options.kills > 0) text += ", " + std::to_string(options.kills) + " kills";
  if (options.splits > 0) text += ", " + std::to_string(options.splits) + " splits";
  if (options.node.nodes > 1) {
    text += ", " + std::to_string(options.pauses) + " pauses, " +
            std::to_string(options.partitions) + " partitions of " +
            std::to_string(options.node.nodes) + " nodes";
  }
  return text + " in " + std::to_string(options.load_time / kSecond) + " s";
}

Outcome run_mqtt(const MqttOptions& options, bool loud) {
  auto world = std::make_unique<MqttWorld>(options, loud);
  return world->run();
}

}  // namespace skald::sim
