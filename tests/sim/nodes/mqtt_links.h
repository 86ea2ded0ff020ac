// The connections between simulated nodes, with the guarantees of actors/state/network.h: frames to
// one node on one channel arrive in order and at most once while the connection lasts. A break
// loses frames silently, and one end may notice late. Each node dials all running nodes; addresses
// and relays are not simulated. With a rate, the ports of the bulk channel share it in turns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "config/base/link_state.h"
#include "config/base/random.h"
#include "gossip/hello.h"
#include "gossip/link_flow.h"
#include "tests/sim/engine/network.h"
#include "tests/sim/engine/scheduler.h"

namespace skald::sim {

class MqttLinks {
 public:
  /// The interface through which the connections talk to their node.
  class End {
   public:
    enum class Answer : std::uint8_t { kAccepted, kRefused, kRemoved };

    virtual gossip::Hello hello() const = 0;
    virtual Answer meet(const gossip::Hello& theirs) = 0;
    /// Called when the peer refuses this node's hello.
    virtual void refused(Answer answer) = 0;
    /// Called when both connections to `peer` (control and bulk) are up, or when one of them
    /// breaks.
    virtual void on_peer(Machine peer, bool connected) = 0;
    /// False while the node's process is frozen.
    virtual bool answers() const = 0;

   protected:
    ~End() = default;
  };

  MqttLinks(Scheduler& scheduler, Random random, const NetworkOptions& options);

  /// Call this when the machine's process starts. Dials all other running machines.
  void start(Machine machine, End& end);
  /// Call this when the machine's process has ended. Its peers usually notice at once.
  void stop(Machine machine);
  /// If `machine` runs, it exchanges hellos with all that run in another network. Returns true if
  /// one of them and it have accepted each other. No connection follows.
  bool greet(Machine machine, MqttLinks& others);
  /// `machine` closes its connection to `peer`.
  void part(Machine machine, Machine peer) { network_.reset(machine, peer); }

  /// Sends a frame on the control or bulk channel, and runs `deliver` when it arrives. Returns
  /// false, and sends nothing, if `from` is not connected to `to`.
  bool send(Machine from, Machine to, bool control, std::size_t bytes,
            std::function<void()> deliver, std::uint16_t port = 0);
  /// Sends on the control channel, together with the next frame to that node or at the next
  /// flush().
  bool send_soon(Machine from, Machine to, std::function<void()> deliver);
  void flush(Machine from);
  /// True if machine `at` has recently heard from all its peers, and has had no recent bulk
  /// traffic.
  bool is_idle(Machine at) const;
  /// The time since the last frame from `peer`; ~0 if it is not connected.
  Micros silent_us(Machine at, Machine peer) const;
  /// For peer 0, it has the longest delay of all links.
  LinkState link(Machine at, Machine peer, std::uint16_t port = 0) const;
  bool is_thin() const { return options_.bytes_per_s != 0; }
  /// The bulk bytes that have passed thin links.
  std::uint64_t bulk_bytes() const { return bulk_bytes_; }
  /// Sends pings, and closes silent connections. Call it on every tick of a node.
  void tick(Machine machine);

  /// Lets tests cut and reset links.
  Network& network() { return network_; }
  /// Ends all network faults.
  void calm();

 private:
  struct Queued {
    Micros since = 0;
    std::size_t bytes = 0;  // that have not left yet
    std::function<void()> arrive;
  };
  /// The state of a connection, as seen from one end.
  struct Side {
    std::uint64_t number = 0;  // identifies the connection; 0: there is none
    Micros heard = 0;
    bool is_broken = false;  // the connection has broken, but this end may not know it yet
    Micros bulk = 0;         // time of the last bulk frame, in either direction
    std::vector<std::function<void()>> lazy{};
    std::map<std::uint16_t, std::deque<Queued>> ports{};  // those that have frames
    gossip::PeakDelay delay{};
  };

  void flush(Machine from, Machine to);
  void take_turn(Machine from, Machine to, std::uint16_t port);
  void dial_later(Machine a, Machine b);
  void dial(Machine a, Machine b);
  void lose(Machine machine, Machine peer);
  void broken(Machine machine, Machine peer);

  Scheduler& scheduler_;
  const NetworkOptions options_;
  std::uint64_t bulk_bytes_ = 0;
  Random random_;
  Network network_;
  std::map<Machine, End*> running_;
  std::map<std::pair<Machine, Machine>, Side> sides_;
  std::uint64_t last_number_ = 0;
};

}  // namespace skald::sim
