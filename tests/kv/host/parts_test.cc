// Tests each part of a store separately. The simulator tests them together
// (tests/sim/cases/host_cases.cc).
#include <boost/test/unit_test.hpp>
#include <memory>
#include <string>
#include <vector>

#include "kv/host/lazy_writes.h"
#include "kv/host/maintenance.h"
#include "kv/host/requests.h"
#include "kv/store/memory_engine.h"
#include "kv/timing.h"

namespace skald::host::parts_test {
namespace {

constexpr NodeId kOne{1};
constexpr NodeId kOther{2};

struct Asking {
  /// Forwards a request to node `to`. `own` is the sender's id for the request. Returns the id that
  /// the store assigns to it.
  std::uint64_t pass_on(std::uint64_t own, NodeId to, std::uint64_t now_ms, std::size_t bytes = 0) {
    wire::Request request{RangeId{1},
                          range::DataRequest{.channel = {}, .bytes = std::string(bytes, 'x')}};
    requests.open(std::move(request), {.id = own}, to, now_ms);
    return requests.all().back().id;
  }
  /// Flushes the replies, and returns the request ids that their original senders chose.
  std::vector<std::uint64_t> answered() {
    ready.clear();
    requests.flush(ready, 0);
    std::vector<std::uint64_t> ids;
    for (const auto& [requester, replies] : ready.replies) {
      for (const auto& [id, reply] : replies) ids.push_back(id);
    }
    return ids;
  }

