#include "kv/route/route_table.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "kv/range/command_channels.h"
#include "kv/route/router.h"

namespace skald::route::route_table_test {
namespace {

using range::Boundary;
using range::Descriptor;
using range::Outcome;

Descriptor whole_range() {
  Descriptor d;
  d.id = RangeId{1};
  d.epoch = {1, 1};
  d.replicas = {{range::StoreId{1}, ReplicaId{1}, {}}};
  return d;
}

BOOST_AUTO_TEST_CASE(the_newest_boundary_wins_and_gaps_are_told) {
  const auto range = [](std::uint64_t id, std::string start, std::optional<std::string> end,
                        std::uint64_t boundary_ver) {
    Descriptor d;
    d.id = RangeId{id};
    d.boundary = {std::move(start), std::move(end)};
    d.epoch = {1, boundary_ver};
    return d;
  };
  RouteTable table;
  BOOST_CHECK(table.find("a") == nullptr);
  BOOST_CHECK(table.learn(range(1, "", std::nullopt, 1)));
  BOOST_CHECK(table.gaps().empty());
  // The table learns of a split's new range while it still holds the parent's old boundary.
  BOOST_CHECK(table.learn(range(2, "m", std::nullopt, 2)));
  BOOST_CHECK(table.find("a")->id == RangeId{1});
  BOOST_CHECK(table.find("m")->id == RangeId{2});
  BOOST_CHECK(table.learn(range(1, "", "f", 3)));
  BOOST_CHECK(!table.learn(range(1, "", std::nullopt, 1)));
  BOOST_CHECK(table.find("g") == nullptr);
  BOOST_REQUIRE_EQUAL(table.gaps().size(), 1);
  BOOST_CHECK(table.gaps().front() == (Boundary{"f", "m"}));
}

/// A range remembers only the latest replies on each command channel. If a reply is lost, the
/// router must limit the number of further commands that it sends. Otherwise the range would forget
/// the lost reply before the retry arrives.
BOOST_AUTO_TEST_CASE(no_number_is_given_beyond_the_replies_that_a_channel_keeps) {
  const Descriptor d = whole_range();
  Router router({{NodeId{1}, EpochNumber{1}}, 1}, {});
  router.learn(d);
  for (std::uint64_t op = 1; op <= 200; ++op) router.submit(op, "k", "");
  std::uint64_t highest = 0;
  std::size_t answered = 0;
  for (int round = 0; round < 100; ++round) {
    for (const Router::Request& request : router.take().requests) {
      range::Reply reply;
      if (const auto* data = std::get_if<range::DataRequest>(&request.body)) {
        highest = std::max(highest, data->seq);
        if (data->seq == 1) continue;
        router.on_reply(data->id, reply);
        ++answered;
      } else {
        reply.next_seq = 1;
        reply.descriptors = {d};
        router.on_reply(std::get<range::ReadRequest>(request.body).id, reply);
      }
    }
  }
  BOOST_TEST(highest == range::kChannelWindow);
  BOOST_TEST(answered == range::kChannelWindow - 1);
}

BOOST_AUTO_TEST_CASE(a_command_carries_the_level_for_which_it_was_made) {
  Router router({{NodeId{1}, EpochNumber{1}}, 1}, {});
  router.learn(whole_range());
  router.submit(1, "k", "before");
  Descriptor raised = whole_range();
  raised.level = kOldestLevel + 1;
  const auto read = std::get<range::ReadRequest>(router.take().requests.at(0).body);
  router.on_reply(read.id, {Outcome::kDone, {}, 1, {}, {raised}});
  router.learn(whole_range());  // a stale descriptor must not lower the level again
  router.submit(2, "k", "after");
  const auto requests = router.take().requests;
  BOOST_TEST(std::get<range::DataRequest>(requests.at(0).body).level == kOldestLevel);
  BOOST_TEST(std::get<range::DataRequest>(requests.at(1).body).level == raised.level);
}

BOOST_AUTO_TEST_CASE(no_command_is_made_below_the_oldest_level) {
  Router router({{NodeId{1}, EpochNumber{1}}, 1}, {});
  BOOST_TEST(router.level_for("k") == kOldestLevel);
  Descriptor stale = whole_range();
  stale.level = kOldestLevel - 1;
  router.learn(stale);
  BOOST_TEST(router.level_for("k") == kOldestLevel);
}

/// The router's clock is 0 until its first tick. Requests made before that tick must not time out
/// when the clock jumps to the real time.
BOOST_AUTO_TEST_CASE(the_first_tick_takes_no_request_for_lost) {
  constexpr std::uint64_t kUptimeUs = 3'600'000'000;
  for (const bool before_the_read_is_answered : {true, false}) {
    Router router({{NodeId{1}, EpochNumber{1}}, 1}, {});
    router.learn(whole_range());
    router.submit(1, "k", "command");
    const auto read = std::get<range::ReadRequest>(router.take().requests.at(0).body);
    if (before_the_read_is_answered) router.tick(kUptimeUs);
    router.on_reply(read.id, {Outcome::kDone, {}, 1, {}, {whole_range()}});
    const auto data = std::get<range::DataRequest>(router.take().requests.at(0).body);
    router.tick(kUptimeUs);
    router.on_reply(data.id, {});
    BOOST_TEST(router.take().results.size() == 1U);
  }
}

/// A range that accepts commands of up to `largest` bytes, and records those that it applies.
struct Range {
  range::Reply operator()(const range::DataRequest& data) {
    range::Reply reply;
    if (data.bytes.size() > largest) {
      reply.outcome = range::Outcome::kTooLarge;
    } else if (data.seq != applied.size() + 1) {
      reply.outcome = range::Outcome::kGap;
    } else {
      applied.push_back(data.bytes);
      reply.bytes = "r" + data.bytes;
    }
    return reply;
  }

