// Step-by-step tests of StoreHost and Range with one or more voters. They cover crashes, splits,
// snapshots and leases.
#include <boost/test/unit_test.hpp>

#include "kv/timing.h"
#include "tests/kv/range/cluster.h"

namespace skald::range::host_test {
namespace {

constexpr RangeId kFirst{1};

CommandChannelId channel(std::uint64_t node, std::uint64_t epoch = 1) {
  return {{NodeId{node}, EpochNumber{epoch}}, 0};
}

std::set<StoreId> stores(std::initializer_list<std::uint64_t> list) {
  std::set<StoreId> set;
  for (const std::uint64_t store : list) set.insert(StoreId{store});
  return set;
}

std::uint64_t no_delay(StoreId) { return 0; }

BOOST_AUTO_TEST_SUITE(host)

/// A deposed leader must immediately stop reporting that it leads. Otherwise its store would
/// announce the old leader together with the new term.
BOOST_AUTO_TEST_CASE(a_deposed_leader_says_so_before_its_next_ready) {
  Cluster c(3);
  c.genesis(3);
  const std::uint64_t other = c.leader(kFirst) % 3 + 1;
  Range& range = *c.node(c.leader(kFirst)).host().find(kFirst);
  const raft::Term next = range.raft().term() + 1;
  BOOST_REQUIRE(range.leads_up_to_date());
  range.step(StoreId{other}, {ReplicaId{other}, range.id(), next, raft::Heartbeat{}});
  BOOST_REQUIRE_EQUAL(range.raft().term(), next);
  BOOST_TEST(!range.leads_up_to_date());
}

BOOST_AUTO_TEST_CASE(one_voter_applies_answers_and_survives) {
  Cluster c(1);
  c.genesis(1);
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 1, channel(9), 1).bytes, "");
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 2, channel(9), 2).bytes, "1 1");
  // A retry is not applied again.
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 2, channel(9), 2).bytes, "1 1");
  BOOST_CHECK(c.write(kFirst, "a", 4, channel(9), 4).outcome == Outcome::kGap);
  const std::uint64_t stamp = c.node(1).host().find(kFirst)->applier().stamp_us();
  c.node(1).crash();  // no applied data has been flushed yet
  c.node(1).start();
  BOOST_REQUIRE(c.node(1).started.ok());
  c.until([&c] { return c.leader(kFirst) != 0; });
  BOOST_CHECK_EQUAL(c.node(1).kv(kFirst).values().at("a"), "1 2");
  BOOST_CHECK_EQUAL(c.node(1).host().find(kFirst)->applier().stamp_us(), stamp);
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 2, channel(9), 2).bytes, "1 1");
  BOOST_CHECK_EQUAL(c.write(kFirst, "b", 3, channel(9), 3).bytes, "");
}

BOOST_AUTO_TEST_CASE(stamps_grow_though_the_clock_stands) {
  Cluster c(1);
  c.genesis(1);
  std::uint64_t last = 0;
  for (std::uint64_t op = 1; op <= 20; ++op) {
    c.write(kFirst, "a", op);
    const std::uint64_t stamp = c.node(1).host().find(kFirst)->applier().stamp_us();
    BOOST_CHECK_GT(stamp, last);
    last = stamp;
  }
}

/// A node may start with a wrong clock, and later correct it from other nodes. The time stamps of
/// commands must follow that correction, even backwards.
BOOST_AUTO_TEST_CASE(stamps_follow_a_clock_that_is_put_back) {
  Cluster c(1);
  c.genesis(1);
  constexpr std::uint64_t kHourUs = 3'600'000'000;
  c.node(1).host().set_wall(kHourUs);
  c.run(1);
  c.write(kFirst, "a", 1);
  BOOST_CHECK_LT(c.node(1).host().find(kFirst)->applier().stamp_us(), kHourUs);
}

