// Spreads client connections evenly over the nodes: the logic of `skald ctl rebalance`.
//
// Pure; tools/skald/rebalance.h does the I/O. A node cannot move a client. It can only ask the
// client to leave, and a load balancer may then send the client back to a full node. So each step
// makes a new plan from the current counts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace skald::balancers {

class Rebalance {
 public:
  static constexpr std::uint64_t kStepMs = 200;
  /// The time to wait for moved clients to reconnect.
  static constexpr std::uint64_t kTimeoutMs = 30'000;

  enum class Outcome : std::uint8_t {
    goes_on,
    even,           ///< each node is within 5 % or one client of the mean
    clients_stick,  ///< clients reconnect, but not to the nodes that have too few
    clients_stay_away,
  };
  /// A request to move `count` clients between two nodes. `from` and `to` are indexes into the
  /// vector that was passed to step().
  struct Move {
    std::size_t from = 0;
    std::size_t to = 0;
    std::uint64_t count = 0;
  };
  struct Step {
    Outcome outcome = Outcome::goes_on;
    std::vector<Move> moves{};
  };

  /// `rate` is the maximum number of clients to move per second, across all nodes.
  explicit Rebalance(std::uint64_t rate) : rate_(rate) {}

  /// Call it every kStepMs with each node's client count. Requires: always the same nodes, and at
  /// least one.
  Step step(const std::vector<std::uint64_t>& clients);
  /// Reports how many connections a Move has closed.
  void sent_away(std::uint64_t count);
  std::uint64_t moved() const { return moved_; }

 private:
  std::vector<Move> plan(std::vector<std::uint64_t> clients, std::uint64_t share);

  const std::uint64_t rate_;
  // The number of clients that the rate limit still allows to be moved, in thousandths.
  std::uint64_t credit_ = 0;
  std::uint64_t total_ = 0;  // number of clients before the first move
  std::uint64_t moved_ = 0;
  // The smallest imbalance seen so far, used to detect progress. The imbalance adds up how far each
  // node is below the mean number of clients.
  std::uint64_t least_lack_ = ~std::uint64_t{0};
  std::uint64_t returned_by_then_ = 0;
  std::uint64_t idle_ms_ = 0;
  std::vector<std::uint64_t> referred_;  // number of clients redirected to each node
};

}  // namespace skald::balancers
