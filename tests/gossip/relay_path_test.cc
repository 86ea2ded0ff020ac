#include "gossip/relay_path.h"

#include <boost/test/unit_test.hpp>
#include <set>

#include "kv/timing.h"

namespace skald::gossip::relay_path_test {
namespace {

constexpr std::uint64_t kTickUs = 50'000;
const std::vector<NodeId> kNeighbours = {NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}, NodeId{6}};

/// Simulates the path to one peer. The direct connection answers while `direct` is set, and the
/// nodes in `ways` can relay to the peer.
struct World {
  void run(std::uint64_t us) {
    for (const std::uint64_t end = now_us + us; now_us < end; now_us += kTickUs) {
      if (direct) answered_us = now_us;
      const RelayPath::Step step = relay_path.tick(
          connected ? std::optional(now_us - answered_us) : std::nullopt, kNeighbours, now_us);
      if (step.is_broken) {
        connected = false;
        broken_after_us = now_us - answered_us;
      }
      BOOST_TEST(step.probes.size() <= RelayPath::kAskedMax);
      asked += step.probes.size();
      losses += step.has_lost_frames ? 1 : 0;
      if (step.gap != 0) gaps.insert(step.gap);
      for (const NodeId via : step.probes) {
        if (ways.contains(via)) relay_path.answered(via, now_us);
      }
    }
  }

  RelayPath relay_path;
  std::uint64_t now_us = 1'000'000;
  std::uint64_t answered_us = 1'000'000;
  std::uint64_t broken_after_us = 0;
  bool direct = true;
  bool connected = true;
  std::set<NodeId> ways;
  std::size_t asked = 0;
  int losses = 0;
  std::set<std::uint64_t> gaps;  // ids of the frame losses reported to the peer
};

/// A fixture in which the direct link has broken, and node 2 is the relay.
struct OnRelayPath : World {
  OnRelayPath() {
    ways = {NodeId{2}};
    direct = false;
    run(2'000'000);
    BOOST_REQUIRE(relay_path.via() == NodeId{2});
    BOOST_REQUIRE(losses == 0 && gaps.empty());
  }
};

BOOST_AUTO_TEST_SUITE(relay_path)

BOOST_AUTO_TEST_CASE(nobody_is_asked_while_the_node_answers) {
  World world;
  world.ways = {NodeId{3}};
  world.run(10'000'000);
  BOOST_TEST(world.asked == 0U);
  BOOST_TEST(!world.relay_path.via());
}

BOOST_AUTO_TEST_CASE(a_broken_link_is_gone_round_within_half_a_second) {
  World world;
  world.run(1'000'000);
  world.direct = false;
  world.ways = {NodeId{6}};  // only the last candidate can relay
  world.run(500'000);
  BOOST_TEST(!world.connected);
  BOOST_TEST(world.broken_after_us >= timing::kRelayBrokenUs);
  BOOST_TEST((world.relay_path.via() == NodeId{6}));
  world.run(60'000'000);
  BOOST_TEST((world.relay_path.via() == NodeId{6}));
}

BOOST_AUTO_TEST_CASE(the_second_end_follows_when_data_comes_by_a_relay) {
  RelayPath relay_path;
  BOOST_TEST(
      // This data may have been sent before the direct connection was made, so it must not trigger
      // a switch to the relay.
      !relay_path.relayed(NodeId{3}, timing::kRelayDoubtUs - 1, 0));
  BOOST_TEST(!relay_path.via());
  BOOST_TEST(relay_path.relayed(NodeId{3}, timing::kRelayDoubtUs, 0));
  BOOST_TEST((relay_path.via() == NodeId{3}));
}

BOOST_AUTO_TEST_CASE(relayed_data_begins_a_way_but_only_answers_keep_it) {
  RelayPath relay_path;
  BOOST_TEST(relay_path.relayed(NodeId{3}, std::nullopt, 0));
  BOOST_TEST(!relay_path.relayed(NodeId{3}, std::nullopt, timing::kRelayFreshUs));
  relay_path.tick(std::nullopt, {}, timing::kRelayFreshUs + 1);
  BOOST_TEST(!relay_path.via());
}

BOOST_AUTO_TEST_CASE(another_way_is_taken_when_one_ends) {
  World world;
  world.direct = false;
  world.ways = {NodeId{3}};
  world.run(1'000'000);
  BOOST_TEST((world.relay_path.via() == NodeId{3}));
  world.ways = {NodeId{5}};
  world.run(1'200'000);
  BOOST_TEST((world.relay_path.via() == NodeId{5}));
}

BOOST_AUTO_TEST_CASE(a_dead_node_keeps_its_connection_and_costs_little) {
  World world;
  world.direct = false;
  world.run(10'000'000);
  BOOST_TEST(world.connected);  // the peer may only be frozen
  BOOST_TEST(!world.relay_path.via());
  world.asked = 0;
  world.run(10'000'000);
  BOOST_TEST(world.asked <= 30U);
}

BOOST_AUTO_TEST_CASE(a_slow_link_is_soon_left_alone) {
  World world;
  world.ways = {NodeId{2}};
  int broken = 0;
  // Each answer takes 500 ms. Whenever the link is declared broken, the test reconnects it.
  for (int i = 0; i < 200; ++i) {
    world.direct = false;
    world.run(500'000);
    world.direct = true;
    world.run(50'000);
    broken += world.connected ? 0 : 1;
    world.connected = true;
  }
  BOOST_TEST(broken > 0);
  BOOST_TEST(broken <= 6);
}

BOOST_AUTO_TEST_CASE(a_pause_of_one_answer_breaks_nothing) {
  World world;
  world.ways = {NodeId{2}, NodeId{3}};
  for (int i = 0; i < 20; ++i) {
    world.direct = false;
    world.run(250'000);
    world.direct = true;
    world.run(100'000);
  }
  BOOST_TEST(world.connected);
}

BOOST_FIXTURE_TEST_CASE(a_loss_on_the_way_is_told_here_and_to_the_other_end, OnRelayPath) {
  relay_path.lost_by(NodeId{3}, now_us);  // node 3 has carried only probes
  run(1'000'000);
  BOOST_TEST((losses == 0 && gaps.empty()));
  relay_path.lost_by(NodeId{2}, now_us);
  run(2'000'000);
  BOOST_TEST((losses == 1 && gaps.size() == 1));
}

BOOST_FIXTURE_TEST_CASE(the_other_end_hears_of_another_way, OnRelayPath) {
  ways = {NodeId{3}};
  run(2'000'000);
  BOOST_TEST((relay_path.via() == NodeId{3}));
  BOOST_TEST((losses == 0 && gaps.size() == 1));
}

BOOST_FIXTURE_TEST_CASE(a_gap_of_the_other_end_counts_once_and_is_not_told_back, OnRelayPath) {
  for (int i = 0; i < 20; ++i) {
    relay_path.heard_of_gap(7);
    run(100'000);
  }
  BOOST_TEST((losses == 1 && gaps.empty()));
}

BOOST_FIXTURE_TEST_CASE(losses_are_told_twice_a_second_and_the_last_one_too, OnRelayPath) {
  for (int i = 0; i < 40; ++i) {
    relay_path.lost_by(NodeId{2}, now_us);
    run(kTickUs);
  }
  BOOST_TEST(losses == 4);
  run(2'000'000);
  BOOST_TEST(losses == 5);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::gossip::relay_path_test
