// Runs the fuzzer's target (tests/fuzz/session_fuzz.cc) on random scripts, in every build.
#include "tests/mqtt/broker/byte_script.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"

namespace skald::broker::byte_script_test {
namespace {

BOOST_AUTO_TEST_SUITE(byte_script)

BOOST_AUTO_TEST_CASE(a_hostile_client_harms_nobody) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Random random(seed);
    std::string script(random.between(10, 2000), '\0');
    for (char& c : script) c = static_cast<char>(random.below(256));
    BOOST_TEST_CONTEXT("seed " << seed) { BOOST_TEST(run_byte_script(script) == ""); }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::byte_script_test
