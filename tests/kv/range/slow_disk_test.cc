#include "kv/range/slow_disk.h"

#include <boost/test/unit_test.hpp>

#include "kv/timing.h"

namespace skald::range::slow_disk_test {
namespace {

/// Feeds a SlowDisk detector with one new log entry per tick. The local disk syncs each entry after
/// `own` ticks, and the entry is committed after `quorum` ticks.
struct Writes {
  bool is_slow_after(std::uint32_t ticks, std::uint32_t own, std::uint32_t quorum) {
    for (; ticks > 0; --ticks, ++last) disk.tick(last, last - own, last - quorum);
    return disk.is_slow();
  }
  SlowDisk disk;
  raft::Index last = 100;
};

constexpr std::uint32_t kLong = 2 * timing::kSlowDiskTicks;

BOOST_FIXTURE_TEST_SUITE(slow_disk, Writes)

BOOST_AUTO_TEST_CASE(it_is_slow_after_a_while_and_until_it_is_fast_again) {
  BOOST_TEST(!is_slow_after(timing::kSlowDiskTicks / 2, 6, 0));
  BOOST_TEST(is_slow_after(timing::kSlowDiskTicks, 6, 0));
  BOOST_TEST(!is_slow_after(10, 0, 0));
}

BOOST_AUTO_TEST_CASE(disks_that_are_all_slow_are_not) {
  BOOST_TEST(!is_slow_after(kLong, 6, 6));
  BOOST_TEST(!is_slow_after(kLong, 12, 4));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::range::slow_disk_test
