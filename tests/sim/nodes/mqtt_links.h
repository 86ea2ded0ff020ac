// The connections between simulated nodes. They promise what actors/rpc/network.h promises: frames
// to one node on one channel arrive in order, each at most once, while the connection lasts. A
// break loses frames without a word, and one end may learn of it late. Each node calls all others
// that run: addresses and the way by a third node are not simulated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "config/base/random.h"
#include "gossip/hello.h"
#include "tests/sim/engine/network.h"
#include "tests/sim/engine/scheduler.h"

namespace skald::sim {

class MqttLinks {
 public:
  /// A node, as its connections see it.
  class End {
   public:
    enum class Answer : std::uint8_t { kAccepted, kRefused, kRemoved };

    virtual gossip::Hello hello() const = 0;
    virtual Answer meet(const gossip::Hello& theirs) = 0;
    /// The other end has given this answer.
    virtual void refused(Answer answer) = 0;
    /// Both connections to `peer` stand, or one of them broke.
    virtual void on_peer(Machine peer, bool connected) = 0;
    /// False: its process stands still.
    virtual bool answers() const = 0;

   protected:
    ~End() = default;
  };

  MqttLinks(Scheduler& scheduler, Random random, const NetworkOptions& options);

  /// The process of the machine has started, and dials all others that run.
  void start(Machine machine, End& end);
  /// It is gone. The others usually hear of that at once.
  void stop(Machine machine);
  /// It closes its connection to `peer`.
  void part(Machine machine, Machine peer) { network_.reset(machine, peer); }

  /// False: the node is not connected, nothing was taken.
  bool send(Machine from, Machine to, bool control, std::size_t bytes,
            std::function<void()> deliver);
  /// On the control channel, with the next frame to that node or with its next flush().
  bool send_soon(Machine from, Machine to, std::function<void()> deliver);
  void flush(Machine from);
  /// All nodes answer, and no bulk frames travel.
  bool is_idle(Machine at) const;
  /// How long nothing has come from `peer`; ~0 when it is not connected.
  Micros silent_us(Machine at, Machine peer) const;
  /// Sends pings, and gives up connections that say nothing. To be called on every tick of a node.
  void tick(Machine machine);

  /// To be cut and reset.
  Network& network() { return network_; }
  /// The faults have ended.
  void calm();

 private:
  /// What one end knows of its connection to another.
  struct Side {
    std::uint64_t number = 0;  // of the connection; 0: there is none
    Micros heard = 0;
    bool is_broken = false;  // though this end may not know
    Micros bulk = 0;         // the last such frame, either way
    std::vector<std::function<void()>> lazy{};
  };

  void flush(Machine from, Machine to);
  void dial_later(Machine a, Machine b);
  void dial(Machine a, Machine b);
  void lose(Machine machine, Machine peer);
  void broken(Machine machine, Machine peer);

  Scheduler& scheduler_;
  Random random_;
  Network network_;
  std::map<Machine, End*> running_;
  std::map<std::pair<Machine, Machine>, Side> sides_;
  std::uint64_t last_number_ = 0;
};

}  // namespace skald::sim
