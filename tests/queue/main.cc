// The one file of this executable that holds Boost.Test's main.
#define BOOST_TEST_MODULE queue
#include <boost/test/unit_test.hpp>
