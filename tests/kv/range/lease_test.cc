// Tests serve leases (kv/range/serve_lease.h) over a slow link, under a steady stream of commands.
#include <boost/test/unit_test.hpp>
#include <deque>
#include <optional>
#include <utility>

#include "kv/range/serve_lease.h"

namespace skald::range::lease_test {
namespace {

constexpr std::uint64_t kMs = 1000;
constexpr ReplicaId kReplica{2};

/// Simulates a leader that gets a command every 20 ms, and one replica behind a link with a fixed
/// delay.
struct DelayedLink {
  explicit DelayedLink(std::uint64_t one_way_ms) : one_way_us(one_way_ms * kMs) {}

  void step(std::uint64_t now_us) {
    if (now_us % (20 * kMs) == 0) held.push_back({now_us, ++last});
    while (!seen.empty() && seen.front().first <= now_us) {
      holder.published(seen.front().second);
      seen.pop_front();
      reports.push_back({now_us + one_way_us, holder.report(now_us)});
    }
    while (!reports.empty() && reports.front().first <= now_us) {
      asked = reports.front().second;
      granter.note(kReplica, *asked);
      reports.pop_front();
    }
    if (!held.empty() && held.back().first == now_us) seen.push_back({now_us + one_way_us, last});
    if (now_us % (50 * kMs) == 0) tick(now_us);
    while (!held.empty() && granter.may_reply(held.front().second, now_us)) {
      longest_us = std::max(longest_us, now_us - held.front().first);
      held.pop_front();
    }
  }

  /// Imitates Range::tick_serve.
  void tick(std::uint64_t now_us) {
    for (const auto& [since_us, index] : held) {
      if (now_us - since_us >= granter.timeout_us()) granter.raise(index);
    }
    if (asked) {
      const std::uint64_t duration = granter.on_report(kReplica, *asked, now_us, now_us);
      if (duration > 0) granted.push_back({now_us + one_way_us, {asked->number, duration}});
      asked.reset();
    }
    while (!granted.empty() && granted.front().first <= now_us) {
      holder.granted(granted.front().second.first, granted.front().second.second);
      granted.pop_front();
    }
  }

  std::uint64_t one_way_us;
  raft::Index last = 10;
  LeaseHolder holder;
  LeaseGranter granter{std::nullopt, 10};
  // The replies that the leader is holding back, each with its command's arrival time and log
  // index.
  std::deque<std::pair<std::uint64_t, raft::Index>> held;
  std::deque<std::pair<std::uint64_t, raft::Index>> seen;
  std::deque<std::pair<std::uint64_t, LeaseHolder::Report>> reports;
  std::optional<LeaseHolder::Report> asked;
  std::deque<std::pair<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>>> granted;
  std::uint64_t longest_us = 0;
};

/// Returns the total time for which the replica is unable to serve. Measures for 10 s, after a
/// warm-up of 3 s.
std::uint64_t out_of_service_ms(DelayedLink& line) {
  std::uint64_t out = 0;
  for (std::uint64_t now_us = kMs; now_us < 13'000 * kMs; now_us += kMs) {
    line.step(now_us);
    if (now_us > 3'000 * kMs && !line.holder.may_serve(now_us)) ++out;
  }
  return out;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(serve_leases)

BOOST_AUTO_TEST_CASE(a_replica_behind_a_slow_link_serves) {
  for (const std::uint64_t one_way_ms : {1, 50, 120, 150}) {
    DelayedLink line(one_way_ms);
    BOOST_TEST_CONTEXT(one_way_ms << " ms one way") {
      BOOST_TEST(out_of_service_ms(line) == 0U);
      BOOST_TEST(line.longest_us < 500 * kMs);
    }
  }
}

BOOST_AUTO_TEST_CASE(nobody_waits_for_long_for_a_replica_that_is_far_behind) {
  DelayedLink line(900);
  out_of_service_ms(line);
  BOOST_TEST(line.longest_us <= 1'600 * kMs);
  line.longest_us = 0;
  for (std::uint64_t now_us = 13'000 * kMs; now_us < 20'000 * kMs; now_us += kMs) line.step(now_us);
  BOOST_TEST(line.longest_us <= 600 * kMs);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace skald::range::lease_test
