// Tests reuse().
#include "config/base/reuse.h"

#include <boost/test/unit_test.hpp>
#include <flat_map>
#include <optional>
#include <string>
#include <vector>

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

BOOST_AUTO_TEST_CASE(so_are_flat_maps) {
  std::flat_map<std::size_t, int> small{{1, 1}}, large;
  for (std::size_t key = 0; key < kReusedBytes; ++key) large[key] = 1;
  reuse(small, large);
  BOOST_TEST((small.empty() && large.empty()));
  BOOST_TEST(small.values().capacity() > 0U);
  BOOST_TEST(large.keys().capacity() + large.values().capacity() == 0U);
}

}  // namespace
}  // namespace skald::reuse_test
