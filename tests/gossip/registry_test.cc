// Tests that the gossip registries of two nodes converge by comparing digests, whichever updates
// were lost before.
#include "gossip/registry.h"

#include <boost/test/unit_test.hpp>

namespace skald::gossip::registry_test {
namespace {

constexpr NodeId kOne{1};
constexpr NodeId kTwo{2};
constexpr std::size_t kPlenty = 1 << 20;
using Taken = Registry::Taken;

void give(const Registry& from, Registry& to, std::size_t bytes_max = kPlenty) {
  for (const Delta& delta : from.missing_from(to.digest(), bytes_max)) to.take(delta);
}

struct Fixture {
  Registry one{kOne, 1000};
  Registry two{kTwo, 5000};
};

BOOST_FIXTURE_TEST_CASE(a_change_goes_over_as_it_is, Fixture) {
  BOOST_CHECK(two.take(one.set("a", "1")) == Taken::gap);  // `two` does not know `one` yet
  give(one, two);
  BOOST_TEST(two.find(kOne, "a")->value == "1");
  BOOST_CHECK(two.take(one.set("a", "2")) == Taken::news);
  BOOST_TEST(two.find(kOne, "a")->value == "2");
  BOOST_TEST(one.set("a", "2").entries.empty());  // setting the same value yields no update
  // `two` has no entries of its own.
  BOOST_TEST(two.missing_from(one.digest(), kPlenty).size() == 0U);
}

BOOST_FIXTURE_TEST_CASE(a_lost_change_is_noticed, Fixture) {
  give(one, two);
  two.take(one.set("a", "1"));
  give(one, two);
  const Delta lost = one.set("b", "1");
  BOOST_CHECK(two.take(one.set("c", "1")) == Taken::gap);
  BOOST_TEST(two.find(kOne, "c") == nullptr);
  give(one, two);
  BOOST_TEST(two.find(kOne, "b")->value == "1");
  BOOST_TEST(two.find(kOne, "c")->value == "1");
  BOOST_CHECK(two.take(lost) == Taken::nothing);  // the lost update arrives late
}

BOOST_FIXTURE_TEST_CASE(much_goes_in_pieces, Fixture) {
  for (int i = 0; i < 50; ++i) one.set("key" + std::to_string(i), std::string(100, 'x'));
  int rounds = 0;
  for (; two.digest()[kOne] != one.digest()[kOne]; ++rounds) give(one, two, 1000);
  BOOST_TEST(rounds > 4);
  BOOST_TEST(rounds < 10);
  for (int i = 0; i < 50; ++i) BOOST_TEST(two.find(kOne, "key" + std::to_string(i)) != nullptr);
}

BOOST_FIXTURE_TEST_CASE(a_clock_that_was_set_back_silences_nobody, Fixture) {
  one.set("a", "old");
  give(one, two);
  Registry again(kOne, 10);
  again.set("a", "new");
  give(again, two);
  BOOST_TEST(two.find(kOne, "a")->value == "old");
  BOOST_TEST(again.heard_digest(two.digest()));
  give(again, two);
  BOOST_TEST(two.find(kOne, "a")->value == "new");
}

BOOST_FIXTURE_TEST_CASE(a_forgotten_node_is_not_learnt_again_from_others, Fixture) {
  Registry three(NodeId{3}, 1);
  one.set("a", "1");
  give(one, two);
  give(one, three);
  two.forget(kOne);
  BOOST_TEST(two.find(kOne, "a") == nullptr);
  give(three, two);
  BOOST_TEST(two.find(kOne, "a") == nullptr);
  one.set("b", "1");  // the forgotten node is still alive
  give(one, two);     // shows a gap
  give(one, two);
  BOOST_TEST(two.find(kOne, "a") != nullptr);
  BOOST_TEST(two.find(kOne, "b")->value == "1");
}

}  // namespace
}  // namespace skald::gossip::registry_test
