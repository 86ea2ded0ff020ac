// Tests that the ids of Slots find only their own values.
#include "config/base/slots.h"

#include <boost/test/unit_test.hpp>
#include <memory>

namespace skald::slots_test {
namespace {

BOOST_AUTO_TEST_CASE(an_erased_id_does_not_find_the_next_value_of_its_slot) {
  Slots<int> slots;
  BOOST_TEST(slots.find(0) == nullptr);
  const std::uint64_t first = slots.add(1);
  const std::uint64_t second = slots.add(2);
  slots.erase(first);
  BOOST_TEST(slots.find(first) == nullptr);
  BOOST_TEST(slots.find(0) == nullptr);
  const std::uint64_t third = slots.add(3);
  BOOST_TEST(slots.find(first) == nullptr);
  BOOST_TEST(slots.at(second) == 2);
  BOOST_TEST(slots.at(third) == 3);
  BOOST_TEST(slots.size() == 2U);
}

BOOST_AUTO_TEST_CASE(erasing_a_slot_destroys_its_value) {
  const auto value = std::make_shared<int>();
  Slots<std::shared_ptr<int>> slots;
  slots.erase(slots.add(value));
  BOOST_TEST(value.use_count() == 1);
  BOOST_TEST(slots.size() == 0U);
}

}  // namespace
}  // namespace skald::slots_test