/// A leader must not keep accepting commands that it cannot apply. The simulator's store world
/// found this case with seed 225.
BOOST_AUTO_TEST_CASE(a_leader_that_cannot_keep_up_takes_no_more_commands) {
  constexpr std::uint64_t kAsked = 20;
  RangeOptions options;
  options.unapplied_entries = 5;
  Cluster c(1, options);
  c.genesis(1);
  Node& node = c.node(1);
  node.applies = false;
  for (std::uint64_t op = 1; op <= kAsked; ++op) {
    DataRequest request;
    request.id = 1000 + op;
    request.boundary_ver = 1;
    request.bytes = "1 " + std::to_string(op) + " a";
    node.host().request(kFirst, request);
    c.settle();
  }
  // The leader accepts unapplied_entries + 1 commands. It refuses the rest at once, and they may be
  // retried.
  BOOST_CHECK_EQUAL(node.replies().size(), kAsked - options.unapplied_entries - 1);
  for (const auto& [id, reply] : node.replies()) {
    BOOST_CHECK_GT(id, 1000 + options.unapplied_entries + 1);
    BOOST_CHECK(reply.outcome == Outcome::kBusy);
  }
  node.applies = true;
  c.settle();
  for (std::uint64_t op = 1; op <= options.unapplied_entries + 1; ++op) {
    BOOST_CHECK(node.replies().at(1000 + op).outcome == Outcome::kDone);
  }
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 100).bytes, "1 6");
}

/// When a command is refused as too large, an empty command takes its sequence number, so that the
/// channel has no gap. The state machine never sees the empty command.
BOOST_AUTO_TEST_CASE(a_place_in_a_channel_can_be_left_empty) {
  RangeOptions options;
  options.raft.entry_bytes_max = 200;
  Cluster c(1, options);
  c.genesis(1);
  const auto ask = [&c](std::uint64_t seq, std::string bytes) {
    Node& node = c.node(1);
    node.host().request(kFirst, {.id = 1000 + seq,
                                 .boundary_ver = 1,
                                 .channel = channel(9),
                                 .seq = seq,
                                 .bytes = std::move(bytes),
                                 .level = kLevelNow});
    c.settle();
    return node.replies().at(1000 + seq);
  };
  BOOST_CHECK(ask(1, std::string(300, 'x')).outcome == Outcome::kTooLarge);
  BOOST_CHECK(ask(2, "1 1 a").outcome == Outcome::kGap);
  BOOST_CHECK(ask(1, "").outcome == Outcome::kDone);
  BOOST_CHECK_EQUAL(ask(2, "1 1 a").next_seq, 3U);
}

BOOST_AUTO_TEST_CASE(a_split_moves_no_data_and_survives_a_crash) {
  Cluster c(1);
  c.genesis(1);
  for (std::uint64_t op = 1; op <= 50; ++op) {
    c.write(kFirst, (op % 2 ? "a" : "x") + std::to_string(op), op, channel(9), op);
  }
  c.node(1).flush();
  c.settle();
  const std::uint64_t writes = c.node(1).data().counters().writes;
  BOOST_REQUIRE(c.manage(kFirst, SplitAt{"m", RangeId{2}}).outcome == Outcome::kDone);
  // The split copies no data. It writes only the new range's command channels and time stamp.
  BOOST_CHECK_LE(c.node(1).data().counters().writes - writes, kChannelWindow + 5);
  for (int crashes = 0; crashes < 2; ++crashes) {
    c.until([&c] { return c.leader(kFirst) != 0 && c.leader(RangeId{2}) != 0; });
    BOOST_CHECK_EQUAL(c.node(1).kv(kFirst).values().size(), 25U);
    BOOST_CHECK_EQUAL(c.node(1).kv(RangeId{2}).values().size(), crashes == 0 ? 25U : 26U);
    // The child range also recognises the retry.
    BOOST_CHECK_EQUAL(c.write(RangeId{2}, "x50", 50, channel(9), 50).bytes, "");
    c.write(RangeId{2}, "y", 100 + static_cast<std::uint64_t>(crashes));
    c.node(1).crash();  // the split itself was not flushed
    c.node(1).start();
    BOOST_REQUIRE(c.node(1).started.ok());
  }
  c.until([&c] { return c.leader(kFirst) != 0 && c.leader(RangeId{2}) != 0; });
  BOOST_CHECK_EQUAL(c.node(1).kv(RangeId{2}).values().at("y"), "1 101");
  DataRequest old;
  old.id = 999;
  old.boundary_ver = 1;
  old.bytes = "1 7 x7";
  c.node(1).host().request(kFirst, old);
  c.settle();
  BOOST_CHECK(c.node(1).replies().at(999).outcome == Outcome::kStaleEpoch);
}

