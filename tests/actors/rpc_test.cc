// Tests the guarantees of actors/state/network.h, with several nodes in one process over loopback.
#include <boost/test/unit_test.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/actors/relay.h"
#include "tests/actors/rpc_node.h"

namespace skald::actors::rpc_test {
namespace {

/// The network's clock moves in ticks, so the silence is 0 from an answer until the next tick.
void await_answer(const RpcNode& node, NodeId from) {
  const auto deadline = std::chrono::steady_clock::now() + kLong;
  while (node.network->silent_us(from) != 0) {
    BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
    std::this_thread::yield();
  }
}

BOOST_AUTO_TEST_SUITE(rpc)

BOOST_FIXTURE_TEST_CASE(frames_arrive_in_order, RpcWorld) {
  RpcNode a(system, 1);
  RpcNode b(system, 2);
  BOOST_TEST(!a.network->send(NodeId{2}, Channel::bulk, Port::cluster, "nobody there"));
  BOOST_TEST(a.network->silent_us(NodeId{2}) == ~std::uint64_t{0});
  a.dial(b);
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  BOOST_REQUIRE(b.heard->wait_changes({true}));
  constexpr std::size_t kFrames = 20'000;
  for (std::size_t i = 0; i < kFrames; ++i) {
    a.send(2, std::to_string(i));
    b.send(1, std::to_string(i), Channel::control);
  }
  for (RpcNode* node : {&a, &b}) {
    BOOST_REQUIRE(node->heard->wait_frames(kFrames));
    const std::vector<std::string> frames = node->heard->take_frames();
    BOOST_REQUIRE(frames.size() == kFrames);
    for (std::size_t i = 0; i < kFrames; ++i) BOOST_REQUIRE(frames[i] == std::to_string(i));
  }
  await_answer(a, NodeId{2});
  const PeerStats stats = a.network->stats().at(0);
  BOOST_TEST(stats.channels[1].frames_sent == kFrames);
  BOOST_TEST(stats.channels[0].frames_received == kFrames);
}

BOOST_FIXTURE_TEST_CASE(a_lazy_listener_is_woken_only_for_what_may_not_wait, RpcWorld) {
  RpcNode a(system, 1);
  RpcNode b(system, 2);
  b.network->listen_lazily(Port::dist_store, b.actor);
  a.dial(b);
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  BOOST_TEST(a.network->send_soon(NodeId{2}, Port::dist_store, "first"));
  a.send(2, "behind it", Channel::control);
  BOOST_REQUIRE(b.heard->wait_frames(1));
  BOOST_TEST(b.heard->messages() == 1U);
  BOOST_TEST(a.network->send(NodeId{2}, Channel::control, Port::dist_store, "second"));
  BOOST_REQUIRE(b.heard->wait_messages(2));
  BOOST_TEST((b.heard->take_frames() == std::vector<std::string>{"behind it"}));
  std::vector<std::string> collected;
  for (const PeerFrames& message : b.network->collect(Port::dist_store)) {
    collected.insert(collected.end(), message.frames.begin(), message.frames.end());
  }
  BOOST_TEST((collected == std::vector<std::string>{"first", "second"}));
  BOOST_TEST(b.network->collect(Port::dist_store).empty());
}

BOOST_FIXTURE_TEST_CASE(nodes_stay_in_idle_mode_until_there_is_work_or_silence, RpcWorld) {
  RpcNode a(system, 1);
  RpcNode b(system, 2);
  Relay relay(b.network->port());
  a.dial(relay.port());
  BOOST_REQUIRE(a.heard->wait_changes({true}) && b.heard->wait_changes({true}));
  const auto until_both_are_idle = [&](bool in_idle_mode, Channel with_frames_on) {
    const auto deadline = std::chrono::steady_clock::now() + kLong;
    // Require the mode for several ticks in a row, because a single late answer also ends idle
    // mode.
    for (int times = 0; times < 3;) {
      BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
      a.network->send(NodeId{2}, with_frames_on, Port::cluster, "frame");
      b.network->send_soon(NodeId{1}, Port::cluster, "sign of life");
      BOOST_REQUIRE(a.heard->wait_frames(1));  // the frame is sent with the next tick
      a.heard->take_frames();
      times = a.network->in_idle_mode() == in_idle_mode && b.network->in_idle_mode() == in_idle_mode
                  ? times + 1
                  : 0;
    }
  };
  until_both_are_idle(true, Channel::control);
  until_both_are_idle(false, Channel::bulk);
  until_both_are_idle(true, Channel::control);
  relay.hold(true);
  const auto deadline = std::chrono::steady_clock::now() + kLong;
  while (a.network->silent_us(NodeId{2}) < 400'000) {
    BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
    std::this_thread::yield();
  }
  BOOST_TEST(!a.network->in_idle_mode());
}

BOOST_FIXTURE_TEST_CASE(nodes_that_exchange_only_pings_stay_in_idle_mode, RpcWorld) {
  RpcNode a(system, 1);
  RpcNode b(system, 2);
  a.dial(b);
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  const auto deadline = std::chrono::steady_clock::now() + kLong;
  // Each answered ping resets the silence. Start over if an answer was late.
  std::uint64_t silent_us = 0;
  for (int pings = 0; pings < 4; std::this_thread::yield()) {
    BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
    const std::uint64_t before_us = std::exchange(silent_us, a.network->silent_us(NodeId{2}));
    pings = a.network->in_idle_mode() ? pings + (silent_us < before_us ? 1 : 0) : 0;
  }
}

BOOST_FIXTURE_TEST_CASE(both_may_dial_at_once_and_one_seed_is_enough, RpcWorld) {
  std::vector<std::unique_ptr<RpcNode>> nodes;
  for (std::uint64_t id = 1; id <= 5; ++id) nodes.push_back(std::make_unique<RpcNode>(system, id));
  for (auto& node : nodes) node->dial(*nodes[2]);
  nodes[2]->dial(*nodes[0]);
  const std::vector<bool> all(4, true);
  for (auto& node : nodes) {
    BOOST_REQUIRE(node->heard->wait([&](const Heard&) {
      std::size_t connected = 0;
      for (const PeerStats& one : node->network->stats()) connected += one.connected ? 1 : 0;
      return connected == 4;
    }));
  }
}

BOOST_FIXTURE_TEST_CASE(large_frames_go_in_pieces, RpcWorld) {
  RpcNode a(system, 1);
  RpcNode b(system, 2);
  a.dial(b);
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  std::string large(100 << 20, 'x');
  for (std::size_t i = 0; i < large.size(); i += 4099) large[i] = static_cast<char>(i % 251);
  a.send(2, "before");
  a.send(2, large);
  a.send(2, "after");
  BOOST_REQUIRE(b.heard->wait_frames(3));
  const std::vector<std::string> frames = b.heard->take_frames();
  BOOST_TEST(frames[0] == "before");
  BOOST_TEST((frames[1] == large));
  BOOST_TEST(frames[2] == "after");
  BOOST_TEST(!a.network->send(NodeId{2}, Channel::bulk, Port::cluster,
                              std::string(kMaxFrameBytes + 1, 'x')));
}

BOOST_FIXTURE_TEST_CASE(a_cut_connection_comes_back, RpcWorld) {
  RpcNode a(system, 1, hidden);
  RpcNode b(system, 2, hidden);
  Relay relay(b.network->port());
  a.dial(relay.port());
  std::vector<bool> changes{true};
  BOOST_REQUIRE(a.heard->wait_changes(changes));
  for (int i = 0; i < 5; ++i) {
    relay.cut();
    changes.insert(changes.end(), {false, true});
    BOOST_REQUIRE(a.heard->wait_changes(changes));
    BOOST_REQUIRE(b.heard->wait_changes(changes));
    a.send(2, std::to_string(i));
    BOOST_REQUIRE(b.heard->wait_frames(1));
    BOOST_TEST((b.heard->take_frames() == std::vector{std::to_string(i)}));
  }
  BOOST_TEST(a.network->stats().at(0).connects == 6U);
}

BOOST_FIXTURE_TEST_CASE(a_stopped_node_is_silent_then_lost, RpcWorld) {
  RpcNode a(system, 1, [](RpcOptions& options) {
    hidden(options);
    options.windows = {1 << 20, 1 << 20};
  });
  RpcNode b(system, 2, hidden);
  Relay relay(b.network->port());
  a.dial(relay.port());
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  relay.hold(true);
  const std::string frame(1 << 16, 'x');
  std::size_t taken = 0;
  while (a.network->send(NodeId{2}, Channel::bulk, Port::cluster, frame)) ++taken;
  BOOST_TEST(taken >= 16U);
  BOOST_TEST(taken <= 17U);  // one frame may already have left
  BOOST_TEST(a.network->stats().at(0).channels[1].refused == 1U);
  const auto deadline = std::chrono::steady_clock::now() + kLong;
  while (a.network->silent_us(NodeId{2}) < 500'000) {
    BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
    std::this_thread::yield();
  }
  BOOST_TEST((a.heard->changes() == std::vector{true}));
  BOOST_REQUIRE(a.heard->wait_changes({true, false}));
  BOOST_TEST(!a.network->send(NodeId{2}, Channel::bulk, Port::cluster, frame));
  relay.hold(false);
  BOOST_REQUIRE(a.heard->wait_changes({true, false, true}));
  static_cast<void>(b.heard->take_frames());
  a.send(2, "again");
  BOOST_REQUIRE(b.heard->wait_frames(1));
  BOOST_TEST(b.heard->take_frames().back() == "again");
}

/// The relay's kernel acknowledges all bytes, as that of a busy node does. A new connection would
/// come through, because the nodes know each other's addresses.
BOOST_FIXTURE_TEST_CASE(a_node_that_is_slow_to_answer_keeps_its_connections, RpcWorld) {
  RpcNode a(system, 1);
  RpcNode b(system, 2);
  Relay relay(b.network->port());
  a.dial(relay.port());
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  relay.hold(true);
  a.send(2, "late");
  while (a.network->silent_us(NodeId{2}) < 1'500'000 && a.heard->changes().size() == 1)
    std::this_thread::yield();
  relay.hold(false);
  BOOST_REQUIRE((a.heard->changes() == std::vector{true}));
  BOOST_TEST(b.heard->wait_frames(1));
}

BOOST_FIXTURE_TEST_CASE(a_third_node_stands_in_for_a_broken_link, RpcWorld) {
  RpcNode a(system, 1, hidden);
  RpcNode b(system, 2, hidden);
  RpcNode c(system, 3);
  Relay relay(b.network->port());
  a.dial(relay.port());
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  a.dial(c);
  b.dial(c);
  BOOST_REQUIRE(a.heard->wait_changes({true, true}));
  BOOST_REQUIRE(b.heard->wait_changes({true, true}));
  relay.hold(true);
  for (RpcNode* node : {&a, &b}) {
    BOOST_REQUIRE(node->heard->wait_changes({true, true, false, true}));
  }
  const std::string large(3 << 20, 'x');
  a.send(2, large);
  b.send(1, "back", Channel::control);
  BOOST_REQUIRE(b.heard->wait_frames(1));
  BOOST_TEST((b.heard->take_frames() == std::vector{large}));
  BOOST_REQUIRE(a.heard->wait_frames(1));
  await_answer(a, NodeId{2});
  relay.hold(false);
  BOOST_REQUIRE(a.heard->wait_changes({true, true, false, true, false, true}));
}

/// Two nodes that were never connected directly talk through a third. This happens when a node
/// restarts while the direct link is broken.
BOOST_FIXTURE_TEST_CASE(a_third_node_stands_in_for_a_link_that_never_was, RpcWorld) {
  RpcNode a(system, 1, hidden);
  RpcNode b(system, 2, hidden);
  RpcNode c(system, 3);
  a.dial(c);
  b.dial(c);
  static_cast<void>(b.network->send(NodeId{1}, Channel::bulk, Port::cluster, "lost"));
  a.send(2, "first");
  b.send(1, "second");
  BOOST_REQUIRE(b.heard->wait_frames(1));
  BOOST_REQUIRE(a.heard->wait_frames(1));
  BOOST_TEST((a.heard->take_frames() == std::vector<std::string>{"second"}));
}

/// Node 3 relays between nodes 1 and 2. Its bulk channel has a small send window.
struct OnRelayPath : RpcWorld {
  OnRelayPath() {
    a.dial(c);
    b.dial(relay.port());
    static_cast<void>(b.network->send(NodeId{1}, Channel::bulk, Port::cluster, "look for a way"));
    a.send(2, "there");
    b.send(1, "back");
    BOOST_REQUIRE(a.heard->wait_frames(1) && b.heard->wait_frames(1));
    ways_of_a = a.heard->ways_to(2);
    ways_of_b = b.heard->ways_to(1);
  }
  bool both_are_told() {
    return a.heard->wait_ways_to(2, ways_of_a + 1) && b.heard->wait_ways_to(1, ways_of_b + 1);
  }

