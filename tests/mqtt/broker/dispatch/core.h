// A test harness that calls the dispatch cores of a node's loops directly. It shows which receivers
// get a publication, and with which flags. Each receiver is a session with a test client
// (tests/mqtt/broker/session/peer.h).
//
// This harness contains no broker logic. Tests that need the whole broker (acks, back-pressure,
// ending sessions) are in tests/mqtt/broker.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/dist/state_machine.h"
#include "tests/mqtt/broker/session/peer.h"

namespace skald::dispatch::testing {

inline constexpr LivenessEpoch kLivenessEpoch{NodeId{1}, EpochNumber{1}};
inline constexpr mqtt::TimeMs kNowMs = 1'000'000;

struct Receiver : session::testing::Peer {
  Receiver(session::Workspace& workspace, codec::Version version, std::uint16_t on_loop)
      : Peer(workspace, version), loop(on_loop) {}

  std::uint16_t loop;
};

class Core {
 public:
  /// If `alone` is set, no other node publishes to this node's clients (see Dispatch::Options).
  explicit Core(std::uint16_t loops = 1, bool alone = true);

  Dispatch& dispatch(std::uint16_t loop = 0) { return loops_[loop]->dispatch; }

  /// Creates a client, and connects it to the given loop.
  Receiver& client(std::uint16_t loop = 0, codec::Version version = codec::Version::v5);
  /// Ends the client's connection.
  void leave(Receiver& client);
  /// Subscribes the client to `filter`, which may be a shared subscription.
  void subscribe(Receiver& client, const std::string& filter, codec::SubscriptionOptions options,
                 std::uint32_t id = 0);
  void unsubscribe(Receiver& client, const std::string& filter);
  /// Changes a route as the dist range would.
  void change_route(dist::RouteChange::Kind kind, const dist::Route& route);
  void add_route(const std::string& filter, dist::Receiver receiver) {
    change_route(dist::RouteChange::Kind::add, {"t", filter, std::move(receiver)});
  }

  /// Publishes on the client's loop, and hands the publication to the other loops.
  PublishResult publish(Receiver& from, const std::string& topic,
                        codec::QoS qos = codec::QoS::at_most_once, bool retain = false);
  /// Like publish(), but deliveries for other loops wait for hand_over().
  PublishResult dispatch_only(Receiver& from, const std::string& topic, codec::QoS qos,
                              bool retain = false);
  void hand_over();

 private:
  struct Loop {
    Loop(std::uint16_t index, std::uint16_t loops, bool alone, NodeReceivers& receivers);

    session::Workspace workspace;
    Dispatch dispatch;
  };

  dist::Route member_route(const Receiver& client, const topic::Filter& parsed, codec::QoS qos);

  NodeReceivers receivers_;
  std::vector<std::unique_ptr<Loop>> loops_;
  std::vector<std::unique_ptr<Receiver>> clients_;
  dist::StateMachine dist_;
  std::uint64_t last_index_ = 0;
  std::uint64_t last_incarnation_ = 0;
};

}  // namespace skald::dispatch::testing
