// Tests how clients are rebalanced between nodes. The simulated clients reconnect after a delay,
// and choose their new node in various ways.
#include "balancers/rebalance.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <map>
#include <numeric>

#include "config/base/random.h"

namespace skald::balancers::rebalance_test {
namespace {

enum class Way { referred, by_chance, in_turn, same_node, never };

struct Fleet {
  std::vector<std::uint64_t> clients;
  std::uint64_t rate = 100;
  std::uint64_t steps_away = 1;
  std::uint64_t moved = 0;

  Rebalance::Outcome run(Way way, Random random = Random(1)) {
    Rebalance core(rate);
    // Pending reconnects. Maps the step at which a client reconnects to the node that it chooses.
    std::multimap<std::uint64_t, std::size_t> arrivals;
    for (std::uint64_t now = 1;; ++now) {
      while (auto one = arrivals.extract(now)) ++clients[one.mapped()];
      const Rebalance::Step step = core.step(clients);
      if (step.outcome != Rebalance::Outcome::goes_on) return step.outcome;
      for (const auto& [from, to, count] : step.moves) {
        clients[from] -= count;
        core.sent_away(count);
        for (std::uint64_t i = 0; i < count; ++i) {
          const std::size_t by_way[] = {to, random.below(clients.size()), ++moved % clients.size(),
                                        from};
          if (way != Way::never) arrivals.emplace(now + steps_away, by_way[static_cast<int>(way)]);
        }
      }
      BOOST_REQUIRE(moved * 1000 <= now * Rebalance::kStepMs * rate);
      BOOST_REQUIRE(now < 100'000);
    }
  }
};

BOOST_AUTO_TEST_CASE(connections_become_even_at_the_rate) {
  for (std::uint64_t seed = 1; seed <= 900; ++seed) {
    BOOST_TEST_INFO_SCOPE("seed " << seed);
    Random random(seed);
    Fleet fleet{std::vector<std::uint64_t>(random.between(2, 9)), random.between(3, 900),
                random.between(1, 25)};
    const std::uint64_t most = random.one_in(2) ? 12 : 1000;
    for (std::uint64_t& count : fleet.clients) count = random.one_in(4) ? 0 : random.below(most);
    const double mean = std::accumulate(fleet.clients.begin(), fleet.clients.end(), 0.0) /
                        static_cast<double>(fleet.clients.size());
    BOOST_REQUIRE(fleet.run(static_cast<Way>(seed % 3), random) == Rebalance::Outcome::even);
    for (const std::uint64_t count : fleet.clients) {
      BOOST_REQUIRE(std::abs(static_cast<double>(count) - mean) <= std::max(1.0, mean / 19.9));
    }
  }
}

BOOST_AUTO_TEST_CASE(no_more_clients_move_than_must) {
  Fleet even{{1000, 1020, 980}};
  BOOST_CHECK(even.run(Way::referred) == Rebalance::Outcome::even && even.moved == 0);
  Fleet slow{.clients = {1500, 1500, 0}, .steps_away = 50};
  BOOST_CHECK(slow.run(Way::referred) == Rebalance::Outcome::even && slow.moved <= 1000);
}

BOOST_AUTO_TEST_CASE(it_gives_up_on_clients_that_cannot_move) {
  Fleet bound{{1500, 1500, 0}};
  BOOST_CHECK(bound.run(Way::same_node) == Rebalance::Outcome::clients_stick && bound.moved < 100);
  Fleet gone{{1500, 1500, 0}};
  BOOST_CHECK(gone.run(Way::never) == Rebalance::Outcome::clients_stay_away && gone.moved == 1000);
}

}  // namespace
}  // namespace skald::balancers::rebalance_test