BOOST_AUTO_TEST_CASE(an_ended_epoch_is_shut_out_for_good) {
  Cluster c(1);
  c.genesis(1);
  c.write(kFirst, "a", 1, channel(9), 1);
  const Reply done = c.manage(kFirst, EndEpoch{channel(9).epoch, {}});
  BOOST_REQUIRE(done.outcome == Outcome::kDone);
  BOOST_REQUIRE_EQUAL(done.descriptors.size(), 1U);  // the reply names the range that applied it
  BOOST_CHECK(c.write(kFirst, "a", 2, channel(9), 2).outcome == Outcome::kEnded);
  BOOST_CHECK(c.write(kFirst, "a", 3, channel(9, 2), 1).outcome == Outcome::kDone);
  BOOST_REQUIRE(c.manage(kFirst, SplitAt{"m", RangeId{2}}).outcome == Outcome::kDone);
  BOOST_CHECK(c.write(RangeId{2}, "x", 4, channel(9), 1).outcome == Outcome::kEnded);
}

BOOST_AUTO_TEST_CASE(the_log_is_truncated_behind_what_is_flushed) {
  RangeOptions options;
  options.keep_entries = 10;
  Cluster c(1, options);
  c.genesis(1);
  for (std::uint64_t op = 1; op <= 100; ++op) c.write(kFirst, "a", op);
  const raft::Index before = c.node(1).host().find(kFirst)->durable_log().first_index();
  BOOST_CHECK_EQUAL(before, 2U);
  c.node(1).flush();
  c.settle();
  const raft::Index first = c.node(1).host().find(kFirst)->durable_log().first_index();
  BOOST_CHECK_GT(first, 80U);
  c.write(kFirst, "a", 101);
  c.node(1).crash();
  c.node(1).start();
  BOOST_REQUIRE(c.node(1).started.ok());
  c.until([&c] { return c.leader(kFirst) != 0; });
  BOOST_CHECK_EQUAL(c.node(1).kv(kFirst).values().at("a"), "1 101");
}

BOOST_AUTO_TEST_CASE(large_entries_that_are_kept_for_followers_leave_the_memory) {
  RangeOptions options;
  options.hold_bytes = 1 << 30;
  options.raft.append_bytes_max = options.raft.inflight_bytes_max = 10'000;
  Cluster c(1, options);
  c.genesis(1);
  for (std::uint64_t op = 1; op <= 100; ++op) c.write(kFirst, std::string(1000, 'a'), op);
  c.node(1).flush();
  c.settle();
  const auto first_in_memory = [&c] {
    return c.node(1).host().find(kFirst)->durable_log().first_index();
  };
  BOOST_CHECK_GT(first_in_memory(), 90U);
  c.write(kFirst, "a", 101);
  c.node(1).crash();
  c.node(1).start();
  BOOST_CHECK_EQUAL(first_in_memory(), 2U);  // the entries are still on disk
}

BOOST_AUTO_TEST_CASE(a_new_member_gets_a_snapshot_and_one_that_was_removed_comes_back_as_another) {
  RangeOptions options;
  options.keep_entries = 0;
  Cluster c(3, options);
  c.genesis(2);
  for (std::uint64_t op = 1; op <= 30; ++op) c.write(kFirst, "a" + std::to_string(op), op);
  c.node(1).flush();
  c.node(2).flush();
  c.settle();
  std::set<ReplicaId> seen;
  for (int round = 0; round < 3; ++round) {
    BOOST_REQUIRE(c.manage(kFirst, ChangeReplicas{stores({1, 2, 3}), {}}).outcome ==
                  Outcome::kDone);
    c.until([&c] {
      const Range* range = c.node(3).host().find(kFirst);
      return range != nullptr && range->initialised() && !range->needs_rebuild();
    });
    // The replica gets a new id each time.
    BOOST_CHECK(seen.insert(c.node(3).host().find(kFirst)->id()).second);
    c.write(kFirst, "b", 100 + static_cast<std::uint64_t>(round));
    c.until([&c] { return c.node(3).kv(kFirst).values().contains("b"); });
    BOOST_CHECK_EQUAL(c.node(3).kv(kFirst).values().size(), 31U);
    BOOST_REQUIRE(c.manage(kFirst, ChangeReplicas{stores({1, 2}), {}}).outcome == Outcome::kDone);
    c.until([&c] { return c.node(3).host().find(kFirst) == nullptr; });
    BOOST_CHECK(c.node(3).host().tombstone(kFirst) == *seen.rbegin());
    c.until([&c] { return c.node(3).data().replicas().empty(); });
  }
}

