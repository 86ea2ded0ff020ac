// Tests that the write cache drops only writes that make no difference.
#include "kv/store/write_cache.h"

#include <boost/test/unit_test.hpp>
#include <map>
#include <string>

#include "config/base/random.h"

namespace skald::store::write_cache_test {
namespace {

void write_to(std::map<std::string, std::string>& map, const WriteView& write) {
  map.erase(std::string(write.key));
  if (write.value) map.emplace(write.key, *write.value);
}

BOOST_AUTO_TEST_CASE(a_new_key_that_is_deleted_leaves_no_write) {
  WriteCache cache;
  cache.add({"key", "first", true});
  cache.add({"key", "second"});
  BOOST_TEST(*cache.find("key")->value == "second");
  cache.add({"key", std::nullopt});
  BOOST_TEST(cache.bytes() == 0U);
  BOOST_TEST(cache.cancelled_deletes() == 1U);
}

BOOST_AUTO_TEST_CASE(a_batch_is_applied_in_order) {
  std::vector<WriteView> writes;
  for (int i = 0; i < 33; ++i)
    writes.insert(writes.end(), {{"new", "value", true}, {"old", "value"}, {"new", std::nullopt}});
  WriteCache cache;
  cache.add_all(writes);
  BOOST_TEST(cache.sorted().size() == 1U);
  BOOST_TEST(cache.cancelled_deletes() == 33U);
}

BOOST_AUTO_TEST_CASE(each_write_back_gives_the_state_of_all_writes_so_far) {
  Random random(1);
  WriteCache cache;
  std::map<std::string, std::string> expected, stored;
  for (int i = 0; i < 20'000; ++i) {
    const std::string key = std::to_string(random.below(5));
    const std::string value(random.below(40), 'v');
    WriteView write{key, value, !expected.contains(key) && random.one_in(2)};
    if (random.one_in(2)) write = {key, std::nullopt};
    write_to(expected, write);
    cache.add(write);
    if (!random.one_in(20)) continue;
    for (const WriteView& cached : cache.sorted()) write_to(stored, cached);
    cache.clear();
    BOOST_REQUIRE(stored == expected);
  }
}

}  // namespace
}  // namespace skald::store::write_cache_test
