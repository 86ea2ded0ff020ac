// Runs seeded random operations on the queue state machine. Compares it with the model (model.h),
// and with a second replica that is repeatedly rebuilt from its records.
#include "tests/mqtt/state/queue/model.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <list>

#include "config/base/random.h"

namespace skald::queue::model_test {
namespace {

class Script {
 public:
  explicit Script(std::uint64_t seed) : random_(seed), passes_often_(seed % 3 == 0) {
    for (const char* id : {"$oshare/g/a", "$share/g/a", "$share/h/a"})
      models_.emplace_back(leader_, id);
  }

  void step() {
    follower_.now_ms = leader_.now_ms += random_.below(500);
    if (random_.one_in(8)) BOOST_REQUIRE(follower_.rebuild());
    is_busy_ = random_.one_in(is_busy_ ? 2 : 30);
    command([this](Step& leader, Step& follower) {
      Model& model = pick(models_);
      for (std::uint64_t left = random_.below(5); left > 0; --left)
        apply(leader, follower, model, operation_for(model));
      if (random_.one_in(20)) end_epoch(some_epoch());
    });
  }

  /// Simulates a range split. The leader gets boundary_changed(), and the follower is rebuilt from
  /// the records within the new boundary.
  void split() {
    const range::Boundary boundary =
        random_.one_in(2) ? range::Boundary{"", "$share/h"} : range::Boundary{"$share", {}};
    leader_.machine.boundary_changed(boundary);
    std::erase_if(leader_.records, [&](const auto& one) { return !boundary.contains(one.first); });
    models_.remove_if([&](const Model& one) { return !boundary.contains(one.id()); });
    follower_.records = leader_.records;
    BOOST_REQUIRE(follower_.rebuild());
  }

  /// Removes all members and queue declarations, and checks that no state is left.
  void end(Counters& sum) {
    command([this](Step& leader, Step& follower) {
      for (Model& model : models_) {
        apply(leader, follower, model, Undeclare{});
        for (const char* client : kClients)
          apply(leader, follower, model, Resign{{client, false, ++last_}});
      }
      for (const std::uint64_t node : {1U, 2U}) end_epoch({NodeId{node}, EpochNumber{2}});
    });
    leader_.wait(2 * RecentNumbers::kKeepMs);
    BOOST_REQUIRE(leader_.records.empty() && !leader_.machine.next_due_ms() &&
                  leader_.machine.transferring().empty());
    for (const auto& [tenant, usage] : leader_.machine.usages()) {
      BOOST_REQUIRE(usage.queues == 0 && usage.messages == 0 && usage.bytes == 0);
      for (const Counter counter : kCounters) sum.*counter += usage.counters.*counter;
    }
  }

 private:
  static constexpr const char* kClients[] = {"one", "two"};

  void command(absl::FunctionRef<void(Step&, Step&)> operations) {
    const auto with_leader = [&](Step& leader) {
      follower_.command([&](Step& follower) { operations(leader, follower); }, is_busy_);
    };
    leader_.command(with_leader, is_busy_);
    for (Model& model : models_) model.end_command(is_busy_);
    const auto is_same = [](const range::Write& a, const range::Write& b) {
      return a.kind == b.kind && a.key == b.key && a.value == b.value;
    };
    BOOST_REQUIRE(std::ranges::equal(leader_.writes, follower_.writes, is_same));
    BOOST_REQUIRE(leader_.machine.next_due_ms() == follower_.machine.next_due_ms());
    BOOST_REQUIRE(leader_.machine.transferring() == follower_.machine.transferring());
  }
  void apply(Step& leader, Step& follower, Model& model, const Operation& operation) {
    const Answer answer = leader_.apply(leader, model.id(), operation);
    BOOST_REQUIRE(encoded(answer, kLevelNow) ==
                  encoded(follower_.apply(follower, model.id(), operation), kLevelNow));
    model.apply(operation, answer);
  }
  void end_epoch(LivenessEpoch epoch) {
    leader_.machine.end_epoch(epoch);
    follower_.machine.end_epoch(epoch);
    for (Model& model : models_) model.end_epoch(epoch);
  }