BOOST_AUTO_TEST_CASE(voters_that_do_not_answer_are_not_given_the_range) {
  Cluster c(3);
  c.genesis(3);
  const std::uint64_t leader = c.leader(kFirst);
  const std::uint64_t gone = leader % 3 + 1;
  c.cut = {gone};  // cut off, but the leader has not noticed yet
  BOOST_CHECK(c.manage(kFirst, ChangeReplicas{stores({gone}), {}}).outcome == Outcome::kTimedOut);
  BOOST_CHECK(c.write(kFirst, "a", 1).outcome == Outcome::kDone);
  BOOST_CHECK(c.manage(kFirst, ChangeReplicas{stores({leader}), {}}).outcome == Outcome::kDone);
}

/// A very large record makes a very large snapshot chunk. The sender must allow enough time for
/// that chunk to arrive before resending it.
BOOST_AUTO_TEST_CASE(a_large_record_of_a_snapshot_has_time_to_arrive) {
  constexpr std::uint64_t kSecond = 1'000'000;
  Cluster c(1);
  c.genesis(1);
  store::DataStore& data = c.node(1).data();
  store::DataBatch batch;
  batch.put(data.replica(kFirst)->extents.front().space, "z", std::string(40 << 20, 'x'));
  BOOST_REQUIRE(data.write(batch).ok());
  SnapshotSenders senders(data, {}, 1);
  std::uint64_t now_us = 10 * kSecond;
  senders.start({kFirst, ReplicaId{1}, {ReplicaId{2}, 1}, StoreId{2}}, now_us);
  std::vector<SnapshotChunk> sent;
  while (sent.empty() || !sent.back().last) {
    now_us += kSecond / 10;
    for (auto& [to, chunk] : senders.poll(now_us).chunks) {
      senders.on_ack({kFirst, ReplicaId{2}, ReplicaId{1}, chunk.id,
                      chunk.number + (chunk.last ? 0 : 1), SnapshotAck::Status::kNext},
                     now_us);
      sent.push_back(std::move(chunk));
    }
  }
  BOOST_CHECK(senders.poll(now_us + 3 * kSecond).chunks.empty());
  BOOST_CHECK(!senders.poll(now_us + 9 * kSecond).chunks.empty());
}

BOOST_AUTO_TEST_CASE(a_range_that_lost_its_quorum_is_recovered_by_hand) {
  Cluster c(3);
  c.genesis(3);
  c.write(kFirst, "a", 1);
  c.run(4);
  const std::uint64_t before = c.node(1).host().find(kFirst)->epoch().conf_ver;
  c.cut = {2, 3};
  c.run(60);
  BOOST_CHECK_EQUAL(c.leader(kFirst), 0U);
  BOOST_CHECK(!c.node(1).host().recover(RangeId{5}).ok());
  BOOST_REQUIRE(c.node(1).host().recover(kFirst).ok());
  c.until([&c] { return c.leader(kFirst) == 1; });
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 2).bytes, "1 1");
  const Descriptor recovered = c.node(1).host().find(kFirst)->descriptor();
  BOOST_CHECK_EQUAL(recovered.epoch.generation(), (before >> kGenerationShift) + 1);
  BOOST_CHECK_EQUAL(recovered.replicas.size(), 1U);
  c.cut = {};  // the lost replicas return, are refused, and remove themselves
  c.until([&c] {
    return c.node(2).host().find(kFirst) == nullptr && c.node(3).host().find(kFirst) == nullptr;
  });
  BOOST_CHECK_EQUAL(c.leader(kFirst), 1U);
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 3).bytes, "1 2");
}

/// Two operators recover the same range. The test varies the delay between their requests.
BOOST_AUTO_TEST_CASE(two_operators_recover_a_range_at_once) {
  for (int steps = 0; steps < 12; ++steps) {
    Cluster c(3);
    c.genesis(3);
    c.write(kFirst, "a", 1);
    c.run(4);
    c.cut = {2, 3};
    c.run(60);
    BOOST_REQUIRE(c.node(1).host().recover(kFirst).ok());
    c.run(steps);
    const Status again = c.node(1).host().recover(kFirst);
    c.until([&c] { return c.leader(kFirst) == 1; });
    BOOST_CHECK_EQUAL(c.write(kFirst, "a", 2).bytes, "1 1");
    BOOST_CHECK(again.ok() || c.leader(kFirst) == 1);
  }
}