  RpcNode a{system, 1, hidden};
  RpcNode b{system, 2, hidden};
  RpcNode c{system, 3, [](RpcOptions& options) {
              hidden(options);
              options.windows[static_cast<std::size_t>(Channel::bulk)] = 1;
            }};
  Relay relay{c.network->port()};
  std::size_t ways_of_a = 0;
  std::size_t ways_of_b = 0;
};

BOOST_FIXTURE_TEST_CASE(both_ends_hear_that_a_connection_of_their_relay_broke, OnRelayPath) {
  relay.cut();
  BOOST_TEST(both_are_told());
}

BOOST_FIXTURE_TEST_CASE(both_ends_hear_that_the_third_node_dropped_frames, OnRelayPath) {
  for (int i = 0; i < 1000; ++i) a.send(2, "more than the window");
  BOOST_TEST(both_are_told());
}

BOOST_FIXTURE_TEST_CASE(nodes_that_do_not_belong_together_stay_apart, RpcWorld) {
  RpcNode test(system, 1);
  RpcNode other(system, 2);
  RpcNode prod(system, 3, [](RpcOptions& options) { options.hello.env = "Prod"; });
  prod.dial(test);
  prod.dial(other);
  test.dial(prod);
  test.dial(other);
  BOOST_REQUIRE(test.heard->wait_changes({true}));
  // Two connected nodes each start their own cluster.
  test.network->set_cluster(7);
  other.network->set_cluster(8);
  BOOST_REQUIRE(test.heard->wait_changes({true, false}));
  BOOST_REQUIRE(other.heard->wait_changes({true, false}));
  BOOST_TEST(prod.heard->changes().empty());
  BOOST_TEST(prod.network->stats().empty());
}

BOOST_FIXTURE_TEST_CASE(a_copied_data_directory_is_told, RpcWorld) {
  RpcNode a(system, 1);
  RpcNode b(system, 2);
  b.dial(a);
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  RpcNode copy(system, 2);
  copy.dial(a);
  BOOST_TEST(log->wait("a node with the same identity is connected already", 2) >= 2U);
  BOOST_TEST((a.heard->changes() == std::vector{true}));
}

BOOST_FIXTURE_TEST_CASE(what_was_sent_before_the_end_arrives, RpcWorld) {
  RpcNode b(system, 2);
  for (int round = 1; round <= 20; ++round) {
    auto a = std::make_unique<RpcNode>(system, 1);
    a->dial(b);
    BOOST_REQUIRE(a->heard->wait_changes({true}));
    for (int i = 0; i < 100; ++i) a->send(2, std::to_string(i));
    a.reset();
    BOOST_REQUIRE(b.heard->wait_frames(100));
    BOOST_TEST(b.heard->take_frames().back() == "99");
  }
}

/// Calls that arrive at the last moment must not touch freed actors. `./dev asan` detects that.
BOOST_FIXTURE_TEST_CASE(a_node_stops_while_frames_arrive, RpcWorld) {
  for (int round = 0; round < 10; ++round) {
    RpcNode a(system, 1, [](RpcOptions& options) { options.windows = {4096, 4096}; });
    RpcNode b(system, 2);
    a.dial(b);
    BOOST_REQUIRE(a.heard->wait_changes({true}));
    const std::jthread sender([&a](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        static_cast<void>(a.network->send(NodeId{2}, Channel::bulk, Port::cluster, "x"));
        std::this_thread::yield();
      }
    });
    BOOST_REQUIRE(b.heard->wait_frames(1));
    b.network.reset();
    BOOST_TEST(a.heard->wait_changes({true, false}));
  }
}

BOOST_FIXTURE_TEST_CASE(a_starting_node_hears_when_its_peer_has_the_time, RpcWorld) {
  Clock starting;
  Clock serving;
  serving.begin(-7, true);
  RpcNode a(system, 1, [&](RpcOptions& options) { options.clock = &starting; });
  RpcNode b(system, 2, [&](RpcOptions& options) { options.clock = &serving; });
  a.dial(b);
  BOOST_REQUIRE(a.heard->wait_changes({true}));
  gossip::Hello heard = starting.take_heard().at(NodeId{2}).hello;
  BOOST_TEST((!heard.has_time && heard.wall_ms != 0));
  BOOST_TEST((heard.stored_ahead_ms == -7 && heard.is_clock_trusted));
  serving.settle();
  b.network->counted();
  for (const auto deadline = std::chrono::steady_clock::now() + kLong; !heard.has_time;) {
    BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
    for (const auto& [node, one] : starting.take_heard()) heard = one.hello;
    std::this_thread::yield();
  }
}

BOOST_FIXTURE_TEST_CASE(a_port_in_use_is_told, RpcWorld) {
  RpcNode a(system, 1);
  RpcOptions options;
  options.port = a.network->port();
  const auto opened = RpcNetwork::open(system, options);
  BOOST_REQUIRE(!opened.ok());
  BOOST_TEST(opened.error().message.contains("Address already in use"), opened.error().message);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::rpc_test
