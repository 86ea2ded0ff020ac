// Manages the two connections to one other node. It makes the RPC calls on them, and checks that
// the node still answers.
//
// Peer is a CAF actor pinned to the RPC thread. Senders queue frames on its SendQueue, and wake it
// only for those that they cannot send themselves (pushes.h). The connection manager runs on the
// same thread, and passes connections to the Peer by direct function calls.
#pragma once

#include <absl/container/flat_hash_set.h>
#include <kj/async.h>

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/rpc/connection.h"
#include "actors/rpc/kj_loop.h"
#include "actors/rpc/pushes.h"
#include "actors/rpc/send_queues.h"
#include "gossip/hello.h"
#include "gossip/link_flow.h"
#include "gossip/pairing.h"

namespace skald::actors {

class Peer final : public KjPinned, private kj::TaskSet::ErrorHandler {
 public:
  /// Callbacks by which the peer notifies the connection manager.
  struct Reports {
    /// Called when the other node has sent a changed hello.
    std::function<void(Peer&)> told;
    /// Called when the peer has relayed frames from the node `from` to us, before they are
    /// delivered.
    std::function<void(Peer&, NodeId from)> relayed;
    /// Called when the peer (`from`) asks us to relay a frame to the node `to`.
    std::function<void(Channel, Port, std::string frame, NodeId to, NodeId from)> pass_on;
  };

  Peer(caf::actor_config& config, NodeId us, std::shared_ptr<SendQueues> send_queues,
       std::shared_ptr<SendQueue> send_queue, const gossip::Hello& hello, Reports reports);

  ~Peer() noexcept override = default;

  const char* name() const override { return "peer"; }
  Handlers make_handlers() override;
  void on_exit() override { pair_ = nullptr; }

  const gossip::Hello& hello() const { return hello_; }
  void set_hello(const gossip::Hello& hello) { hello_ = hello; }
  gossip::Pairing& pairing() { return pairing_; }
  /// True if the node is connected and has answered within timing::kAnsweredRecentlyUs.
  bool is_alive() const;
  bool is_connected() const { return pair_ != nullptr && pair_->is_whole; }
  /// True if the connections have been silent for so long that new ones should replace them. That
  /// helps only if the network has lost packets; a busy node would just lose what is on its way.
  bool is_stalled() const;
  /// The part of a silence that the distance explains. Requires: is_connected().
  std::uint64_t allowance_us() const { return pair_->pushes->flow().allowance_us(); }
  /// True if the node answers in time and the bulk channel has been quiet lately.
  bool is_idle() const;

  /// Called when the other node begins a new pair of connections (control and bulk) with the id
  /// `pair`. If the new pair takes precedence, closes the previous one and returns true.
  bool accept(std::uint64_t pair);
  /// Creates the RPC object that the other node calls on `connection`. `pair` is the id that the
  /// control and bulk connections share.
  schema::Link::Client serve(Channel channel, std::uint64_t pair, Connection& connection);
  /// Takes over the control or bulk connection with the id `pair`. The node counts as connected
  /// once both are adopted.
  void adopt(Channel channel, std::uint64_t pair, kj::Own<Connection> connection,
             schema::Link::Client link);
  /// Closes both connections to the node, if `pair` is still their id.
  void lose(std::uint64_t pair, const std::string& reason);
  /// Closes both connections to the node if `context` refuses the certificate on either.
  void check_certificates(SSL_CTX* context);

  /// Sends the frames and answers that are not urgent, pings the node, and detects timeouts. Call
  /// it every kNetworkTickMs.
  void tick();
  /// Time since the node last answered on the control channel, less the allowance; nullopt if it is
  /// not connected.
  std::optional<std::uint64_t> silent_us() const;
  /// Sends this node's changed hello.
  void tell(const gossip::Hello& ours);
  /// Sends all queued frames, then a goodbye. has_parted() becomes true when the goodbye is
  /// answered.
  void part();
  bool has_parted() const { return !is_connected() || farewells_ == 0; }

 private:
  class LinkServer;

  struct ChannelLink {
    kj::Own<Connection> connection;
    schema::Link::Client link = nullptr;
    std::uint64_t answered_us = 0;
    bool pinging = false;
    /// The response to the last ping. Releasing it sends a Finish, so it waits for the next ping.
    std::optional<capnp::Response<schema::Link::PingResults>> pinged;
    std::map<Port, std::string> partial;  // the pieces of large frames received so far
    absl::flat_hash_set<gossip::QuestionId> unfinished;  // the other node's calls of push
  };
  using Source = std::pair<NodeId, Port>;
  /// The frames for one port that arrived in one RPC call.
  struct Arrived {
    Source source;
    std::vector<std::string> frames{};
    gossip::Urgency urgency = gossip::Urgency::tick;
  };
  struct Pair {
    ~Pair() { pushes->close(); }

    std::uint64_t id = 0;
    bool is_whole = false;
    bool is_leaving = false;  // the other node has said goodbye
    std::uint64_t since_us = 0;
    std::uint64_t measured_us = 0;  // the time of the last ping on the control channel
    std::shared_ptr<Pushes> pushes;
    gossip::PeakDelay our_delay;
    gossip::PeakDelay their_delay;
    std::array<ChannelLink, kChannels> channel_links;
    /// Frames that arrived before both connections were ready on our side. That happens when the
    /// other node finishes its setup first. connected() delivers them.
    std::vector<Arrived> early;
    std::vector<gossip::QuestionId> held;  // bulk calls that are answered once the actors have room
    kj::Own<kj::TaskSet> tasks;            // declared last: its promises use the other members
  };

  static ChannelLink& link_of(Pair& pair, Channel channel) {
    return pair.channel_links[static_cast<std::size_t>(channel)];
  }
  void taskFailed(kj::Exception&& exception) override;
  void connected();
  void measure();
  void pump(bool is_tick = false);
  void ping(Channel channel);
  void say_farewell();
  Pair* answered(Channel channel, std::uint64_t pair);
  // The following functions handle calls from the other node.
  Pair* current(std::uint64_t pair) {
    return pair_ != nullptr && pair_->id == pair ? pair_.get() : nullptr;
  }
  bool filter(Channel channel, std::uint64_t pair, capnp::rpc::Message::Reader message);
  void returned(Channel channel, capnp::rpc::Return::Reader answer);
  void take(Channel channel, gossip::QuestionId question, schema::Link::PushParams::Reader call);
  void hand_over(Pair& pair, Arrived arrived);
  void told(std::uint64_t pair, const gossip::Hello& hello);

  std::shared_ptr<SendQueues> send_queues_;
  std::shared_ptr<SendQueue> send_queue_;
  gossip::Hello hello_;
  Reports reports_;
  gossip::Pairing pairing_;
  std::unique_ptr<Pair> pair_;
  bool parting_ = false;
  std::uint64_t bulk_us_ = 0;          // time of the last frame on the bulk channel
  std::size_t farewells_ = kChannels;  // goodbyes that are not answered yet
};

}  // namespace skald::actors