BOOST_AUTO_TEST_CASE(a_leader_knows_its_successor) {
  Cluster c(4);
  c.genesis(3);
  c.write(kFirst, "a", 1);
  c.run(4);
  const std::uint64_t first = c.leader(kFirst);
  const auto next = c.node(first).host().find(kFirst)->successor(no_delay);
  BOOST_REQUIRE(next.has_value());
  BOOST_CHECK(next->value != first && next->value <= 3);
  const auto next_is_far = [&next](StoreId to) { return to == *next ? timing::kFarUs : 0; };
  BOOST_CHECK(c.node(first).host().find(kFirst)->successor(next_is_far) != next);
  // Only a leader names a successor.
  BOOST_CHECK(!c.node(next->value).host().find(kFirst)->successor(no_delay));
  BOOST_CHECK(c.manage(kFirst, TransferTo{*next}).outcome == Outcome::kDone);
  c.run(2);  // too few ticks for an election timeout, so only the transfer can change the leader
  BOOST_CHECK_EQUAL(c.leader(kFirst), next->value);
  Cluster alone(1);
  alone.genesis(1);
  BOOST_CHECK(!alone.node(1).host().find(kFirst)->successor(no_delay));
}

BOOST_AUTO_TEST_CASE(an_entry_that_cannot_be_applied_is_left_out_by_hand) {
  Cluster c(3);
  c.genesis(3);
  c.write(kFirst, "a", 1);
  const std::uint64_t leader = c.leader(kFirst);
  Range& range = *c.node(leader).host().find(kFirst);
  const raft::Index bad = range.raft().last_index() + 1;
  DataRequest nonsense;
  nonsense.id = 99;
  nonsense.boundary_ver = range.epoch().boundary_ver;
  nonsense.channel = channel(9);
  nonsense.seq = 1;
  nonsense.bytes = "nonsense";
  // Skipping an entry is refused, because the range has not halted.
  BOOST_CHECK(!c.node(1).host().pass_over(kFirst, bad).ok());
  c.node(leader).host().request(kFirst, nonsense);
  const auto halted = [&c](std::uint64_t store) {
    return c.node(store).host().find(kFirst)->halted().has_value();
  };
  c.until([&] { return halted(1) && halted(2) && halted(3); });
  BOOST_CHECK(!c.node(1).host().pass_over(kFirst, bad + 1).ok());
  for (std::uint64_t store = 1; store <= 3; ++store) {
    BOOST_REQUIRE(c.node(store).host().pass_over(kFirst, bad).ok());
  }
  c.until([&c] { return c.leader(kFirst) != 0; });
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 2).bytes, "1 1");
  // A retry of the skipped command gets an answer, and later commands on its channel are applied.
  c.node(c.leader(kFirst)).host().request(kFirst, nonsense);
  c.settle();
  BOOST_CHECK(c.node(c.leader(kFirst)).replies()[99].outcome == Outcome::kDone);
  BOOST_CHECK_EQUAL(c.write(kFirst, "a", 3, channel(9), 2).bytes, "1 2");
  c.node(1).crash();  // replaying the log must not halt the range again
  c.node(1).start();
  BOOST_REQUIRE(c.node(1).started.ok());
  c.until([&] { return !halted(1) && c.node(1).kv(kFirst).values().contains("a"); });
  c.run(40);
  BOOST_CHECK_EQUAL(c.node(1).kv(kFirst).values().at("a"), "1 3");
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(serve)

RangeOptions with_leases() {
  RangeOptions options;
  options.serve_lease_us = timing::kServeLeaseUs;
  return options;
}

BOOST_AUTO_TEST_CASE(one_voter_alone_waits_for_nobody) {
  Cluster c(1, with_leases());
  c.node(1).bootstrap(first_descriptor(kFirst, {1}));
  c.until([&c] { return c.leader(kFirst) != 0; });
  c.run(1);
  BOOST_CHECK_EQUAL(c.node(1).serve_until()[kFirst], ~std::uint64_t{0});
  const std::uint64_t before = c.now_us();
  c.write(kFirst, "a", 1);
  BOOST_CHECK_EQUAL(c.now_us(), before);  // the write has not waited for a tick
  c.node(1).crash();
  c.node(1).start();
  c.until([&c] { return c.leader(kFirst) != 0; });
  const std::uint64_t again = c.now_us();
  c.write(kFirst, "a", 2);
  BOOST_CHECK_LE(c.now_us() - again, 2 * kTickUs);
}

