// Tests reuse(), and FlatMap against std::map.
#include "config/base/reuse.h"

#include <boost/test/unit_test.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/base/flat_map.h"
#include "config/base/random.h"

namespace skald::reuse_test {
namespace {

BOOST_AUTO_TEST_CASE(reused_values_are_empty_and_keep_only_little_memory) {
  std::vector<int> small(10), large(kReusedBytes);
  std::string text(kReusedBytes + 1, 'x');
  std::optional<int> present = 1;
  bool flag = true;
  reuse(small, large, text, present, flag);
  BOOST_TEST((small.empty() && large.empty() && text.empty() && !present && !flag));
  BOOST_TEST(small.capacity() == 10U);
  BOOST_TEST(large.capacity() == 0U);
  BOOST_TEST(text.capacity() == std::string().capacity());
}

BOOST_AUTO_TEST_CASE(a_flat_map_behaves_like_a_map) {
  Random random(1);
  FlatMap<std::uint64_t, int> flat;
  std::map<std::uint64_t, int> map;
  for (int i = 0; i < 2000; ++i) {
    const std::uint64_t key = random.below(20);
    BOOST_REQUIRE(flat.contains(key) == map.contains(key));
    if (random.one_in(2)) {
      flat[key] += i;
      map[key] += i;
    } else {
      flat.erase(key);
      map.erase(key);
    }
    using Pairs = std::vector<std::pair<std::uint64_t, int>>;
    BOOST_REQUIRE(Pairs(flat.begin(), flat.end()) == Pairs(map.begin(), map.end()));
  }
}

}  // namespace
}  // namespace skald::reuse_test
