// Simulates rolling upgrades. The replicas of one range run two releases, whose data format levels
// differ by one.
#include <boost/test/unit_test.hpp>

#include "tests/kv/range/cluster.h"

namespace skald::range::level_test {
namespace {

constexpr RangeId kRange{1};
constexpr std::uint32_t kOlder = kOldestLevel;
constexpr std::uint32_t kNewer = kOlder + 1;

RangeOptions with_a_short_log() {
  RangeOptions options;
  options.level = kOlder;
  options.keep_entries = options.hold_entries = 2;
  return options;
}

/// A cluster of three voters that start on the older release. Logs are kept short, so a store that
/// was down needs a snapshot to catch up.
struct Releases {
  Releases() { cluster.genesis(3, kOlder); }

  void restart(std::uint64_t store, std::uint32_t level) {
    if (cluster.node(store).up()) cluster.node(store).crash();
    cluster.node(store).install(level);
    cluster.node(store).start();
  }
  /// Writes a new key, using a command of the data format `level`.
  Outcome write(std::uint32_t level) {
    const std::string key = "k" + std::to_string(acked);
    const Outcome outcome = cluster.write(kRange, key, acked + 1, {}, 0, level).outcome;
    acked += outcome == Outcome::kDone ? 1 : 0;
    return outcome;
  }
  void write_and_cut_logs(std::uint32_t level) {
    for (int i = 0; i < 10; ++i) BOOST_REQUIRE(write(level) == Outcome::kDone);
    for (const std::uint64_t store : {1U, 2U, 3U}) {
      if (cluster.node(store).up()) cluster.node(store).flush();
    }
    cluster.run(2);
  }
  Outcome raise() { return cluster.manage(kRange, SetLevel{kNewer}).outcome; }
  /// Upgrades stores 1 and 2 and raises the format level while store 3 is down. Store 3 stays down.
  void raise_without_the_third() {
    BOOST_REQUIRE(write(kOlder) == Outcome::kDone);
    cluster.node(3).crash();
    for (const std::uint64_t store : {1U, 2U}) restart(store, kNewer);
    BOOST_REQUIRE(raise() == Outcome::kDone);
  }
  const Range& replica(std::uint64_t store) { return *cluster.node(store).host().find(kRange); }
  void expect_all_writes_everywhere() {
    cluster.run(200);
    for (const std::uint64_t store : {1U, 2U, 3U}) {
      BOOST_TEST(!replica(store).halted());
      BOOST_TEST(cluster.node(store).kv(kRange).values().size() == acked);
      BOOST_TEST(cluster.node(store).kv(kRange).hash() == cluster.node(1).kv(kRange).hash());
    }
  }

  Cluster cluster{3, with_a_short_log()};
  std::uint64_t acked = 0;
};

BOOST_AUTO_TEST_SUITE(levels)

BOOST_AUTO_TEST_CASE(stores_change_between_two_releases_in_any_order) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    BOOST_TEST_INFO_SCOPE("seed " << seed);
    Random random(seed);
    Releases world;
    for (int restarts = 0; restarts < 8; ++restarts) {
      const std::uint64_t store = 1 + random.below(3);
      world.cluster.node(store).crash();
      if (random.below(2) == 0) world.write_and_cut_logs(kOlder);
      world.restart(store, random.below(2) == 0 ? kOlder : kNewer);
      BOOST_REQUIRE(world.cluster.node(store).started.ok());
      BOOST_CHECK(world.write(kNewer) == Outcome::kLevel);
      BOOST_CHECK(world.write(kOlder) == Outcome::kDone);
      world.expect_all_writes_everywhere();
    }
    for (const std::uint64_t store : {1U, 2U, 3U}) world.restart(store, kNewer);
    BOOST_CHECK(world.raise() == Outcome::kDone);
    world.write_and_cut_logs(kNewer);
    world.expect_all_writes_everywhere();
  }
}

BOOST_FIXTURE_TEST_CASE(an_older_leader_does_not_raise_the_level, Releases) {
  BOOST_CHECK(raise() == Outcome::kInvalid);
}

BOOST_FIXTURE_TEST_CASE(an_older_replica_halts_at_the_raise_until_it_is_upgraded, Releases) {
  raise_without_the_third();
  restart(3, kOlder);
  cluster.run(100);
  BOOST_REQUIRE(replica(3).halted());
  BOOST_TEST(replica(3).descriptor().level == kOlder);
  BOOST_CHECK(write(kNewer) == Outcome::kDone);
  restart(3, kNewer);
  expect_all_writes_everywhere();
}

BOOST_FIXTURE_TEST_CASE(an_older_replica_refuses_a_newer_snapshot, Releases) {
  raise_without_the_third();
  write_and_cut_logs(kNewer);
  restart(3, kOlder);
  cluster.run(100);
  // Store 3 has received no log entry in the newer format. Such an entry would halt its replica.
  BOOST_TEST(!replica(3).halted());
  BOOST_TEST(replica(3).descriptor().level == kOlder);
  restart(3, kNewer);
  expect_all_writes_everywhere();
}

BOOST_FIXTURE_TEST_CASE(an_older_release_does_not_start_on_newer_data, Releases) {
  raise_without_the_third();
  write_and_cut_logs(kNewer);
  restart(1, kOlder);
  BOOST_REQUIRE(!cluster.node(1).started.ok());
  BOOST_TEST(cluster.node(1).started.error().message.contains("later release"));
  for (const std::uint64_t store : {1U, 3U}) restart(store, kNewer);
  expect_all_writes_everywhere();
}

BOOST_FIXTURE_TEST_CASE(an_older_release_does_not_start_on_a_newer_log, Releases) {
  raise_without_the_third();
  restart(3, kOlder);
  cluster.run(100);
  BOOST_REQUIRE(replica(3).descriptor().level == kOlder);
  restart(3, kOlder);
  BOOST_REQUIRE(!cluster.node(3).started.ok());
  BOOST_TEST(cluster.node(3).started.error().message.contains("later release"));
}

BOOST_FIXTURE_TEST_CASE(a_reply_tells_a_sender_of_the_raised_level, Releases) {
  raise_without_the_third();
  const Reply reply = cluster.write(kRange, "a", 1, {{NodeId{1}, EpochNumber{1}}, 1}, 1, kOlder);
  BOOST_REQUIRE(reply.descriptors.size() == 1);
  BOOST_TEST(reply.descriptors.front().level == kNewer);
}

BOOST_FIXTURE_TEST_CASE(commands_below_the_oldest_level_are_applied, Releases) {
  for (std::uint32_t level = 1; level < kOldestLevel; ++level)
    BOOST_CHECK(write(level) == Outcome::kDone);
  expect_all_writes_everywhere();
}

BOOST_AUTO_TEST_CASE(a_replica_below_the_oldest_level_halts_and_such_a_snapshot_is_refused) {
  Cluster cluster(1);
  cluster.genesis(1, kOldestLevel - 1);
  StoreHost& host = cluster.node(1).host();
  const Range& replica = *host.find(kRange);
  BOOST_CHECK(host.judge_snapshot(replica.descriptor(), replica.id()) ==
              SnapshotAck::Status::kRefuse);
  host.request(kRange,
               DataRequest{.id = 1, .boundary_ver = 1, .channel = {}, .bytes = {}, .level = 1});
  cluster.run(10);
  BOOST_REQUIRE(replica.halted());
  BOOST_TEST(replica.halted()->message.ends_with(kOldLevelAdvice));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::range::level_test
