// Registers each scripted case of cases.h as a named test.
#include "tests/sim/cases/cases.h"

#include <boost/test/unit_test.hpp>
#include <set>
#include <string>

namespace skald::sim {
namespace {

void add(std::span<const ScriptedCase> cases) {
  // Names that are already registered. `cases` repeats a case for each guard that it covers.
  std::set<std::string> names;
  for (const ScriptedCase& one : cases) {
    if (!names.insert(one.name).second) continue;
    const auto test = [one] {
      const Violation found = one.run();
      BOOST_TEST(found.none(), found.checker << ": " << found.what);
    };
    boost::unit_test::framework::master_test_suite().add(BOOST_TEST_CASE_NAME(test, one.name));
  }
}

bool add_all() {
  add(scripted_cases());
  add(mqtt_cases());
  return true;
}

}  // namespace
}  // namespace skald::sim

int main(int argc, char** argv) {
  return boost::unit_test::unit_test_main(skald::sim::add_all, argc, argv);
}