  Requests requests{100};
  Ready ready;
};
using Ids = std::vector<std::uint64_t>;

BOOST_FIXTURE_TEST_CASE(only_the_node_that_was_asked_answers_and_only_once, Asking) {
  for (const std::uint64_t own : {1U, 2U, 3U}) pass_on(own, kOne, 0);
  const std::uint64_t id = pass_on(4, kOne, 0);
  requests.answer(id, kOther, {});
  requests.answer(id + 1, kOne, {});
  BOOST_TEST(answered().empty());
  requests.answer(id, kOne, {});
  requests.answer(id, kOne, {});
  BOOST_TEST(answered() == Ids{4});
  BOOST_TEST(requests.size() == 3U);
}

BOOST_FIXTURE_TEST_CASE(requests_are_given_up_by_node_and_age, Asking) {
  pass_on(1, kOne, 10);
  pass_on(2, kOther, 10);
  pass_on(3, kOne, 20);
  requests.give_up(kOne, 10);
  BOOST_TEST(answered() == Ids{1});
  requests.give_up({}, 20);
  BOOST_TEST(answered() == (Ids{2, 3}));
}

BOOST_FIXTURE_TEST_CASE(a_request_that_is_never_answered_keeps_no_later_ones_in_memory, Asking) {
  pass_on(0, kOther, 0);
  for (std::uint64_t own = 1; own < 100; ++own) requests.answer(pass_on(own, kOne, 0), kOne, {});
  BOOST_TEST(requests.all().size() <= 2U);
}

BOOST_FIXTURE_TEST_CASE(only_the_requests_of_a_frame_that_cannot_leave_are_lost, Asking) {
  for (const std::uint64_t own : {1U, 2U, 3U}) pass_on(own, kOne, 0, 600 << 10);
  requests.flush(ready, 0);
  BOOST_REQUIRE(ready.frames.size() == 2U);
  requests.not_sent(kOne, std::get<std::vector<wire::Request>>(ready.frames[1].body), ready);
  BOOST_REQUIRE(ready.replies.size() == 1U && ready.replies[0].second.size() == 1U);
  BOOST_TEST(ready.replies[0].second[0].first == 3U);
  BOOST_CHECK(ready.replies[0].second[0].second.outcome == range::Outcome::kUnknown);
}

BOOST_AUTO_TEST_CASE(data_is_flushed_when_much_is_logged_or_all_is_quiet_but_never_twice_at_once) {
  const auto data = std::move(*store::DataStore::open(std::make_unique<store::MemoryEngine>()));
  Ready ready;
  Maintenance maintenance(*data, ready, 150 << 10);
  store::WriteSet set;
  set.replicas.emplace_back().entries.emplace_back().data = std::string(100 << 10, 'x');
  const auto flushes_at = [&](std::uint64_t now_ms) {
    ready.clear();
    maintenance.tick(now_ms, {});
    return ready.flush;
  };
  maintenance.logged(set, 0);
  BOOST_TEST(!flushes_at(timing::kQuietMs - 1));
  BOOST_TEST(flushes_at(timing::kQuietMs));
  maintenance.logged(set, timing::kQuietMs);
  maintenance.logged(set, timing::kQuietMs);
  BOOST_TEST(!flushes_at(timing::kQuietMs + 1));
  maintenance.flushed();
  BOOST_TEST(flushes_at(timing::kQuietMs + 2));
}

BOOST_AUTO_TEST_CASE(a_store_is_behind_while_the_log_outruns_a_flush) {
  const auto data = std::move(*store::DataStore::open(std::make_unique<store::MemoryEngine>()));
  Ready ready;
  Maintenance maintenance(*data, ready, 1000);
  for (const bool is_behind : {false, false, true, true}) {
    maintenance.staged(1000);
    maintenance.tick(0, {});
    BOOST_TEST(maintenance.is_behind() == is_behind);
  }
  maintenance.flushed();
  maintenance.tick(0, {});
  BOOST_TEST(!maintenance.is_behind());
}

BOOST_AUTO_TEST_CASE(a_busy_log_is_compacted_after_a_cut_unless_it_is_held_for_followers) {
  using enum DiskRoom::LogMoment;
  const DiskRoom room;
  BOOST_TEST(room.is_log_worth_compacting(128 << 20, 32 << 20, truncated));
  BOOST_TEST(!room.is_log_worth_compacting(128 << 20, 32 << 20, busy));
  BOOST_TEST(!room.is_log_worth_compacting(128 << 20, 1 << 30, truncated));
}

BOOST_AUTO_TEST_CASE(small_ranges_are_compacted_together_but_not_across_much_garbage) {
  const auto data = std::move(*store::DataStore::open(std::make_unique<store::MemoryEngine>()));
  store::DataBatch batch;
  for (std::uint64_t range = 8; range > 0; --range) {
    const store::Space space = data->allocate_space();
    batch.replicas.push_back(
        {RangeId{range}, ReplicaId{1}, data->allocate_space(), {{{}, space}}, "config"});
    batch.applied.emplace_back(RangeId{range}, store::Applied{1, 1});
    batch.erase(space, "key");
    if (range == 5) batch.put(data->allocate_space(), "of no replica", std::string(50 << 20, 'x'));
  }
  BOOST_REQUIRE(data->write(batch).ok());
  Ready ready;
  Maintenance maintenance(*data, ready, 1000);
  maintenance.applied(batch);
  maintenance.tick(0, {.free = 0});
  for (const std::size_t first : {4U, 0U}) {
    BOOST_REQUIRE(ready.tidy && ready.tidy->through);
    BOOST_TEST(ready.tidy->compact->space == batch.replicas[first].extents.front().space);
    BOOST_TEST(ready.tidy->through->space == batch.replicas[first + 3].local_space);
    BOOST_TEST(tidy(*data, *ready.tidy).ok());
    maintenance.tidied({}, 10);
    maintenance.tidy_more(10, {.free = 0});
  }
  BOOST_TEST(!maintenance.is_busy());
}

/// Unlike LevelDB, the in-memory engine frees erased records at once. So the test erases them only
/// when it simulates a compaction.
BOOST_AUTO_TEST_CASE(erased_bulk_is_compacted_by_its_bytes_and_seldom_in_vain) {
  const auto data = std::move(*store::DataStore::open(std::make_unique<store::MemoryEngine>()));
  const store::Space space = data->allocate_space();
  store::DataBatch batch;
  for (char n = '1'; n <= '9'; ++n) batch.put(space, {'q', n}, std::string(1000, 'x'));
  BOOST_REQUIRE(data->write(batch).ok());
  Ready ready;
  Maintenance maintenance(*data, ready, 1000);
  const auto compacts = [&](const char* erased, std::uint64_t now_ms) {
    ready.clear();
    maintenance.erased_bulk({space, erased, std::nullopt}, "q");
    maintenance.tick(now_ms, {});
    return ready.tidy.has_value();
  };
  BOOST_TEST(!compacts("q2", 0));
  BOOST_REQUIRE(compacts("q3", 0));
  BOOST_CHECK((ready.tidy->compact == store::Garbage{space, {"q", "q3"}}));
  maintenance.tidied({}, 10);  // the compaction has freed nothing
  BOOST_TEST(!compacts("q4", 109));
  BOOST_REQUIRE(compacts("q1", 110));
  BOOST_CHECK(ready.tidy->compact->interval.end == "q4");
  batch = {};
  for (const char* key : {"q1", "q2", "q3"}) batch.erase(space, key);
  BOOST_REQUIRE(data->write(batch).ok());
  maintenance.tidied({}, 120);
  BOOST_TEST(!compacts("q8", 129));
  BOOST_TEST(compacts("q9", 130));
}

BOOST_AUTO_TEST_CASE(bulk_that_frees_more_than_was_estimated_hides_no_other_garbage) {
  const auto data = std::move(*store::DataStore::open(std::make_unique<store::MemoryEngine>()));
  const store::Space space = data->allocate_space();
  store::DataBatch batch, queue, session;
  batch.replicas.push_back({RangeId{1}, ReplicaId{1}, data->allocate_space(), {{{}, space}}, "c"});
  batch.applied.emplace_back(RangeId{1}, store::Applied{1, 1});
  batch.put(space, "q1", std::string(4 << 20, 'x'));
  batch.put(space, "s", std::string(1 << 20, 'x'));
  queue.erase(space, "q1");
  session.erase(space, "s");
  BOOST_REQUIRE(data->write(batch).ok());
  Ready ready;
  Maintenance maintenance(*data, ready, 1000);
  maintenance.tick(0, {.free = 0});  // compacts what an earlier process may have left
  maintenance.tidied({}, 0);
  BOOST_REQUIRE(!maintenance.is_busy());
  maintenance.erased_bulk({space, "q2", std::nullopt}, "q");  // the samples have missed it
  maintenance.applied(session);
  maintenance.tick(1, {});
  BOOST_REQUIRE(data->write(queue).ok());
  maintenance.tidied({}, 1);
  maintenance.tick(1 + timing::kQuietMs, {});
  BOOST_TEST(maintenance.is_busy());
}

BOOST_AUTO_TEST_CASE(lazy_writes_count_at_once_but_not_before_an_awaited_one_or_without_bound) {
  using Commits = std::vector<std::uint64_t>;
  LazyWrites lazy;
  BOOST_TEST(lazy.add(1, 100, true));
  BOOST_TEST(lazy.take_logged() == Commits{1});
  BOOST_TEST(!lazy.add(2, 100, false));
  BOOST_TEST(lazy.add(3, 100, true));
  lazy.synced(1);
  BOOST_TEST(lazy.take_logged().empty());
  lazy.synced(2);
  BOOST_TEST(lazy.take_logged() == Commits{3});
  BOOST_TEST(!lazy.add(4, LazyWrites::kBytesMax, true));
  lazy.synced(4);
  BOOST_TEST(lazy.add(5, LazyWrites::kBytesMax, true));
  BOOST_TEST(lazy.take_logged() == Commits{5});
}

}  // namespace
}  // namespace skald::host::parts_test
