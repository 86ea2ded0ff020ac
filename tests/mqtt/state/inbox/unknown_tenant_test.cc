// A node knows a tenant by its entry in a range's usage (mqtt/operations/admin/known_tenants.h),
// and such an entry is never removed. So an operator's command for a mistyped tenant must leave
// none.
#include <boost/test/unit_test.hpp>

#include "mqtt/state/queue/names.h"
#include "mqtt/state/stream/names.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::unknown_tenant_test {
namespace {

struct Empty {
  void check_no_trace_of(const Operation& operation) {
    BOOST_CHECK(range.result(operation) == Result::done);
    BOOST_TEST(range.machine.usages().empty());
    BOOST_TEST(range.machine.queues().usages().empty());
    BOOST_TEST(range.machine.streams().usages().empty());
  }

  Range range;
};

BOOST_FIXTURE_TEST_SUITE(an_unknown_tenant_stays_unknown, Empty)

BOOST_AUTO_TEST_CASE(after_a_deletion_in_bulk) {
  for (const bool of_queues : {false, true})
    check_no_trace_of(Clean{{Selection::Cause::tenant_purged, "typo"}, of_queues, UINT64_MAX});
}

BOOST_AUTO_TEST_CASE(after_the_purge_of_a_queue) {
  check_no_trace_of(QueueCall{{"typo", queue::inbox_of("$share/g/a")}, queue::Purge{}});
}

BOOST_AUTO_TEST_CASE(after_the_purge_of_a_stream) {
  const std::string partition = queue::inbox_of(stream::partition_id("s", 0));
  check_no_trace_of(StreamCall{{"typo", partition}, stream::Purge{}});
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::unknown_tenant_test