  template <class T = std::uint32_t>
  T below(std::uint64_t bound) {
    return static_cast<T>(random_.below(bound));
  }
  template <class All>
  auto pick(All& all) -> decltype(*all.begin()) {
    return *std::next(all.begin(), below<long>(all.size()));
  }
  LivenessEpoch some_epoch() { return {NodeId{1 + below(2)}, EpochNumber{1 + below(2)}}; }
  codec::QoS some_qos() {
    return random_.one_in(2) ? codec::QoS::at_least_once : below<codec::QoS>(3);
  }
  Member some_member() { return {kClients[below(2)], false, ++last_ - below(50)}; }
  /// Returns a small or a large byte limit at random. The large one lets segments grow to many
  /// blocks.
  std::uint64_t some_limit() { return bytes_of(random_.one_in(2) ? 20 : 5000); }

  Operation operation_for(const Model& model) {
    const std::uint32_t kind = below(100);
    if (kind < 25) return some_append(model);
    if (kind < 29) return Resign{some_member()};
    if (kind < 30) return Purge{};
    if (kind < 31) return MoveBack{};
    if (kind < 33) return Undeclare{};
    if (kind < 36) return Declare{some_settings()};
    if (kind < 38) return Remove{model.next() - below(12), below<Remove::To>(3)};
    if (kind < 47 || model.takers().empty()) {
      return Join{{some_epoch(), ++last_},
                  random_.one_in(3) ? some_member() : Member{"clean"},
                  some_qos(),
                  below(8)};
    }
    const auto& [id, taker] = pick(model.takers());
    if (kind < 58)
      return Leave{id, taker.last - below(3), random_.one_in(4), below<Leave::Blame>(3)};
    Settle settle{.consumer = id, .credit = id.epoch.node && random_.one_in(5) ? below(8) : 0};
    const Outcome usual = passes_often_ && id.number % 4 != 0 ? Outcome::passed : Outcome::done;
    for (const auto& [number, offset] : taker.claims) {
      if (!random_.one_in(4)) settle.add(number, random_.one_in(3) ? below<Outcome>(7) : usual);
    }
    // Also settle random claim numbers, most of which are not open.
    settle.runs.push_back({below(taker.last + 2), below(3)});
    return settle;
  }

  Settings some_settings() {
    Settings settings{random_.one_in(2),  some_limit(), 4 * below(2),
                      below<WhenFull>(3), below(4),     random_.one_in(2) ? "dead" : ""};
    settings.retry_delay_s = below(3);
    settings.prefetch = below(2) * below(4);
    return settings;
  }

  Append some_append(const Model& model) {
    Append append{.route = model.birth() - (random_.one_in(20) ? 1 : 0),
                  .group_bytes = some_limit(),
                  .timeout_ms = 2000};
    for (std::uint32_t i = 0, count = below(10); i < count; ++i) {
      const codec::QoS qos = some_qos();
      add_numbered(append, ++last_, qos, below<std::uint8_t>(5));
      if (random_.one_in(4)) append.once.push_back({i, {{}, below(2)}, below(100)});
    }
    return append;
  }

  Random random_;
  const bool passes_often_;
  Replica leader_, follower_;
  std::list<Model> models_;
  std::uint64_t last_ = 100;  // last number given to a consumer, incarnation or payload
  bool is_busy_ = false;
};

BOOST_AUTO_TEST_CASE(random_scripts_against_the_model_and_a_rebuilt_replica,
                     *boost::unit_test::label("slow")) {
  Counters sum;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    BOOST_TEST_CONTEXT("seed " << seed) {
      Script script(seed);
      for (int i = 0; i < 400; ++i) script.step();
      script.split();
      for (int i = 0; i < 100; ++i) script.step();
      script.end(sum);
    }
  }
  // The scripts must have exercised every counter.
  for (const Counter counter : kCounters) BOOST_CHECK_GE(sum.*counter, 50U);
}

}  // namespace
}  // namespace skald::queue::model_test
