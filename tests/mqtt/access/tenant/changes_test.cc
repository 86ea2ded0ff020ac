// Tests how operators change a tenant's limits: which names and values are accepted, and how the
// changes override the configuration.
#include "mqtt/access/tenant/changes.h"

#include <boost/test/unit_test.hpp>

namespace skald::tenant::changes_test {
namespace {

using config::TenantKey;

BOOST_AUTO_TEST_SUITE(changes)

BOOST_AUTO_TEST_CASE(names_and_values_are_checked) {
  BOOST_TEST((*find_limit("TotalConnections") == TenantKey::total_connections));
  // MinSendPerSec is a known name, but is refused because it has no effect.
  for (const char* wrong : {"", "totalconnections", "MinSendPerSec"}) {
    const std::string why = find_limit(wrong).error().message;
    BOOST_TEST(why.contains("MaxTopicLevels, "), why);
    BOOST_TEST(!why.contains("MaxResendTimes"), why);
  }
  BOOST_TEST(*limit_value(TenantKey::total_connections, "7") == 7);
  BOOST_TEST(*limit_value(TenantKey::retain_enabled, "false") == 0);
  BOOST_TEST(*limit_value(TenantKey::retain_enabled, "1") == 1);
  BOOST_TEST(limit_value(TenantKey::maximum_qos, "3").error().message ==
             "MaximumQoS must be an integer from 0 to 2");
  for (const char* wrong : {"", "-1", "7x", "true", "99999999999999999999"}) {
    BOOST_TEST(!limit_value(TenantKey::total_connections, wrong).ok(), wrong);
  }
}

BOOST_AUTO_TEST_CASE(they_lie_over_the_configuration) {
  config::TenantSettings iot(config::TenantProfile::iot);
  const std::vector<config::TenantOptions> tables = {{"b", iot}};
  const std::vector<config::TenantOptions> now =
      with_changes(tables, {{{"a", TenantKey::total_connections}, 5},
                            {{"b", TenantKey::maximum_qos}, 1},
                            {{"c", TenantKey::maximum_qos}, 0}});
  BOOST_REQUIRE(now.size() == 3U);
  BOOST_TEST(now[0].name == "a");
  BOOST_TEST(now[0].settings.get(TenantKey::total_connections) == 5);
  BOOST_TEST(now[1].settings.get(TenantKey::maximum_qos) == 1);
  BOOST_TEST(now[1].settings.get(TenantKey::max_topic_levels) == 32);  // as configured
  BOOST_TEST(now[2].name == "c");
  BOOST_TEST((with_changes(tables, {}) == tables));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::tenant::changes_test
