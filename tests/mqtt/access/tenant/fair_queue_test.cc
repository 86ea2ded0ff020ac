#include "mqtt/access/tenant/fair_queue.h"

#include <boost/test/unit_test.hpp>

namespace skald::tenant::fair_queue_test {

BOOST_AUTO_TEST_CASE(a_flood_leaves_bytes_and_requests_to_others) {
  FairQueue<char> queue;
  queue.set_running_max(10);
  while (queue.push("a", "", 1 << 20, 'a').empty()) continue;
  BOOST_TEST(queue.size() == 15U);
  while (queue.start()) continue;
  BOOST_TEST((queue.running().use() == BudgetUse{10, 2, {{"a", 8}}}));
  BOOST_TEST(queue.push("b", "", 1, 'b').empty());
  BOOST_TEST(queue.start().value() == 'b');
  BOOST_TEST(queue.take_late([](char) { return true; }).size() == 7U);
  BOOST_TEST(queue.waiting_bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(tenants_take_turns_at_a_single_place) {
  FairQueue<std::string> queue;
  queue.set_running_max(1);
  for (const char* tenant : {"a", "a", "a", "b", "b", "c"}) queue.push(tenant, "", 1, tenant);
  std::string order;
  while (const auto next = queue.start()) {
    BOOST_TEST(!queue.start());
    queue.finished(*next);
    order += *next;
  }
  BOOST_TEST(order == "abcaba");
}

}  // namespace skald::tenant::fair_queue_test
