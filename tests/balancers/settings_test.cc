// Tests the balancer settings that can be changed at run time.
#include "balancers/settings.h"

#include <boost/test/unit_test.hpp>

#include "balancers/balancer.h"

namespace skald::balancers::settings_test {
namespace {

BOOST_AUTO_TEST_CASE(each_setting_takes_the_values_of_its_key) {
  std::size_t count = 0;
  for (const Balancer& balancer : balancers_of(StoreKind::inbox, {})) {
    for (const config::Key* key : settings_of("inbox." + balancer.name)) {
      ++count;
      config::Options options;
      const std::string most = std::to_string(key->max);
      BOOST_TEST(change_setting(options, *key, most).ok());
      for (const std::string& wrong : {std::to_string(key->min - 1), std::to_string(key->max + 1),
                                       most + "k", "-" + most, std::string()}) {
        BOOST_TEST(!change_setting(options, *key, wrong).ok(), wrong);
      }
      BOOST_TEST(config::value_text(*key, options, 0) == most);
    }
  }
  BOOST_TEST(count == 9U);
}

BOOST_AUTO_TEST_CASE(other_names_have_no_settings) {
  for (const char* name : {"", "inbox", "inbox.", "dist.range_split", "range_split"}) {
    BOOST_TEST(settings_of(name).empty(), name);
  }
}

}  // namespace
}  // namespace skald::balancers::settings_test
