// Tests that expired messages leave a queue.
#include <boost/test/unit_test.hpp>
#include <set>

#include "config/base/random.h"
#include "tests/mqtt/state/queue/replica.h"

namespace skald::queue::expiry_test {
namespace {

const std::string kId = "$share/g/a";

struct Declared : Replica {
  Declared() { run(Declare{}); }

  void run(const Operation& operation, bool is_busy = false) {
    command([&](Step& step) { apply(step, kId, operation); }, is_busy);
  }
  Append block(const std::vector<std::uint64_t>& expiries_ms) const {
    Append append{last_number};
    for (const std::uint64_t expiry_ms : expiries_ms) {
      add_numbered(append, 0, codec::QoS::at_least_once, 0);
      append.heads.back().expiry_ms = expiry_ms;
    }
    return append;
  }
  const Queue& state() const { return *machine.find(prefix_of(kId)); }
  std::vector<Offset> waiting() const { return state().backlog().first_waiting(100'000); }
  bool has_block(Offset first) const {
    return records.contains(key_of(prefix_of(kId), Tag::block, first));
  }
};

/// Applies random operations to a queue, and to a twin that is often rebuilt.
class Twins {
 public:
  explicit Twins(std::uint64_t seed) : random_(seed) {}

  void step() {
    const Operation operation = choose();
    const bool is_busy = random_.one_in(4);
    const std::uint64_t pause_ms = random_.below(1500);
    if (random_.one_in(3)) BOOST_REQUIRE(twin_.rebuild());
    for (Declared* each : {&one_, &twin_}) each->run(operation, is_busy);
    BOOST_REQUIRE(one_.writes == twin_.writes);
    if (random_.one_in(3)) BOOST_REQUIRE(twin_.rebuild());
    BOOST_REQUIRE(one_.machine.next_due_ms() == twin_.machine.next_due_ms());
    for (Declared* each : {&one_, &twin_}) each->wait(pause_ms);
    BOOST_REQUIRE(one_.records == twin_.records);
    check();
  }

 private:
  Operation choose() {
    const Consumers& consumers = one_.state().consumers();
    if (random_.one_in(2)) {
      std::vector<std::uint64_t> expiries_ms(random_.between(1, 4));
      for (std::size_t i = 0; i < expiries_ms.size(); ++i) {
        if (!random_.one_in(4)) expiries_ms[i] = one_.now_ms - 2000 + random_.below(20'000);
        present_[one_.state().header().next + i] = expiries_ms[i];
      }
      return one_.block(expiries_ms);
    }
    if (random_.one_in(40)) {
      for (const Offset offset : one_.waiting()) present_.erase(offset);
      return Purge{};
    }
    if (consumers.empty()) return Join{consumer(++joins_), {"clean"}, codec::QoS::at_least_once, 4};
    const auto& [id, held] = *consumers.begin();
    if (random_.one_in(4)) return Leave{id, UINT64_MAX};
    constexpr Outcome kOutcomes[] = {Outcome::done, Outcome::passed, Outcome::rejected};
    Settle settle{id};
    for (const Claim& claim : held.claims) {
      if (random_.one_in(2)) continue;
      const Outcome outcome = kOutcomes[random_.below(3)];
      settle.add(claim.number, outcome);
      if (outcome == Outcome::done) present_.erase(claim.offset);
    }
    return settle;
  }

  /// No message waits for a second beyond its expiry, and none is gone before it.
  void check() {
    std::set<Offset> found;
    for (const Offset offset : one_.waiting()) {
      BOOST_REQUIRE(present_.at(offset) == 0 || present_.at(offset) + 1000 > one_.now_ms);
      found.insert(offset);
    }
    for (const auto& [id, held] : one_.state().consumers()) {
      for (const Claim& claim : held.claims) found.insert(claim.offset);
    }
    std::erase_if(present_, [&](const auto& one) {
      return !found.contains(one.first) && one.second != 0 && one.second <= one_.now_ms;
    });
    BOOST_REQUIRE_EQUAL(present_.size(), found.size());
    BOOST_REQUIRE_EQUAL(one_.usage_of(kId).messages, found.size());
    for (const Offset offset : found)
      BOOST_REQUIRE(one_.has_block(one_.state().backlog().segments().block_of(offset)));
  }

  Random random_;
  Declared one_, twin_;
  std::map<Offset, std::uint64_t> present_;  // the expiry of each message
  std::uint64_t joins_ = 0;
};

BOOST_FIXTURE_TEST_SUITE(expiry, Declared)

BOOST_AUTO_TEST_CASE(a_block_goes_with_its_last_message) {
  run(block({0, now_ms + 1000}));
  run(block({now_ms + 1000, now_ms + 2000}));
  wait(999);
  BOOST_TEST(waiting().size() == 4U);
  wait(1);
  BOOST_TEST((waiting() == std::vector<Offset>{0, 3} && has_block(2)));
  wait(1000);
  BOOST_TEST((has_block(0) && !has_block(2) && !machine.next_due_ms()));
  BOOST_TEST(usage_of(kId).counters.dropped_expired == 3U);
  BOOST_TEST(usage_of(kId).bytes == bytes_of(1));
}

BOOST_AUTO_TEST_CASE(one_command_sweeps_a_bounded_part) {
  const Append full = block(std::vector<std::uint64_t>(kMaxBlockMessages, now_ms + 1000));
  for (int i = 0; i < 300; ++i) run(full);
  now_ms += 1000;
  command([](Step&) {});
  BOOST_TEST(usage_of(kId).messages == 44 * kMaxBlockMessages);
  wait(0);
  BOOST_TEST(records.size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_rebuilt_replica_sweeps_alike, *boost::unit_test::label("slow")) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Twins twins(seed);
    for (int i = 0; i < 1000; ++i) twins.step();
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::queue::expiry_test
