// Tests that a liveness epoch is never ended while its node may still act, even if messages are
// lost or late, or the leader changes.
#include "kv/liveness/liveness_lease.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "kv/liveness/liveness_messages.h"
#include "kv/timing.h"

namespace skald::liveness::liveness_lease_test {
namespace {

const LivenessEpoch kLivenessEpoch{NodeId{7}, EpochNumber{70}};
constexpr std::uint64_t kSecond = 1'000'000;

/// Ticks the ledger every 50 ms, as a leader with a quorum would. Returns the epochs that the
/// ledger declares over.
std::vector<LivenessEpoch> tick_until(LivenessLedger& ledger, std::uint64_t from_us,
                                      std::uint64_t until_us) {
  std::vector<LivenessEpoch> over;
  for (std::uint64_t now = from_us; now <= until_us; now += 50'000) {
    for (const LivenessEpoch epoch : ledger.tick(now, now)) over.push_back(epoch);
  }
  return over;
}

BOOST_AUTO_TEST_CASE(renewed_as_long_as_it_asks) {
  LivenessHolder holder;
  LivenessLedger ledger;
  ledger.begin({}, 0);
  for (std::uint64_t now = kSecond; now < 20 * kSecond; now += timing::kRenewUs) {
    holder.granted(holder.ask(now), ledger.renew(kLivenessEpoch, now - 50'000, now));
    BOOST_CHECK(ledger.tick(now, now).empty());
    BOOST_CHECK_GT(holder.until_us(), now + 2 * kSecond);
  }
}

BOOST_AUTO_TEST_CASE(ended_once_and_not_renewed_again) {
  LivenessLedger ledger;
  ledger.begin({kLivenessEpoch}, kSecond);
  BOOST_CHECK(tick_until(ledger, kSecond, 4 * kSecond).empty());
  BOOST_CHECK(tick_until(ledger, 4 * kSecond, 5 * kSecond) == std::vector{kLivenessEpoch});
  BOOST_CHECK(tick_until(ledger, 5 * kSecond, 6 * kSecond).empty());
  BOOST_CHECK_EQUAL(ledger.renew(kLivenessEpoch, 6 * kSecond, 6 * kSecond), 0);
}

/// A leader that was frozen for 4 s has seen no lease renewals. It must not take that as expiry, or
/// it would end the liveness epochs of all nodes, including its own.
BOOST_AUTO_TEST_CASE(a_leader_that_stood_still_ends_nothing) {
  LivenessLedger ledger;
  ledger.begin({kLivenessEpoch}, 0);
  BOOST_CHECK(tick_until(ledger, 0, kSecond).empty());
  const std::uint64_t wakes = 5 * kSecond;
  BOOST_CHECK(ledger.tick(kSecond, wakes).empty());  // another node may be the leader by now
  // The node turns out to be still the leader, and now reads the pending renewals.
  BOOST_CHECK(ledger.tick(wakes, wakes + 100'000).empty());
  ledger.renew(kLivenessEpoch, wakes, wakes + 110'000);
  BOOST_CHECK(tick_until(ledger, wakes + 150'000, wakes + 3 * kSecond).empty());
  BOOST_CHECK(tick_until(ledger, wakes + 3 * kSecond, wakes + 4 * kSecond) ==
              std::vector{kLivenessEpoch});
}

BOOST_AUTO_TEST_CASE(a_leader_without_a_quorum_gives_nothing) {
  LivenessLedger ledger;
  ledger.begin({}, 0);
  BOOST_CHECK_EQUAL(ledger.renew(kLivenessEpoch, std::nullopt, 10 * kSecond), 0);
  BOOST_CHECK_EQUAL(ledger.renew(kLivenessEpoch, 7 * kSecond, 10 * kSecond), 0);
  BOOST_CHECK_EQUAL(ledger.renew(kLivenessEpoch, 8 * kSecond, 10 * kSecond), kSecond);
}

/// When the leader's ledger declares a liveness epoch over, the node that held its lease must
/// already have stopped acting. Tested with a clock up to 1 % slow, leader changes, and late or
/// lost messages.
BOOST_AUTO_TEST_CASE(over_means_stopped) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    LivenessHolder holder;
    LivenessLedger ledger;
    // The holder's clock runs at this many thousandths of the real speed.
    const std::uint64_t slow = random.between(990, 1000);
    struct Answer {
      std::uint64_t at, number, duration;
    };
    std::vector<Answer> under_way;
    std::uint64_t anchor = 0;
    ledger.begin({}, 0);
    for (std::uint64_t now = 0; now < 60 * kSecond; now += 50'000) {
      const std::uint64_t holders = now * slow / 1000;
      std::erase_if(under_way, [&](const Answer& answer) {
        if (answer.at > now) return false;
        holder.granted(answer.number, answer.duration);
        return true;
      });
      if (!random.one_in(30))
        // A quorum has acked a round of heartbeats. In this test, every election also includes such
        // a round.
        anchor = now;
      if (random.one_in(200)) {
        anchor = now;
        ledger.begin({kLivenessEpoch}, now);
      }
      const bool quiet = now / (7 * kSecond) % 2 == 1;
      if (!quiet && now % timing::kRenewUs == 0) {
        const std::uint64_t number = holder.ask(holders);
        const std::uint64_t arrives = now;
        if (!random.one_in(4)) {
          under_way.push_back({arrives + random.below(kSecond), number,
                               ledger.renew(kLivenessEpoch, anchor, arrives)});
        }
      }
      if (ledger.tick(anchor, now).empty()) continue;
      BOOST_REQUIRE_MESSAGE(holder.until_us() <= holders, "seed " << seed);
      for (const Answer& answer : under_way) {
        LivenessHolder later = holder;
        later.granted(answer.number, answer.duration);
        BOOST_REQUIRE_MESSAGE(later.until_us() <= holders, "seed " << seed);
      }
      break;
    }
  }
}

BOOST_AUTO_TEST_CASE(messages_come_back) {
  const auto renewal =
      decode_liveness_message(encode_liveness_message(Renewal{kLivenessEpoch, 5}, 1));
  BOOST_REQUIRE(renewal.ok());
  BOOST_CHECK(std::get<Renewal>(*renewal).epoch == kLivenessEpoch);
  BOOST_CHECK_EQUAL(std::get<Renewal>(*renewal).number, 5);
  const std::string bytes = encode_liveness_message(RenewalAnswer{6, 7, true}, 1);
  const auto answer = decode_liveness_message(bytes);
  BOOST_REQUIRE(answer.ok());
  BOOST_CHECK_EQUAL(std::get<RenewalAnswer>(*answer).number, 6);
  BOOST_CHECK_EQUAL(std::get<RenewalAnswer>(*answer).duration_us, 7);
  BOOST_CHECK(std::get<RenewalAnswer>(*answer).ended);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    BOOST_CHECK(!decode_liveness_message(bytes.substr(0, size)).ok());
  }
  const std::string lapsed =
      encode_liveness_message(Lapsed{{kLivenessEpoch, {NodeId{8}, EpochNumber{80}}}}, 1);
  const auto read = decode_liveness_message(lapsed);
  BOOST_REQUIRE(read.ok());
  BOOST_REQUIRE_EQUAL(std::get<Lapsed>(*read).epochs.size(), 2);
  BOOST_CHECK(std::get<Lapsed>(*read).epochs[0] == kLivenessEpoch);
  BOOST_CHECK(!decode_liveness_message(lapsed.substr(0, lapsed.size() - 1)).ok());
}

}  // namespace
}  // namespace skald::liveness::liveness_lease_test
