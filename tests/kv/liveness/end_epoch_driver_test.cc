// Tests that EndEpoch is applied to ranges covering the whole key space, even if ranges split
// meanwhile.
#include "kv/liveness/end_epoch_driver.h"

#include <boost/test/unit_test.hpp>
#include <set>

#include "config/base/random.h"

namespace skald::liveness::end_epoch_driver_test {
namespace {

BOOST_AUTO_TEST_CASE(an_end_is_carried_to_every_key_also_over_a_split) {
  range::Descriptor whole;
  whole.id = RangeId{1};
  whole.epoch = {1, 1};
  route::RouteTable table;
  table.learn(whole);
  const EndEpochDriver::Tables tables{{0, &table}};
  const LivenessEpoch epoch{NodeId{1}, EpochNumber{2}};
  EndEpochDriver driver(100);
  driver.open(epoch);
  BOOST_CHECK_EQUAL(driver.tick(1000, tables).size(), 1U);
  BOOST_CHECK_EQUAL(driver.tick(1050, tables).size(), 0U);
  BOOST_CHECK_EQUAL(driver.tick(1100, tables).size(), 1U);
  // The range was split before it applied EndEpoch, so its answer covers only the left half.
  range::Descriptor left = whole;
  left.epoch.boundary_ver = 2;
  left.boundary.end = "m";
  range::Descriptor right = left;
  right.id = RangeId{2};
  right.boundary = {"m", std::nullopt};
  driver.on_done(epoch, 0, left.boundary);
  BOOST_CHECK(driver.complete(tables).empty());
  table.learn(left);
  table.learn(right);
  const auto sends = driver.tick(2000, tables);
  BOOST_REQUIRE_EQUAL(sends.size(), 1U);
  BOOST_CHECK(sends[0].range == RangeId{2});
  driver.on_done(epoch, 0, right.boundary);
  BOOST_CHECK(driver.complete(tables) == std::vector<LivenessEpoch>{epoch});
  driver.close(epoch);
  BOOST_CHECK(driver.complete(tables).empty());
}

BOOST_AUTO_TEST_CASE(covers_against_a_model) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    KeyCover cover;
    std::set<char> model;
    for (int i = 0; i < 12; ++i) {
      const auto start = static_cast<char>(random.between('a', 'x'));
      const bool open = random.one_in(8);
      const auto end = static_cast<char>(open ? 'z' : random.between(start + 1U, 'y'));
      range::Boundary boundary{std::string(1, start), std::string(1, end)};
      if (open) boundary.end.reset();
      cover.add(boundary);
      for (char c = start; c < end; ++c) model.insert(c);
      const auto from = static_cast<char>(random.between('a', 'x'));
      const auto to = static_cast<char>(random.between(from + 1U, 'y'));
      bool all = true;
      for (char c = from; c < to; ++c) all = all && model.contains(c);
      BOOST_REQUIRE_EQUAL(cover.has({std::string(1, from), std::string(1, to)}), all);
    }
    cover.add({"", "a"});
    bool all = true;
    for (char c = 'a'; c < 'z'; ++c) all = all && model.contains(c);
    if (!all) BOOST_REQUIRE(!cover.whole());
    cover.add({"a", std::nullopt});
    BOOST_REQUIRE(cover.whole());
  }
}

}  // namespace
}  // namespace skald::liveness::end_epoch_driver_test
