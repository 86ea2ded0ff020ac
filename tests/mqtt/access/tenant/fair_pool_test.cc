#include "mqtt/access/tenant/fair_pool.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"

namespace skald::tenant::fair_pool_test {

using Pool = FairPool<std::string, std::string>;

/// A key such as "ab1" belongs to the tenant a and its user b. Returns the keys that give way.
std::string put(Pool& pool, const std::string& key, std::size_t size = 1) {
  std::string gone;
  for (const std::string& one : pool.put(key, {key.substr(0, 1), key.substr(1, 1)}, key, size))
    gone += one;
  return gone;
}

BOOST_AUTO_TEST_CASE(the_largest_user_of_the_largest_tenant_gives_way) {
  for (const GivesWay order : {GivesWay::oldest, GivesWay::newest}) {
    Pool pool(order, 9);
    for (const char* key : {"ba1", "ba2", "ba3", "ba4", "aa1", "aa2", "ab1", "ab2", "ab3"})
      BOOST_TEST(put(pool, key) == "");
    BOOST_TEST(put(pool, "ac1") == (order == GivesWay::oldest ? "ab1" : "ab3"));
    BOOST_TEST(put(pool, "ca1", 10) == "ca1");
    BOOST_TEST(pool.held() == 9U);
  }
}

BOOST_AUTO_TEST_CASE(among_modest_ones_age_decides_and_otherwise_size) {
  Pool pool(GivesWay::oldest, 30, 10);
  for (const char* key : {"aa1", "ab1", "ac1", "aa1"}) put(pool, key, 5);
  put(pool, "ad1", 10);
  BOOST_TEST(put(pool, "ae1", 6) == "ab1");
  BOOST_TEST(put(pool, "ac2", 11) == "ac2");
}

BOOST_AUTO_TEST_CASE(an_entry_moves_to_its_new_owner_and_an_owner_can_leave) {
  Pool pool(GivesWay::oldest, 30);
  put(pool, "aa1", 3);
  put(pool, "ab1", 4);
  pool.put("aa1", {"b", "a"}, "moved", 5);
  pool.erase_owners([](std::string_view name) { return name == "a"; });
  BOOST_TEST((pool.held() == 5 && *pool.find("aa1") == "moved" && !pool.find("ab1")));
}

BOOST_AUTO_TEST_CASE(a_renewed_entry_is_the_youngest_and_has_its_new_size) {
  Pool pool(GivesWay::oldest, 10, 10);
  const auto grow = [](std::string& item) { return (item += "+").size(); };
  for (const char* key : {"aa1", "ab1", "ac1"}) put(pool, key, 3);
  BOOST_TEST((pool.renew("aa1", grow) && pool.held() == 10));
  BOOST_TEST((pool.renew("aa1", grow) && pool.held() == 8 && *pool.find("aa1") == "aa1++"));
  BOOST_TEST(!pool.renew("ab1", grow));
}

BOOST_AUTO_TEST_CASE(owners_take_turns_at_each_level) {
  Pool pool(GivesWay::newest, 30);
  for (const char* key : {"aa1", "aa2", "aa3", "ab1", "ba1", "ba2", "ca1"}) put(pool, key);
  std::string order;
  while (const auto next = pool.take_next([](const std::string& one) { return one[0] != 'c'; }))
    order += *next + " ";
  BOOST_TEST(order == "aa1 ba1 ab1 ba2 aa2 aa3 ");
}

BOOST_AUTO_TEST_CASE(random_changes_keep_the_books_and_spare_a_modest_owner) {
  Random random(1);
  Pool pool(GivesWay::oldest, 500, 8);
  std::map<std::string, std::size_t> sizes{{"zz", 100}};
  put(pool, "zz", 100);
  for (int i = 0; i < 20'000; ++i) {
    std::string key;
    for (const int most : {2, 5, 9}) key += std::to_string(random.between(0, most));
    if (i % 4 == 0) {
      BOOST_REQUIRE(pool.take(key).has_value() == (sizes.erase(key) == 1));
      continue;
    }
    const std::string gone = put(pool, key, sizes[key] = random.between(0, 20));
    for (std::size_t at = 0; at < gone.size(); at += 3) sizes.erase(gone.substr(at, 3));
    std::size_t sum = 0;
    for (const auto& [name, size] : sizes) sum += size;
    BOOST_REQUIRE(sum == pool.held() && sum <= 500 && pool.find("zz"));
  }
  pool.clear();
  BOOST_TEST((pool.held() == 0 && !pool.take_next([](auto&) { return true; })));
}

}  // namespace skald::tenant::fair_pool_test
