// Tests gossip among 3 to 50 nodes. It measures:
// * the time until all nodes learn of a change, a death or a healed partition
// * the number of live nodes that are mistaken for dead
// * the amount of traffic
// `gossip_test --log_level=message` prints the figures quoted in docs/internals/cluster.md.
#include <algorithm>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/gossip/gossip_world.h"

namespace skald::gossip::gossip_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000;
constexpr std::size_t kSizes[] = {3, 5, 10, 50};

bool all_know(World& world, NodeId of, std::string_view key, std::string_view value) {
  return std::ranges::all_of(world.alive(), [&](NodeId node) {
    const Entry* says = world.at(node).registry().find(of, key);
    return says != nullptr && says->value == value;
  });
}

bool all_think_dead(World& world, NodeId node) {
  return std::ranges::all_of(world.alive(), [&](NodeId one) {
    return world.at(one).members().is_dead(node, world.now_us());
  });
}

/// Counts the pairs of live nodes in which one considers the other dead.
std::size_t false_alarms(World& world) {
  std::size_t count = 0;
  for (const NodeId one : world.alive()) {
    for (const NodeId other : world.alive()) {
      count += world.at(one).members().is_dead(other, world.now_us()) ? 1 : 0;
    }
  }
  return count;
}

/// Returns the seconds until the condition holds.
template <class Condition>
double until(World& world, Condition condition) {
  const std::uint64_t begin_us = world.now_us();
  while (!condition()) {
    BOOST_REQUIRE(world.now_us() - begin_us < 60 * kSecond);
    world.step();
  }
  return static_cast<double>(world.now_us() - begin_us) / kSecond;
}

BOOST_DATA_TEST_CASE(a_change_is_known_at_once, kSizes, size) {
  World world(size, size);
  world.run(3 * kSecond);
  world.at(NodeId{1}).set("a", "1");
  BOOST_TEST(until(world, [&] { return all_know(world, NodeId{1}, "a", "1"); }) <= 0.2);
}

BOOST_DATA_TEST_CASE(a_death_is_known_when_nobody_has_heard_the_node_for_five_seconds, kSizes,
                     size) {
  World world(size, size);
  world.set_loss(10);
  world.run(5 * kSecond);
  world.kill(NodeId{2});
  const double seconds = until(world, [&] { return all_think_dead(world, NodeId{2}); });
  BOOST_TEST_MESSAGE(size << " nodes: a death is known after " << seconds << " s");
  BOOST_TEST(seconds >= 4.5);
  BOOST_TEST(seconds <= 7);
  BOOST_TEST(false_alarms(world) == 0U);
}

BOOST_DATA_TEST_CASE(broken_links_kill_nobody, kSizes, size) {
  World world(size, size + 1);
  world.set_loss(10);
  // Each node reaches only the first node. With three nodes, that is one broken link.
  for (std::size_t a = 2; a <= size; ++a) {
    for (std::size_t b = a + 1; b <= size; ++b) world.cut(NodeId{a}, NodeId{b});
  }
  world.run(5 * kSecond);
  for (int i = 0; i < 600; ++i) {
    world.step();
    BOOST_REQUIRE_EQUAL(false_alarms(world), 0U);
  }
  world.at(NodeId{size}).set("a", "1");
  const double seconds = until(world, [&] { return all_know(world, NodeId{size}, "a", "1"); });
  BOOST_TEST_MESSAGE(size << " nodes in a star: a change is known after " << seconds << " s");
  BOOST_TEST(seconds <= 30);
}

BOOST_DATA_TEST_CASE(a_partition_heals_by_itself, kSizes, size) {
  World world(size, size + 2);
  world.run(5 * kSecond);
  for (std::size_t a = 1; a <= size / 2; ++a) {
    for (std::size_t b = size / 2 + 1; b <= size; ++b) world.cut(NodeId{a}, NodeId{b});
  }
  world.run(10 * kSecond);
  BOOST_TEST(world.at(NodeId{1}).members().is_dead(NodeId{size}, world.now_us()));
  BOOST_TEST(world.at(NodeId{size}).members().is_dead(NodeId{1}, world.now_us()));
  world.at(NodeId{1}).set("a", "1");
  world.at(NodeId{size}).set("b", "2");
  world.heal();
  const auto whole = [&] {
    return false_alarms(world) == 0 && all_know(world, NodeId{1}, "a", "1") &&
           all_know(world, NodeId{size}, "b", "2");
  };
  const double seconds = until(world, whole);
  BOOST_TEST_MESSAGE(size << " nodes: whole again after " << seconds << " s");
  BOOST_TEST(seconds <= 3);
}

BOOST_DATA_TEST_CASE(idle_nodes_say_little, kSizes, size) {
  World world(size, size + 3);
  for (const NodeId node : world.alive()) world.at(node).set("stores", std::string(500, 'x'));
  world.run(10 * kSecond);
  const std::uint64_t before = world.bytes();
  world.run(60 * kSecond);
  const double per_node =
      static_cast<double>(world.bytes() - before) / 60 / static_cast<double>(size);
  BOOST_TEST_MESSAGE(size << " nodes: " << per_node << " bytes a second for each");
  BOOST_TEST(per_node <= 150 + 70 * static_cast<double>(size));
}

BOOST_AUTO_TEST_CASE(only_comparisons_that_bring_no_entries_may_be_delayed) {
  Gossip one(NodeId{1}, kSecond, Random(1));
  Gossip other(NodeId{2}, kSecond, Random(2));
  one.tick({NodeId{2}}, 0);
  const std::vector<Outgoing> first = one.take_ready().messages;
  BOOST_TEST(first.size() == 2U);  // whom it hears, and its first question
  BOOST_TEST(std::ranges::none_of(first, &Outgoing::is_routine));

  other.set("name", "other");
  for (const std::uint64_t round : {1, 2}) {
    one.tick({NodeId{2}}, round * kSecond);
    const Outgoing question = one.take_ready().messages.at(0);
    BOOST_TEST(question.is_routine);
    other.receive(NodeId{1}, question.message);
    const Outgoing answer = other.take_ready().messages.at(0);
    BOOST_TEST(answer.is_routine == (round == 2));
    one.receive(NodeId{2}, answer.message);
    one.take_ready();
  }
}

BOOST_AUTO_TEST_CASE(a_new_node_learns_everything_from_one) {
  World world(10, 4);
  for (const NodeId node : world.alive()) world.at(node).set("name", std::to_string(node.value));
  world.run(2 * kSecond);
  const NodeId added = world.add();
  for (std::size_t other = 2; other <= 10; ++other) world.cut(added, NodeId{other});
  BOOST_TEST(until(world, [&] {
               return world.at(added).registry().find(NodeId{10}, "name") != nullptr;
             }) <= 1);
}

}  // namespace
}  // namespace skald::gossip::gossip_test
