#include "balancers/rebalance.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

namespace skald::balancers {

Rebalance::Step Rebalance::step(const std::vector<std::uint64_t>& clients) {
  // Give up after this many moves per node without progress. If clients reconnect to random nodes,
  // the risk of giving up through mere bad luck is about 10^-8.
  constexpr std::uint64_t kInVainPerNode = 20;
  const std::uint64_t nodes = clients.size();
  const std::uint64_t present = std::accumulate(clients.begin(), clients.end(), std::uint64_t{0});
  if (moved_ == 0) total_ = present;
  // Include the clients that we disconnected and that have not reconnected yet. Otherwise the
  // target per node would fall with each client that we move.
  const std::uint64_t away = std::min(moved_, total_ - std::min(total_, present));
  const std::uint64_t all = present + away;
  const std::uint64_t slack = std::max(nodes, all / 20);
  const auto [fewest, most] = std::ranges::minmax(clients);
  if (most * nodes <= all + slack && fewest * nodes + slack >= all) return {Outcome::even};

  // `share` is the target number of clients per node. It starts as the mean, rounded up. Once no
  // node is above that, switch to rounding down. Otherwise all nodes but one could sit just above
  // the mean, leaving the last one far below it.
  const std::uint64_t rounded_up = (all + nodes - 1) / nodes;
  const std::uint64_t share = most > rounded_up || away > 0 ? rounded_up : all / nodes;
  std::uint64_t lack = 0;
  for (const std::uint64_t count : clients) lack += all - std::min(all, count * nodes);
  if (lack < least_lack_) {
    least_lack_ = lack;
    returned_by_then_ = moved_ - away;
    idle_ms_ = 0;
  }
  if (moved_ - away >= returned_by_then_ + kInVainPerNode * nodes) return {Outcome::clients_stick};
  if ((idle_ms_ += kStepMs) > kTimeoutMs) return {Outcome::clients_stay_away};
  return {Outcome::goes_on, plan(clients, share)};
}

void Rebalance::sent_away(std::uint64_t count) {
  moved_ += count;
  if (count > 0) idle_ms_ = 0;
}

/// Plans one step's moves, taking each client from the node that currently has the most. The
/// further a node is below `share`, the more clients it gets.
std::vector<Rebalance::Move> Rebalance::plan(std::vector<std::uint64_t> clients,
                                             std::uint64_t share) {
  referred_.resize(clients.size());
  const auto room = [&](std::size_t node) { return share - std::min(share, clients[node]); };
  std::uint64_t wanted = 0;
  for (std::size_t node = 0; node < clients.size(); ++node) wanted += room(node);
  std::uint64_t planned = 0;
  std::map<std::pair<std::size_t, std::size_t>, std::uint64_t> counts;
  for (credit_ = credit_ % 1000 + rate_ * kStepMs; credit_ >= 1000; credit_ -= 1000) {
    std::size_t from = 0;
    std::size_t to = 0;
    for (std::size_t node = 1; node < clients.size(); ++node) {
      if (clients[node] > clients[from]) from = node;
      if (room(node) * (referred_[to] + 1) > room(to) * (referred_[node] + 1)) to = node;
    }
    if (clients[from] <= share) break;
    --clients[from];
    ++referred_[to];
    ++counts[{from, to}];
    if (++planned == wanted) break;
  }
  std::vector<Move> moves;
  for (const auto& [way, count] : counts) moves.push_back({way.first, way.second, count});
  return moves;
}

}  // namespace skald::balancers
