// The lifecycle of a node: decides when it opens its stores, begins a liveness epoch, serves,
// begins anew and stops (state.h names the phases).
//
// This is a state machine without I/O, created once per start of the node. The code that drives it
// (the "shell") is the main thread or the simulator. After each input, the shell runs the steps
// from next_step() until none is left, and publishes state() before and after each step. All times
// come from a monotonic clock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "config/base/notice.h"
#include "kv/landscape/node_status.h"
#include "mqtt/node/state.h"

namespace skald::node {

inline constexpr std::uint64_t kStartPollMs = 5;

enum class Step : std::uint8_t {
  /// Empty the data directory and start again. This happens when a node leaves its own unused
  /// single-node cluster to join another cluster.
  empty_directory,
  /// Stop, call DataDirectory::rebuild() with successor(), and start again.
  rebuild,
  /// Exit, because no cluster was found, this release is too old, or a node alone is damaged.
  give_up,
  begin_founding,  ///< call DataDirectory::begin_founding()
  settle,  ///< Record the cluster on disk (DataDirectory::join()), before other nodes are told.
  open_stores,  ///< open the stores, then call stores_opened()
  begin_epoch,  ///< call begin_epoch()
  /// Open the listeners, create the loops, and tell the stores to serve. Then call listens().
  open_listeners,
  serve,  ///< start the loops, then call serves()
  /// Tell each store and the cluster actor to hand over to other nodes. Call handed_over() for each
  /// answer.
  hand_over,
  /// Close all client connections, then stop the stores. If begin_anew() has caused this step, keep
  /// the stores running and call clients_gone().
  close_clients,
  /// End the loops, and call Service::serve() with epoch number 0. Each store then reports again
  /// that it has started (store_started()).
  end_loops,
};

/// Facts about the node at its start.
struct Start {
  bool is_clustered = false;
  ClusterId cluster;             ///< the cluster that the node's data belongs to; 0: none
  bool has_stores = false;       ///< the data directory has been used before
  std::uint32_t time_scale = 1;  ///< tick() time runs slower than real time by this factor
  /// Its log or its identity is damaged. It may have forgotten votes and acks, so it opens no
  /// store.
  bool lacks_log = false;
};

/// External conditions that the shell samples five times a second, and every kStartPollMs
/// while the node starts.
struct Health {
  std::uint64_t leases_until_us = ~std::uint64_t{0};  ///< when the node's earliest lease ends
  bool disk_fails = false;
  bool disk_is_low = false;
  bool quorums_stay = true;  ///< quorums remain after all stopping nodes have gone
  bool is_damaged = false;
  bool is_apart = false;  ///< see Standing
  // These come from StartClock.
  bool has_time = true;  ///< is_settled()
  bool clock_in_doubt = false;
  bool has_uncounted_gap = false;
};

class Lifecycle {
 public:
  explicit Lifecycle(const Start& start);

  void tick(std::uint64_t now_us, const Health& health);
  void on_status(const landscape::NodeStatus& status);
  void stores_opened() { state_.phase = Phase::waiting_for_ranges; }
  /// Call once for each store; see host::Started.
  void store_started(EpochNumber ended);
  bool have_stores_started() const { return awaits_time_ || state_.has_epoch(); }
  /// Returns the new epoch's number. The shell then ends the previous epoch in every store, and
  /// calls last_epoch_ended() for each.
  EpochNumber begin_epoch(std::uint64_t node_time_ms);
  void last_epoch_ended();
  void listens();
  void serves() { state_.phase = Phase::serving; }
  /// Call when the other nodes have ended this node's current liveness epoch.
  void epoch_ended();
  /// Begins a graceful stop that takes at most `grace_us` of real time. The node keeps serving
  /// while it gradually disconnects its clients; `clients` is their number. Call stop() once
  /// has_left() is true.
  void leave(std::uint64_t grace_us, std::uint64_t clients);
  bool has_left() const;
  /// Hands over range leadership, then closes the clients. Requires: state().has_loops(), and no
  /// new clients are being accepted.
  void stop();
  void handed_over();
  /// Starts over with a new liveness epoch, while stores, Raft and connections to other nodes keep
  /// running. Requires: why_begin_anew() is not null, and no new clients are being accepted.
  void begin_anew();
  void clients_gone();

  std::optional<Step> next_step();
  std::vector<Notice> take_notices() { return std::exchange(notices_, {}); }
  const State& state() const { return state_; }
  ClusterId cluster() const { return status_.cluster; }
  NodeId successor() const { return status_.successor; }
  /// The reason why this serving node needs a new liveness epoch, for the log. Null if it needs
  /// none.
  const char* why_begin_anew() const;

 private:
  void decided();
  void enter(Phase phase, std::size_t answers, std::uint64_t timeout_us);
  void go_on();
  void end_if_damaged();
  Readiness readiness();

  const Start start_;
  State state_;
  landscape::NodeStatus status_;
  Health health_;
  std::deque<Step> steps_;
  std::vector<Notice> notices_;
  std::size_t awaited_ = 0;       // answers outstanding in this phase
  std::uint64_t give_up_us_ = 0;  // the deadline of this phase
  std::uint64_t now_us_ = 0;
  std::uint64_t leased_us_ = 0;  // the last time at which the node held all leases
  std::uint64_t led_us_ = 0;     // the last time at which most inbox ranges had leaders
  std::uint64_t left_us_ = 0;    // the time by which all clients will have been sent away
  EpochNumber ended_;
  bool awaits_time_ = false;  // all stores have started, but no epoch has begun
  bool has_epoch_ended_ = false;
  bool is_ending_ = false;  // because of damage
};

}  // namespace skald::node
