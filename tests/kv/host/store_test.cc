// Tests a whole store of a single node, over a disk in memory, at moments that the simulator cannot
// aim at.
#include "kv/host/store.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kv/range/read_stores.h"
#include "kv/store/memory_engine.h"
#include "kv/store/memory_log_store.h"

namespace skald::host::store_test {
namespace {

/// Adds the size of each command to `applied`.
struct Counter final : range::Machine {
  explicit Counter(std::size_t& applied) : applied(applied) {}

  Result<range::MachineResult> apply(const range::ApplyContext&, std::string_view bytes) override {
    if (bytes == "nonsense") return Error{"nonsense"};
    applied += bytes.size();
    return range::MachineResult{};
  }
  void boundary_changed(const range::Boundary&) override {}
  range::Effects leader_started(std::uint64_t, std::uint64_t) override { return {}; }
  void leader_stopped() override {}
  std::optional<std::string> split_key(std::string_view) const override { return {}; }
  void rebuild_start() override {}
  Status rebuild_chunk(std::span<const range::Record>) override { return {}; }
  void rebuild_finish() override {}

  std::size_t& applied;
};

struct Shell : Environment, Application {
  static constexpr std::uint64_t kRanges = 4;
  static constexpr std::size_t kApplyBytes = 4000;

  struct Plain final : Replica {
    using Replica::Replica;
    void applied() override {}
  };
  std::shared_ptr<Replica> make_replica(std::shared_ptr<range::Range> range) override {
    return std::make_shared<Plain>(std::move(range));
  }
  bool has_time() const override { return true; }
  std::uint64_t now_us() const override { return clock_us; }
  std::uint64_t wall_us() const override { return clock_us; }
  std::uint64_t silent_us(NodeId) const override { return 0; }
  bool network_is_idle() const override { return false; }
  DiskHealth disk_health() const override { return {}; }
  DiskRoom disk_room() const override { return room; }
  std::vector<range::Descriptor> first_ranges() override {
    std::vector<range::Descriptor> ranges(kRanges);
    for (std::uint64_t i = 0; i < kRanges; ++i) {
      ranges[i].id = RangeId{i + 1};
      if (i > 0) ranges[i - 1].boundary.end = ranges[i].boundary.start = std::to_string(i);
      ranges[i].epoch = {1, 1};
      ranges[i].replicas = {{range::StoreId{1}, ReplicaId{1}, range::Replica::Role::kVoter}};
    }
    return ranges;
  }

  void start() {
    Options options{.name = "test", .host = {}, .apply_bytes = kApplyBytes};
    options.host.range.store = range::StoreId{1};
    options.host.range.keep_entries = keep_entries;
    options.host.make_machine = [this] { return std::make_unique<Counter>(applied); };
    store.emplace(options, *data, *this, *this, ready);
    BOOST_REQUIRE(store->open(*range::read_log(log, 0, range::applied_indexes(*data))).ok());
    store->start();
  }
  /// Steps the replicas and writes their log, until only applying is left.
  void commit() {
    for (bool more = true; more;) {
      for (const auto& [id, inputs] : store->take_mail().inputs) store->replica(id)->step(inputs);
      more = store->gather();
      if (ready.log.empty()) continue;
      BOOST_REQUIRE(log.append(std::exchange(ready.log, {})).ok());
      store->logged(ready.commit);
    }
  }
  void settle() {
    do commit();
    while (store->apply());
    store->end_round();
  }
  void pass_a_quiet_period() {
    if (std::exchange(ready.tidy, {})) store->tidied({}, {});
    clock_us += timing::kQuietMs * 1000;
    store->begin_tick();
    store->tick();
    settle();
  }
  void fail_a_flush() {
    engine.fail_next(Error{"No space left on device"});
    BOOST_REQUIRE(!engine.flush().ok());
  }
  bool ends_node() const {
    return std::ranges::count(ready.notices, Notice::Level::fatal, &Notice::level) > 0;
  }

  store::MemoryEngine& engine = *new store::MemoryEngine;
  const std::unique_ptr<store::DataStore> data =
      std::move(*store::DataStore::open(std::unique_ptr<store::Engine>(&engine)));
  store::MemoryLogStore log;
  Ready ready;
  std::size_t applied = 0;
  DiskRoom room;
  std::uint64_t clock_us = 1'000'000;
  std::uint64_t keep_entries = range::RangeOptions{}.keep_entries;
  std::optional<Store> store;
};

BOOST_FIXTURE_TEST_SUITE(whole_store, Shell)

BOOST_AUTO_TEST_CASE(a_disk_that_fails_under_the_first_ranges_ends_the_node) {
  start();
  fail_a_flush();
  settle();
  BOOST_TEST(ends_node());
}

BOOST_AUTO_TEST_CASE(a_log_is_cut_after_a_crash_that_followed_the_flush) {
  keep_entries = 0;
  start();
  settle();
  BOOST_REQUIRE(data->flush().ok());
  const raft::Index flushed = data->flushed(RangeId{1})->index;
  const auto base = [this] { return log.recover()->replicas.begin()->second.base.index; };
  BOOST_REQUIRE_LT(base(), flushed);

  ready.clear();
  start();
  settle();
  pass_a_quiet_period();
  BOOST_TEST(base() == flushed);
}

BOOST_AUTO_TEST_CASE(entries_that_a_flush_has_overtaken_get_another) {
  start();
  settle();
  store->propose(RangeId{1}, std::string(100'000, 'x'));
  commit();
  room.free = 0;
  store->tick();
  BOOST_REQUIRE(std::exchange(ready.flush, false) && applied == 0);
  store->flushed(data->flush());
  settle();
  BOOST_REQUIRE(applied > 0);

  pass_a_quiet_period();
  pass_a_quiet_period();
  BOOST_TEST(ready.flush);
}

BOOST_AUTO_TEST_CASE(a_disk_that_fails_after_the_founding_is_reopened) {
  start();
  settle();
  BOOST_REQUIRE(ready.started.has_value());
  fail_a_flush();
  store->flushed(data->status());
  BOOST_TEST((store->host() == nullptr && !ends_node()));
}

BOOST_AUTO_TEST_CASE(a_write_that_fails_before_a_rebuild_does_not_end_the_node) {
  start();
  settle();
  store->stop();
  commit();
  start();
  commit();
  BOOST_REQUIRE(!store->host()->to_rebuild().empty());
  fail_a_flush();
  store->apply();
  BOOST_TEST((store->host() == nullptr && !ends_node()));
}

BOOST_AUTO_TEST_CASE(a_halt_ends_a_single_node_whose_next_start_waits_for_a_skip) {
  start();
  settle();
  store->propose(RangeId{1}, "nonsense");
  settle();
  BOOST_TEST(ends_node());
  ready.clear();
  start();
  settle();
  BOOST_TEST((!ends_node() && !ready.started && !ready.waits_for.empty()));
}

BOOST_AUTO_TEST_CASE(the_ranges_share_the_bytes_of_one_step) {
  start();
  settle();
  for (std::uint64_t i = 0; i < 200 * kRanges; ++i)
    store->propose(RangeId{i % kRanges + 1}, std::string(100, 'x'));
  commit();
  store->apply();
  BOOST_TEST((applied > 0 && applied <= kApplyBytes + 100 * kRanges));
  settle();
  BOOST_TEST(applied == 200 * kRanges * 100);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::host::store_test