  const std::size_t largest;
  std::vector<std::string> applied;
};

/// An oversized command is reported to its caller, and does not block later commands.
BOOST_AUTO_TEST_CASE(a_command_that_is_too_large_is_answered) {
  const Descriptor d = whole_range();
  Router router({{NodeId{1}, EpochNumber{1}}, 1}, {});
  router.learn(d);
  Range range{.largest = 8, .applied = {}};
  const std::vector<std::string> commands{"one", "far too large", "three", "also too large"};
  for (std::uint64_t op = 1; op <= commands.size(); ++op) router.submit(op, "k", commands[op - 1]);
  std::map<std::uint64_t, Outcome> outcomes;
  for (std::uint64_t now_us = 0; now_us < 2'000'000 && router.waiting() > 0; now_us += 50'000) {
    router.tick(now_us);
    Router::Out out = router.take();
    for (const Router::Result& result : out.results) outcomes[result.op] = result.outcome;
    for (const Router::Request& request : out.requests) {
      if (const auto* data = std::get_if<range::DataRequest>(&request.body)) {
        router.on_reply(data->id, range(*data));
      } else {
        range::Reply reply;
        reply.next_seq = 1;
        reply.descriptors = {d};
        router.on_reply(std::get<range::ReadRequest>(request.body).id, reply);
      }
    }
  }
  for (const Router::Result& result : router.take().results) outcomes[result.op] = result.outcome;
  BOOST_TEST(router.waiting() == 0U);
  BOOST_TEST(range.applied == (std::vector<std::string>{"one", "", "three", ""}),
             boost::test_tools::per_element());
  BOOST_CHECK(outcomes == (std::map<std::uint64_t, Outcome>{{1, Outcome::kDone},
                                                            {2, Outcome::kTooLarge},
                                                            {3, Outcome::kDone},
                                                            {4, Outcome::kTooLarge}}));
}

}  // namespace
}  // namespace skald::route::route_table_test
