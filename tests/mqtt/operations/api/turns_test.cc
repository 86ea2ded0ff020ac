// Tests the order in which waiting requests to the HTTP API begin.
#include "mqtt/operations/api/turns.h"

#include <boost/test/unit_test.hpp>

namespace skald::api::turns_test {
namespace {

using Numbers = std::vector<std::uint64_t>;

Numbers begun(Turns& turns) {
  Numbers all;
  while (const auto number = turns.next()) all.push_back(*number);
  return all;
}

BOOST_AUTO_TEST_SUITE(turns)

BOOST_AUTO_TEST_CASE(requests_wait_in_order_until_they_are_overdue) {
  Turns turns(2);
  for (std::uint64_t number = 1; number <= 5; ++number) turns.add(number, "", number);
  BOOST_TEST((begun(turns) == Numbers{1, 2}));
  turns.finish("");
  BOOST_TEST(begun(turns) == Numbers{3});
  BOOST_TEST(turns.take_overdue(Turns::kWaitUs + 4) == Numbers{4});
  BOOST_TEST(turns.waiting() == 1U);
}

BOOST_AUTO_TEST_CASE(a_busy_tenant_delays_no_other) {
  Turns turns(8);
  for (std::uint64_t number = 1; number <= 20; ++number) turns.add(number, "red", 0);
  BOOST_TEST(begun(turns).size() == 4U);
  turns.add(21, "blue", 1);
  BOOST_TEST(begun(turns) == Numbers{21});
}

BOOST_AUTO_TEST_CASE(a_free_place_goes_to_the_tenant_with_the_fewest) {
  Turns turns(4);
  for (std::uint64_t number = 1; number <= 9; ++number) turns.add(number, "", 0);
  BOOST_TEST(begun(turns).size() == 4U);
  turns.add(10, "blue", 1);
  turns.finish("");
  BOOST_TEST(begun(turns) == Numbers{10});
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::api::turns_test
