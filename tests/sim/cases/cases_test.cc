// Registers each scripted case of cases.h as a named test.
#include "tests/sim/cases/cases.h"

#include <boost/test/unit_test.hpp>

namespace skald::sim {
namespace {

bool add_all() {
  for (const ScriptedCase& one : scripted_cases()) {
    const auto test = [one] {
      const Violation found = one.run();
      BOOST_TEST(found.none(), found.checker << ": " << found.what);
    };
    boost::unit_test::framework::master_test_suite().add(BOOST_TEST_CASE_NAME(test, one.name));
  }
  return true;
}

}  // namespace
}  // namespace skald::sim

int main(int argc, char** argv) {
  return boost::unit_test::unit_test_main(skald::sim::add_all, argc, argv);
}
