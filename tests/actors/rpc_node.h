// Minimal nodes for the tests of actors/rpc. Each has a network and one actor that records what it
// receives.
#pragma once

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "actors/loop/envelope.h"
#include "actors/rpc/rpc_network.h"

namespace skald::actors {

inline constexpr auto kLong = std::chrono::seconds(60);

/// The messages that the listening actor of a node has received. Thread-safe.
class Heard {
 public:
  void frames(const PeerFrames& message) {
    const std::lock_guard lock(mutex_);
    ++messages_;
    for (const std::string& frame : message.frames) {
      frames_.push_back(frame);
      bytes_ += frame.size();
    }
    if (keep_receipts_) receipts_.push_back(message.receipt);
    changed_.notify_all();
  }
  void changed(const PeerChanged& message) {
    const std::lock_guard lock(mutex_);
    changes_.push_back(message.connected);
    if (message.connected) ++ways_[message.node];
    changed_.notify_all();
  }

  /// Waits until `condition` holds. Returns false if it times out after kLong.
  bool wait(const std::function<bool(const Heard&)>& condition) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, kLong, [&] { return condition(*this); });
  }
  bool wait_frames(std::size_t count) {
    return wait([count](const Heard& heard) { return heard.frames_.size() >= count; });
  }
  /// Waits for `count` PeerFrames messages, including empty ones.
  bool wait_messages(std::size_t count) {
    return wait([count](const Heard& heard) { return heard.messages_ >= count; });
  }
  std::size_t messages() {
    const std::lock_guard lock(mutex_);
    return messages_;
  }
  bool wait_changes(std::vector<bool> expected) {
    return wait([&](const Heard& heard) { return heard.changes_ == expected; });
  }
  /// Returns how often the listener was told that `node` is reachable.
  std::size_t ways_to(std::uint64_t node) {
    const std::lock_guard lock(mutex_);
    return ways_[NodeId{node}];
  }
  bool wait_ways_to(std::uint64_t node, std::size_t count) {
    return wait([&](const Heard&) { return ways_[NodeId{node}] >= count; });
  }
  std::vector<std::string> take_frames() {
    const std::lock_guard lock(mutex_);
    return std::exchange(frames_, {});
  }
  std::vector<bool> changes() {
    const std::lock_guard lock(mutex_);
    return changes_;
  }
  void keep_receipts(bool keep) {
    const std::lock_guard lock(mutex_);
    keep_receipts_ = keep;
    receipts_.clear();
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::string> frames_;
  std::uint64_t bytes_ = 0;
  std::size_t messages_ = 0;
  std::vector<bool> changes_;
  std::map<NodeId, std::size_t> ways_;
  bool keep_receipts_ = false;
  std::vector<std::shared_ptr<const void>> receipts_;
};

inline caf::behavior listener(caf::event_based_actor* self, std::shared_ptr<Heard> heard) {
  return behavior_of(*self, {[heard](const PeerFrames& message) { heard->frames(message); },
                             [heard](const PeerChanged& message) { heard->changed(message); }});
}

struct RpcNode {
  RpcNode(caf::actor_system& system, std::uint64_t id, std::function<void(RpcOptions&)> change = {})
      : actor(system.spawn(listener, heard)) {
    RpcOptions options;
    options.hello.env = "Test";
    options.hello.node = NodeId{id};
    options.hello.name = "node" + std::to_string(id);
    options.hello.address = {"127.0.0.1", 0};
    if (change) change(options);
    auto opened = RpcNetwork::open(system, options);
    BOOST_REQUIRE_MESSAGE(opened.ok(), (opened ? "" : opened.error().message));
    network = std::move(*opened);
    network->listen(Port::cluster, actor);
  }
  ~RpcNode() {
    network.reset();
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  }

  void dial(const RpcNode& other) { dial(other.network->port()); }
  void dial(std::uint16_t port) { network->dial({"127.0.0.1", port}); }
  /// Sends the frame, and retries while the channel's send window is full.
  void send(std::uint64_t to, std::string frame, Channel channel = Channel::bulk) {
    const auto deadline = std::chrono::steady_clock::now() + kLong;
    while (!network->send(NodeId{to}, channel, Port::cluster, frame)) {
      BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
      std::this_thread::yield();
    }
  }

  std::shared_ptr<Heard> heard = std::make_shared<Heard>();
  caf::actor actor;
  std::unique_ptr<RpcNetwork> network;
};

/// Captures the log lines written during its lifetime. Thread-safe.
class LogLines final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  /// Waits up to kLong for `count` lines that contain `text`, and returns how many there are.
  std::size_t wait(const std::string& text, std::size_t count) {
    std::unique_lock lock(lines_mutex_);
    std::size_t found = 0;
    changed_.wait_for(lock, kLong, [&] {
      found = static_cast<std::size_t>(
          std::count_if(lines_.begin(), lines_.end(),
                        [&text](const std::string& line) { return line.contains(text); }));
      return found >= count;
    });
    return found;
  }

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    const std::lock_guard lock(lines_mutex_);
    lines_.emplace_back(message.payload.data(), message.payload.size());
    changed_.notify_all();
  }
  void flush_() override {}

  std::mutex lines_mutex_;
  std::condition_variable changed_;
  std::vector<std::string> lines_;
};

struct RpcWorld {
  RpcWorld() { spdlog::default_logger()->sinks().push_back(log); }
  ~RpcWorld() { spdlog::default_logger()->sinks().pop_back(); }

  std::shared_ptr<LogLines> log = std::make_shared<LogLines>();
  caf::actor_system_config config;
  caf::actor_system system{config};
};

/// Gives the node an invalid address, so that it can be reached only through a relay.
inline void hidden(RpcOptions& options) { options.hello.address.host = "nowhere.invalid"; }

}  // namespace skald::actors