BOOST_AUTO_TEST_CASE(a_reply_waits_for_who_may_serve) {
  Cluster c(3, with_leases());
  c.genesis(3);
  c.run(40);
  for (std::uint64_t store = 1; store <= 3; ++store) {
    BOOST_CHECK(c.node(store).host().may_serve(kFirst, c.now_us()));
  }
  std::uint64_t before = c.now_us();
  c.write(kFirst, "a", 1);
  // The write takes a few ticks, because followers learn the commit index from heartbeats.
  BOOST_CHECK_LE(c.now_us() - before, 4 * kTickUs);
  const std::uint64_t slow = c.leader(kFirst) == 1 ? 2 : 1;
  c.node(slow).publishes = false;  // simulates a replica that is slow to rebuild its route table
  before = c.now_us();
  c.write(kFirst, "a", 2);
  BOOST_CHECK_GT(c.now_us() - before, 700'000U);
  BOOST_CHECK_LE(c.now_us() - before, 1'400'000U);
  BOOST_CHECK(!c.node(slow).host().may_serve(kFirst, c.now_us()));
  before = c.now_us();
  // The slow replica's serve lease has expired, so this write does not wait for it.
  c.write(kFirst, "a", 3);
  BOOST_CHECK_LE(c.now_us() - before, 4 * kTickUs);
  c.node(slow).publishes = true;
  c.write(kFirst, "a", 4);
  c.run(20);
  BOOST_CHECK(c.node(slow).host().may_serve(kFirst, c.now_us()));
}

BOOST_AUTO_TEST_CASE(a_new_leader_takes_all_for_granted_for_a_while) {
  Cluster c(3, with_leases());
  c.genesis(3);
  c.run(40);
  const std::uint64_t old = c.leader(kFirst);
  c.cut = {old};
  BOOST_CHECK(c.node(old).host().may_serve(kFirst, c.now_us()));
  c.until([&c] { return c.leader(kFirst) != 0; });
  const std::uint64_t elected = c.now_us();
  c.write(kFirst, "a", 1);
  BOOST_CHECK_GE(c.now_us() - elected, 900'000U);
  BOOST_CHECK(!c.node(old).host().may_serve(kFirst, c.now_us()));
}

BOOST_AUTO_TEST_CASE(a_leadership_that_is_handed_over_delays_no_reply) {
  Cluster c(3, with_leases());
  c.genesis(3);
  c.write(kFirst, "a", 1);
  c.run(40);
  const StoreId next = *c.node(c.leader(kFirst)).host().find(kFirst)->successor(no_delay);
  c.manage(kFirst, TransferTo{next});
  c.until([&] { return c.leader(kFirst) == next.value; });
  std::uint64_t before = c.now_us();
  c.write(kFirst, "a", 2);
  BOOST_CHECK_LE(c.now_us() - before, 6 * kTickUs);
  // If a replica is unreachable, the new leader must delay its replies, because that replica may
  // still hold a serve lease from the previous leader.
  c.run(40);
  const std::uint64_t silent =
      6 - next.value - c.node(next.value).host().find(kFirst)->successor(no_delay)->value;
  const StoreId third = *c.node(next.value).host().find(kFirst)->successor(no_delay);
  c.cut = {silent};
  c.manage(kFirst, TransferTo{third});
  c.until([&] { return c.leader(kFirst) == third.value; });
  before = c.now_us();
  c.write(kFirst, "a", 3);
  BOOST_CHECK_GE(c.now_us() - before, 900'000U);
}

BOOST_AUTO_TEST_CASE(nobody_waits_for_a_process_that_ends) {
  Cluster c(3, with_leases());
  c.genesis(3);
  c.write(kFirst, "a", 1);
  c.run(40);
  const std::uint64_t ends = c.leader(kFirst) % 3 + 1;
  c.node(ends).host().surrender();
  c.settle();
  BOOST_CHECK(!c.node(ends).host().may_serve(kFirst, c.now_us()));
  c.run(8);
  BOOST_CHECK(!c.node(ends).host().may_serve(kFirst, c.now_us()));
  c.cut = {ends};
  const std::uint64_t before = c.now_us();
  c.write(kFirst, "a", 2);
  BOOST_CHECK_LE(c.now_us() - before, 4 * kTickUs);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::range::host_test
