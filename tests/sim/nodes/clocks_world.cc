#include "tests/sim/nodes/clocks_world.h"

#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/problems/problem.h"
#include "tests/sim/nodes/lifetimes.h"

namespace skald::sim {
namespace {

class ClocksWorld {
 public:
  explicit ClocksWorld(const ShopOptions& options)
      : options_(options), random_(mix_seed(options.seed) ^ 0xc10c), shop_(draw_nodes(), 2) {}

  Outcome run(bool loud) {
    for (MqttNode* one : nodes_) one->on_begin_anew = [] {};
    note("has the odd clock", odd_);
    for (auto left = random_.between(3, 7); left > 0 && is_sound(); --left) {
      things_.make(running(), Weather::calm);
      disturb();
      // Nodes that agree on the time may still differ by half a second.
      if (!is_alone()) things_.allow_early(500 * kMillisecond);
      if (random_.one_in(3)) things_.look(running(), Weather::recovering);
      if (random_.one_in(3)) things_.make(running(), Weather::recovering);
      come_to_rest();
      if (left == 1 || !random_.one_in(4)) things_.look(running(), Weather::calm, left == 1);
    }
    if (is_sound()) check_odd_node_is_named();
    stats_[Count::kReads] = things_.findings();
    return outcome_of(shop_, stats_, loud);
  }

 private:
  using Weather = Lifetimes::Weather;
  /// What may happen to the odd machine's clocks.
  enum class Errors : std::uint8_t {
    none,
    absurd,  ///< its wall clock is years off, or unset; its time since boot jumps by years
    any,     ///< also by less; its wall clock stands still while it is off; both drift
  };
  /// A longer gap needs a witness (design.md, section 4).
  static constexpr Micros kBelieved = 30 * kDay;
  static constexpr Micros kYear = 365 * kDay;

  MqttNodeOptions draw_nodes() {
    constexpr std::uint32_t kNodes[] = {1, 1, 1, 1, 3, 3, 3, 5};
    const std::uint32_t drawn = kNodes[random_.below(std::size(kNodes))];
    MqttNodeOptions nodes = draw_shop_nodes(options_.nodes > 1 ? options_.nodes : drawn, random_);
    if (nodes.nodes == 5 && random_.one_in(2)) nodes.voters = 5;
    nodes.set_voter_count(nodes.voters);
    nodes.has_admin = true;
    return nodes;
  }
  Errors draw_errors() {
    return random_.one_in(5)                 ? Errors::none
           : is_alone() != random_.one_in(4) ? Errors::absurd
                                             : Errors::any;
  }
  /// From a second to three years, but not close to kBelieved.
  Micros draw_time() {
    constexpr std::pair<Micros, Micros> kSpans[] = {{kSecond, kMinute},
                                                    {kMinute, kDay},
                                                    {kDay, kBelieved - kDay},
                                                    {kBelieved + kDay, 3 * kYear}};
    const auto [least, most] =
        kSpans[random_.below(std::size(kSpans) - (random_.one_in(2) ? 1 : 0))];
    return random_.between(least, most);
  }

  Micros now() const { return shop_.scheduler.now(); }
  bool is_alone() const { return shop_.cluster.nodes.size() == 1; }
  bool is_sound() const { return shop_.violation().none(); }
  MqttNode& any_node() { return *nodes_[random_.below(nodes_.size())]; }
  Lifetimes::Nodes running() const {
    Lifetimes::Nodes all = nodes_;
    std::erase(all, absent_);
    return all;
  }
  static std::int64_t error_of(MqttNode& node) {
    return static_cast<std::int64_t>(node.machine_clock().wall_us() -
                                     node.machine_clock().true_us());
  }
  /// Writes to the history, with the errors of the node's clocks.
  void note(const std::string& what, MqttNode& node) {
    const auto true_ms = static_cast<std::int64_t>(node.machine_clock().true_us() / 1000);
    std::string line = "# " + node.address + " " + what + "; its wall clock is ahead by " +
                       std::to_string(error_of(node) / 1000) + " ms";
    if (node.is_up())
      line += ", node time by " + std::to_string(std::int64_t(node.view().now_ms()) - true_ms);
    shop_.stage.history.log(line);
  }

  // -- faults

  void disturb() {
    if (random_.one_in(2)) return cut_power();
    switch (random_.below(is_alone() ? 4 : 6)) {
      case 0:
        return suspend_all();
      case 1:
        set_wall_clock();
        return shop_.pass(2 * kSecond);  // a node looks at its wall clock once a second
      case 2:
        return step_boot_time();
      case 3:
        return drift();
      case 4:
        return restart_one();
      default:
        return cut_off_odd_node();
    }
  }

