// Two nodes dial each other at random times, sometimes simultaneously, and their connections may be
// slow or break. Once the faults stop, both must agree on a single pair of connections.
#include "gossip/pairing.h"

#include <array>
#include <boost/test/unit_test.hpp>
#include <deque>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "config/base/random.h"

namespace skald::gossip::pairing_test {
namespace {

struct Node {
  Node(std::uint64_t us, std::uint64_t them) : id(us), pairing(NodeId{us}, NodeId{them}) {}

  std::uint64_t id;
  Pairing pairing;
};

/// A simulated connection. Each end receives its events in order, but with any delay.
struct Connection {
  enum class Event { called, accepted, refused, closed };
  struct End {
    std::deque<Event> notes;
    bool closed = false;
  };

  std::array<End, 2> ends;  // one end for each of the two nodes
};

class World {
 public:
  explicit World(std::uint64_t seed) : random_(seed), nodes_{Node(1, 2), Node(2, 1)} {}

  void run(int steps, bool breaks) {
    for (int i = 0; i < steps; ++i) {
      const std::size_t node = random_.below(2);
      const std::uint64_t dice = random_.below(100);
      if (dice < 20) {
        call(node);
      } else if (dice < 25 && breaks) {
        break_one();
      } else if (dice < 27 && breaks) {
        restart(node);
      } else {
        deliver(node);
      }
    }
  }

  /// Runs without faults: delivers everything in flight, and lets unconnected nodes dial again.
  void settle() {
    for (int i = 0; i < 50; ++i) {
      call(0);
      call(1);
      while (deliver(random_.below(2)) || deliver(0) || deliver(1)) {
      }
    }
  }

  void check() {
    const std::uint64_t pair = nodes_[0].pairing.pair();
    BOOST_TEST(pair != 0U);
    BOOST_TEST(pair == nodes_[1].pairing.pair());
    BOOST_TEST(connections_.contains(pair));
    BOOST_TEST(connections_.size() == 1U);
  }

  /// Returns how often a node has replaced its pair of connections by accepting a new one.
  int replaced() const { return replaced_; }

 private:
  using Event = Connection::Event;

  void call(std::size_t node) {
    Pairing& pairing = nodes_[node].pairing;
    if (!pairing.is_idle()) return;
    const std::uint64_t pair = ++last_pair_;
    pairing.call(pair);
    connections_[pair].ends[1 - node].notes = {Event::called};
  }

  /// Delivers to `node` the next event of one of its connections. Returns false if no event is
  /// pending.
  bool deliver(std::size_t node) {
    std::vector<std::uint64_t> ready;
    for (const auto& [pair, one] : connections_) {
      if (!one.ends[node].notes.empty()) ready.push_back(pair);
    }
    if (ready.empty()) return false;
    const std::uint64_t pair = ready[random_.below(ready.size())];
    std::deque<Event>& notes = connections_[pair].ends[node].notes;
    const Event note = notes.front();
    notes.pop_front();
    take(node, pair, note);
    return true;
  }

  void take(std::size_t node, std::uint64_t pair, Event note) {
    Pairing& pairing = nodes_[node].pairing;
    const std::uint64_t before = pairing.pair();
    if (note == Event::called) {
      const bool accepted = pairing.called(pair);
      connections_[pair].ends[1 - node].notes.push_back(accepted ? Event::accepted
                                                                 : Event::refused);
      if (accepted && before != 0) {
        ++replaced_;
        close(node, before);
      }
    } else if (note == Event::accepted) {
      if (!pairing.answered(pair)) close(node, pair);
    } else {
      pairing.lost(pair);
      close(node, pair);
    }
  }

  /// Closes the end of the connection that belongs to `node`. The peer notices this only after it
  /// has received the messages in flight.
  void close(std::size_t node, std::uint64_t pair) {
    const auto found = connections_.find(pair);
    if (found == connections_.end()) return;
    std::array<Connection::End, 2>& ends = found->second.ends;
    if (std::exchange(ends[node].closed, true)) return;
    ends[node].notes.clear();
    if (ends[1 - node].closed) {
      connections_.erase(found);
    } else {
      ends[1 - node].notes.push_back(Event::closed);
    }
  }

  /// Breaks a random connection. Messages in flight are lost, and each end notices the break at its
  /// own time.
  void break_one() {
    if (connections_.empty()) return;
    auto one = connections_.begin();
    std::advance(one, static_cast<std::ptrdiff_t>(random_.below(connections_.size())));
    for (Connection::End& end : one->second.ends) {
      if (!end.closed) end.notes = {Event::closed};
    }
  }

  void restart(std::size_t node) {
    std::vector<std::uint64_t> pairs;
    for (const auto& [pair, one] : connections_) pairs.push_back(pair);
    for (const std::uint64_t pair : pairs) close(node, pair);
    const std::uint64_t id = nodes_[node].id;
    nodes_[node] = Node(id, 3 - id);
  }

  Random random_;
  std::array<Node, 2> nodes_;
  std::map<std::uint64_t, Connection> connections_;
  std::uint64_t last_pair_ = 0;
  int replaced_ = 0;
};

BOOST_AUTO_TEST_CASE(both_keep_the_same_pair) {
  for (std::uint64_t seed = 1; seed <= 20'000; ++seed) {
    World world(seed);
    const bool breaks = seed % 2 == 0;
    world.run(60, breaks);
    world.settle();
    BOOST_TEST_CONTEXT("seed " << seed) {
      world.check();
      if (!breaks) BOOST_TEST(world.replaced() == 0);
    }
  }
}

}  // namespace
}  // namespace skald::gossip::pairing_test
