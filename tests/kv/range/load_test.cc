// Tests measuring the load of a range, and finding the key that splits this load in half.
#include "kv/range/load.h"

#include <boost/test/unit_test.hpp>

namespace skald::range::load_test {
namespace {

BOOST_AUTO_TEST_SUITE(load)

BOOST_AUTO_TEST_CASE(rates_median_and_decay) {
  LoadMeter meter(Random(1));
  const Boundary everything;
  std::uint64_t now = 1'000'000;
  for (int i = 0; i < 120'000; ++i) {  // 1000 commands per second for two minutes
    now += 1000;
    const std::string key = "k" + std::to_string(100 + i * 7919L % 800);
    meter.on_applied(1, now);
    if (meter.on_command(50, now)) meter.sample(key);
  }
  const LoadReport report = meter.report(everything, now);
  BOOST_CHECK(report.operations_per_s > 950 && report.operations_per_s < 1010);
  BOOST_CHECK(report.bytes_per_s > 47'000 && report.bytes_per_s < 51'000);
  BOOST_REQUIRE(report.median.has_value());
  BOOST_CHECK(*report.median > "k400" && *report.median < "k600");
  BOOST_CHECK(!split_hint(report, {}));
  SplitPolicy policy;
  policy.operations_per_s_max = 500;
  BOOST_CHECK(split_hint(report, policy) == report.median);
  BOOST_CHECK(meter.report({"k", *report.median}, now).median.value_or("") < *report.median);
  BOOST_CHECK_LE(meter.report({"k", *report.median}, now).operations_per_s, 505U);
  now += 10 * kHalfLifeUs;
  BOOST_CHECK_LE(meter.report(everything, now).operations_per_s, 1U);
}

BOOST_AUTO_TEST_CASE(one_hot_key_cannot_be_split) {
  LoadMeter meter(Random(1));
  for (int i = 0; i < 1000; ++i) meter.sample("hot");
  BOOST_CHECK(!meter.report({}, 1000).median);
  for (int i = 0; i < 1000; ++i) meter.sample(i % 50 == 0 ? "cold" : "hot");
  BOOST_CHECK(!meter.report({}, 1000).median);
  for (int i = 0; i < 1000; ++i) meter.sample(i % 3 == 0 ? "cold" : "hot");
  BOOST_CHECK(meter.report({}, 1000).median == "hot");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::range::load_test