  void set_wall_clock() {
    if (errors_ == Errors::none) return;
    const Micros right = odd_.machine_clock().true_us();
    const Micros off = errors_ == Errors::any && !random_.one_in(3) ? draw_time()
                       : random_.one_in(2)                          ? random_.between(1, 4) * kYear
                                                                    : 10 * kYear;
    const Micros times[] = {right, right + off, right + off, right - off, random_.below(kMinute)};
    odd_.set_clock(was_wrong_ && random_.one_in(4) ? right
                                                   : times[random_.below(std::size(times))]);
    went_wrong("has its wall clock set");
  }

  void step_boot_time() {
    if (errors_ == Errors::none) return;
    const Micros by = errors_ == Errors::any ? draw_time() : 10 * kYear;
    odd_.machine_clock().step_boot(by);
    // A single node cannot tell this from a machine that was suspended.
    if (is_alone()) things_.allow_early(by > kBelieved ? kDay : by);
    went_wrong("has its time since boot stepped");
    if (is_alone()) shop_.pass(2 * kSecond);
  }

  void drift() {
    if (errors_ != Errors::any) return;
    const auto ppm = static_cast<std::int64_t>(random_.between(0, 20'000)) - 10'000;
    odd_.machine_clock().drift(ppm);
    went_wrong("drifts by " + std::to_string(ppm) + " ppm");
    const Micros time = random_.between(10, 100) * kSecond;
    if (is_alone()) things_.allow_early(time / 100);
    shop_.pass(time);
    if (is_alone()) odd_.machine_clock().drift(0);
  }

  void went_wrong(const std::string& how) {
    ++stats_[Fault::kDrift];
    was_wrong_ = true;
    // In doubt, things expire late. Only two right clocks can outvote a slow one.
    if (is_alone() ? errors_ == Errors::any : absent_ != nullptr) things_.allow_late();
    note(how, odd_);
  }

  /// As when a host freezes its virtual machines: their clocks jump, and they are right to.
  void suspend_all() {
    ++stats_[Fault::kPause];
    const Micros time = draw_time();
    for (MqttNode* one : running()) one->pause(time);
    note("and all others are suspended for " + std::to_string(time / kSecond) + " s", odd_);
    had_long_gap_ |= time > kBelieved;
    if (is_alone() ? time > kBelieved : was_wrong_ && absent_ != nullptr) things_.allow_late();
    shop_.pass(time + kMillisecond);
  }

  void cut_off_odd_node() {
    if (absent_ != nullptr) return;
    ++stats_[Fault::kPartition];
    note("is cut off", odd_);
    shop_.cut_off(static_cast<Machine>(odd_.id().value), true);
    shop_.pass(random_.below(3 * kSecond));
    random_.one_in(2) ? step_boot_time() : set_wall_clock();
    shop_.pass(random_.below(10 * kSecond));
    shop_.cut_off(static_cast<Machine>(odd_.id().value), false);
  }

  /// Or it stays away during the next faults.
  void restart_one() {
    if (absent_ != nullptr) return bring_back();
    MqttNode& node = random_.one_in(2) ? odd_ : any_node();
    end({&node});
    if (&node == &odd_) set_wall_clock();
    shop_.pass(random_.below(10 * kSecond));
    if (!random_.one_in(3)) return start(node);
    absent_ = &node;
  }

  void cut_power() {
    end(running());
    const std::int64_t error_before = error_of(odd_);
    const Micros outage = draw_time(), stopped_at = odd_.machine_clock().wall_us();
    shop_.pass(outage);
    if (errors_ == Errors::any && random_.one_in(4)) {
      odd_.set_clock(stopped_at);
      went_wrong("has a wall clock that stood still");
    } else if (!random_.one_in(3)) {
      set_wall_clock();
    }
    const std::int64_t gain = error_of(odd_) - error_before;
    if (was_wrong_ || (is_alone() && outage > kBelieved)) things_.allow_late();
    // A single node has to believe an error that could as well be an outage.
    if (is_alone() && gain > 0)
      things_.allow_early(errors_ == Errors::absurd ? kDay : Micros(gain));
    absent_ = !is_alone() && random_.one_in(4) ? &any_node() : nullptr;
    for (auto loops = random_.one_in(3) ? random_.between(1, 8) : 0; loops > 0; --loops) {
      start_all();
      shop_.pass(random_.below(random_.one_in(2) ? 50 * kMillisecond : 4 * kSecond));
      for (MqttNode* one : nodes_) one->crash();
      shop_.pass(random_.below(5 * kSecond));
    }
    start_all();
    if (is_alone() && error_before == 0 &&
        (gain > std::int64_t(kBelieved) || (gain == 0 && outage > kBelieved)) &&
        !std::exchange(had_long_gap_, true))
      await("the long gap is no problem", [this] { return !clock_problems(odd_).empty(); });
    had_long_gap_ |= outage > kBelieved;
  }

  /// In any order. The last one may come after the others have begun to serve.
  void start_all() {
    Lifetimes::Nodes waiting = running();
    while (!waiting.empty()) {
      std::swap(waiting.back(), waiting[random_.below(waiting.size())]);
      start(*waiting.back());
      waiting.pop_back();
      if (!waiting.empty()) shop_.pass(random_.below(random_.one_in(3) ? 6 * kSecond : 100'000));
    }
  }
  void start(MqttNode& node) {
    ++stats_[Count::kStarts];
    node.start();
    note("starts", node);
  }
  void end(const Lifetimes::Nodes& nodes) {
    ++stats_[Fault::kCrash];
    const bool is_orderly = random_.one_in(3);
    for (MqttNode* one : nodes) {
      note(is_orderly ? "stops" : "crashes", *one);
      is_orderly && one->state().has_loops() ? one->stop() : one->crash();
    }
    await("a node does not stop", [&] { return std::ranges::none_of(nodes, &MqttNode::is_up); });
    for (MqttNode* one : nodes) one->crash();
  }

  // -- checks

  void await(const std::string& otherwise, const std::function<bool()>& is_done) {
    for (const Micros end = now() + kMinute; !is_done() && now() < end;)
      shop_.pass(100 * kMillisecond);
    shop_.expect(is_done(), "P17", otherwise);
  }

  /// Without this voter, a problem has rightly named two nodes. It outlasts its symptom a while.
  void bring_back() {
    start(*std::exchange(absent_, nullptr));
    await("a problem still names two clocks, though a third one decides", [this] {
      return std::ranges::none_of(running(), [](const MqttNode* one) {
        return one->is_up() && std::ranges::any_of(clock_problems(*one), [](const auto& problem) {
                 return problem.key.subject.contains(" and ");
               });
      });
    });
  }

  void come_to_rest() {
    // A node may take seconds to notice that it has lost its liveness epoch.
    for (const Micros time : {is_alone() ? kSecond : 5 * kSecond, 2 * kSecond}) {
      for (MqttNode* one : running())
        await(one->address + " is not ready", [one] { return one->is_ready(); });
      shop_.pass(time);
    }
    for (MqttNode* one : running()) {
      note("is at rest", *one);
      if (!one->is_up()) continue;
      for (const problem::Problem& problem : clock_problems(*one)) {
        const bool is_due =
            is_alone() ? was_wrong_ || had_long_gap_
                       : was_wrong_ && (problem.key.subject == odd_.address ||
                                        problem.info().name != kClockWrong || absent_ != nullptr);
        shop_.expect(is_due, "P17", one->address + " lists " + problem::text_of({problem}));
      }
    }
  }

  static std::vector<problem::Problem> clock_problems(const MqttNode& node) {
    std::vector<problem::Problem> all = node.problems();
    std::erase_if(all, [](const problem::Problem& one) {
      return !std::string_view(one.info().name).starts_with("clock_");
    });
    return all;
  }

  void check_odd_node_is_named() {
    if (is_alone() || std::abs(error_of(odd_)) < std::int64_t(kMinute)) return;
    if (absent_ != nullptr) bring_back();
    for (const MqttNode* one : nodes_) {
      await(one->address + " does not name the clock of " + odd_.address, [&] {
        return std::ranges::any_of(clock_problems(*one), [this](const problem::Problem& problem) {
          return problem.info().name == kClockWrong && problem.key.subject == odd_.address;
        });
      });
    }
  }

  static constexpr std::string_view kClockWrong = "clock_wrong";

  const ShopOptions options_;
  Random random_;
  Shop shop_;
  const Lifetimes::Nodes nodes_ = shop_.cluster.in_use();
  const Errors errors_ = draw_errors();
  MqttNode& odd_ = any_node();
  MqttNode* absent_ = nullptr;  // it is down while the others serve
  Lifetimes things_{shop_, random_.fork()};
  bool was_wrong_ = false;     // a clock has been changed
  bool had_long_gap_ = false;  // above kBelieved
  Stats stats_;
};

}  // namespace

Outcome run_clocks(const ShopOptions& options, bool loud) { return ClocksWorld(options).run(loud); }

}  // namespace skald::sim
