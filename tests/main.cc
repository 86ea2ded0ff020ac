// The main function of every program that has Boost.Test cases.
#define BOOST_TEST_MODULE skald
#include <boost/test/unit_test.hpp>
#include <iostream>

namespace {

/// Boost's report only counts the skipped cases, but tools/count_tests.py needs their names.
struct SkipPrinter : boost::unit_test::global_configuration {
  void test_unit_skipped(const boost::unit_test::test_unit& unit,
                         boost::unit_test::const_string reason) override {
    std::cout << "skipped " << unit.full_name() << ": " << reason << '\n';
  }
};

SkipPrinter skip_printer;

}  // namespace
