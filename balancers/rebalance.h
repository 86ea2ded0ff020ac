// Evens out the connections of the nodes: the rules of `skald ctl rebalance`.
//
// Pure; tools/rebalance.h is its shell. A node cannot move a client, only ask it to leave, and a
// load balancer may bring it back to a full node. So each step plans from the counts as they are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace skald::balancers {

class Rebalance {
 public:
  static constexpr std::uint64_t kStepMs = 200;
  /// For clients that were sent away to connect again.
  static constexpr std::uint64_t kPatienceMs = 30'000;

  enum class Outcome : std::uint8_t {
    goes_on,
    even,           ///< each node is within 5 % of the mean, or one client
    clients_stick,  ///< they come back, but not to the nodes that have too few
    clients_stay_away,
  };
  /// Nodes are given by their index.
  struct Move {
    std::size_t from = 0;
    std::size_t to = 0;
    std::uint64_t count = 0;
  };
  struct Step {
    Outcome outcome = Outcome::goes_on;
    std::vector<Move> moves{};
  };

  /// `rate`: clients a second, of all nodes together.
  explicit Rebalance(std::uint64_t rate) : rate_(rate) {}

  /// Every kStepMs. `clients`: of each node; always the same nodes, and one at least.
  Step step(const std::vector<std::uint64_t>& clients);
  /// A Move has closed so many connections.
  void sent_away(std::uint64_t count);
  std::uint64_t moved() const { return moved_; }

 private:
  std::vector<Move> plan(std::vector<std::uint64_t> clients, std::uint64_t share);

  const std::uint64_t rate_;
  std::uint64_t credit_ = 0;  // clients, times 1000
  std::uint64_t total_ = 0;   // at the first step
  std::uint64_t moved_ = 0;
  std::uint64_t least_lack_ = ~std::uint64_t{0};  // of all nodes below their share
  std::uint64_t returned_by_then_ = 0;
  std::uint64_t idle_ms_ = 0;
  std::vector<std::uint64_t> referred_;  // clients, by node
};

}  // namespace skald::balancers
