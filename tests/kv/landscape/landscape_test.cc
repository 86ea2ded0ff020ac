// Tests that the stores' announcements yield the same Landscape (the map of ranges and leaders), in
// whatever order they arrive.
#include "kv/landscape/landscape.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>

namespace skald::landscape::landscape_test {
namespace {

using range::Descriptor;
using range::StoreId;

Descriptor descriptor(std::uint64_t id, std::uint64_t conf_ver, range::Boundary boundary = {},
                      std::uint64_t boundary_ver = 1) {
  Descriptor d;
  d.id = RangeId{id};
  d.epoch = {conf_ver, boundary_ver};
  d.boundary = std::move(boundary);
  d.replicas = {{StoreId{1}, ReplicaId{1}, {}}, {StoreId{2}, ReplicaId{2}, {}}};
  return d;
}

StoreAnnouncement announcement(std::uint64_t store, std::uint64_t version, const Descriptor& d,
                               bool leads, std::uint64_t term = 0) {
  StoreAnnouncement a;
  a.store = StoreId{store};
  a.version = version;
  a.replicas.push_back({d, leads, term});
  return a;
}

BOOST_AUTO_TEST_CASE(any_order_one_landscape) {
  const Descriptor left = descriptor(1, 3, {"", "m"}, 2);
  const Descriptor right = descriptor(2, 3, {"m", std::nullopt}, 2);
  std::vector<StoreAnnouncement> all = {
      announcement(1, 1, descriptor(1, 1), true), announcement(2, 1, descriptor(1, 2), false),
      announcement(1, 2, left, false), announcement(2, 2, right, true),
      announcement(3, 1, left, true)};
  std::vector<std::size_t> order = {0, 1, 2, 3, 4};
  do {
    Landscape landscape;
    for (const std::size_t i : order) landscape.announce(all[i]);
    // Repeating the announcements changes nothing.
    for (const std::size_t i : order) BOOST_REQUIRE(!landscape.announce(all[i]));
    BOOST_REQUIRE(landscape.find("a")->id == RangeId{1});
    BOOST_REQUIRE(landscape.find("x")->id == RangeId{2});
    BOOST_REQUIRE(landscape.view(RangeId{1})->leader == StoreId{3});
    BOOST_REQUIRE(landscape.view(RangeId{2})->leader == StoreId{2});
    BOOST_REQUIRE_EQUAL(landscape.routes().ranges().size(), 2U);
    BOOST_REQUIRE(landscape.routes().gaps().empty());
  } while (std::next_permutation(order.begin(), order.end()));
}

/// A new node may receive the announcement of the oldest leader last.
BOOST_AUTO_TEST_CASE(the_leader_of_the_newest_term_counts_in_any_order) {
  const std::vector<StoreAnnouncement> all = {announcement(1, 9, descriptor(1, 1), true, 4),
                                              announcement(2, 3, descriptor(1, 1), true, 5),
                                              announcement(3, 1, descriptor(1, 1), false, 5)};
  std::vector<std::size_t> order = {0, 1, 2};
  do {
    Landscape landscape;
    for (const std::size_t i : order) landscape.announce(all[i]);
    BOOST_REQUIRE(landscape.view(RangeId{1})->leader == StoreId{2});
    landscape.announce(announcement(2, 4, descriptor(1, 1), false, 6));
    BOOST_REQUIRE(!landscape.view(RangeId{1})->leader);
  } while (std::next_permutation(order.begin(), order.end()));
}

BOOST_AUTO_TEST_CASE(a_store_that_is_forgotten_leads_nothing) {
  Landscape landscape;
  landscape.announce(announcement(1, 1, descriptor(1, 1), true));
  landscape.announce(announcement(2, 1, descriptor(1, 1), false));
  landscape.forget(StoreId{1});
  BOOST_CHECK(!landscape.view(RangeId{1})->leader);
}

}  // namespace
}  // namespace skald::landscape::landscape_test
