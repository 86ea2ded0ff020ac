#include "kv/range/replica_log.h"

#include <boost/test/unit_test.hpp>

namespace skald::range::replica_log_test {
namespace {

using Status = raft::Fetch::Status;

/// Builds the log entries from `first` to `last` inclusive. The term increases every ten entries.
std::vector<raft::Entry> entries(raft::Index first, raft::Index last) {
  std::vector<raft::Entry> all;
  for (raft::Index index = first; index <= last; ++index) {
    all.push_back({(index + 9) / 10, index, raft::EntryKind::kNoop, {}});
  }
  return all;
}

struct Held {
  Held() {
    log.append(entries(1, 30));
    log.move_to_disk(25);
  }
  ReplicaLog log{raft::MemoryLog()};
};

BOOST_FIXTURE_TEST_SUITE(replica_log, Held)

BOOST_AUTO_TEST_CASE(held_entries_have_terms_and_are_fetched_once) {
  BOOST_TEST(log.memory().first_index() == 26U);
  for (const raft::Entry& entry : entries(1, 30)) BOOST_TEST(*log.term(entry.index) == entry.term);
  BOOST_TEST((log.entries(5, 31, 1000).status == Status::kPending));
  BOOST_TEST(*log.take_wanted() == 5U);
  BOOST_TEST((log.entries(5, 31, 1000).status == Status::kPending));
  BOOST_TEST(!log.take_wanted());
  log.fetched(entries(5, 8));
  BOOST_TEST(log.entries(6, 31, 1000).entries.size() == 3U);
}

BOOST_AUTO_TEST_CASE(a_cut_keeps_what_is_needed_unless_that_is_too_much) {
  BOOST_TEST(log.cut(15, 1 << 20));
  BOOST_TEST(log.first_index() == 11U);
  BOOST_TEST((log.entries(10, 31, 1000).status == Status::kCompacted));
  BOOST_TEST(log.cut(15, log.held_bytes() - 1));
  BOOST_TEST(log.first_index() == 26U);
  BOOST_TEST(log.held_bytes() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::range::replica_log_test
