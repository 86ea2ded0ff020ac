#include "actors/rpc/send_queues.h"

#include <chrono>
#include <mutex>
#include <optional>
#include <utility>

#include "actors/loop/envelope.h"
#include "actors/loop/loop.h"
#include "actors/process/clock.h"
#include "actors/process/fail_points.h"
#include "config/base/hex.h"

namespace skald::actors {
namespace {

/// A listener that polls collect() is normally not woken. Once this many messages are waiting, we
/// wake it in case it has stopped polling.
constexpr std::size_t kMaxPiled = 1000;

/// Counts a message's bytes as unhandled for as long as the message exists.
struct Receipt {
  Receipt(std::shared_ptr<std::atomic<std::uint64_t>> to, std::uint64_t bytes)
      : unhandled(std::move(to)), size(bytes) {
    unhandled->fetch_add(size, std::memory_order_relaxed);
  }
  ~Receipt() { unhandled->fetch_sub(size, std::memory_order_relaxed); }
  Receipt(const Receipt&) = delete;
  Receipt& operator=(const Receipt&) = delete;

  std::shared_ptr<std::atomic<std::uint64_t>> unhandled;
  std::uint64_t size;
};

}  // namespace

std::shared_ptr<SendQueue> SendQueues::find(NodeId node) const {
  const std::shared_lock lock(mutex_);
  const auto found = send_queues_.find(node);
  return found == send_queues_.end() ? nullptr : found->second;
}

void SendQueues::listen(Port port, caf::actor actor, bool lazily) {
  const std::unique_lock lock(mutex_);
  for (const auto& [node, send_queue] : send_queues_) {
    if (send_queue->is_reached()) send_to(actor, PeerChanged{node, true});
  }
  listeners_[port] = {std::move(actor), lazily ? std::make_shared<Backlog>() : nullptr};
}

std::vector<PeerStats> SendQueues::stats() const {
  const std::shared_lock lock(mutex_);
  std::vector<PeerStats> all;
  for (const auto& [node, send_queue] : send_queues_) {
    PeerStats stats = send_queue->stats();
    if (stats.connects > 0) all.push_back(std::move(stats));
  }
  // Make names unique, because they are metric labels. The first connected node keeps the plain
  // name.
  std::stable_partition(all.begin(), all.end(), [](const PeerStats& one) { return one.connected; });
  std::set<std::string> names;
  for (PeerStats& one : all) {
    if (!names.insert(one.name).second) one.name += "." + hex_id(one.node.value);
  }
  return all;
}

std::string SendQueues::refusal() const {
  const std::shared_lock lock(mutex_);
  return refusal_;
}

void SendQueues::set_refusal(std::string reason) {
  const std::unique_lock lock(mutex_);
  refusal_ = std::move(reason);
}

std::set<std::string> SendQueues::early_nodes() const {
  const std::shared_lock lock(mutex_);
  std::set<std::string> names;
  for (const auto& [name, until_us] : early_until_us_) {
    if (Clock::cluster_us() < until_us) names.insert(name);
  }
  return names;
}

void SendQueues::add_early(const std::string& name, std::uint64_t for_us) {
  const std::unique_lock lock(mutex_);
  const std::uint64_t now_us = Clock::cluster_us();
  std::erase_if(early_until_us_,
                [&](auto& one) { return one.second <= now_us || one.first == name; });
  if (early_until_us_.size() < 10) early_until_us_[name] = now_us + for_us;
}

bool SendQueues::is_own(const std::string& endpoint) const {
  const std::shared_lock lock(mutex_);
  return own_.contains(endpoint);
}

void SendQueues::add_own(const std::string& endpoint) {
  const std::unique_lock lock(mutex_);
  own_.insert(endpoint);
}

void SendQueues::forget(NodeId node) {
  const std::unique_lock lock(mutex_);
  send_queues_.erase(node);
  forgotten_.insert(node);
}

void SendQueues::release(NodeId node) {
  const std::unique_lock lock(mutex_);
  send_queues_.erase(node);
}

std::shared_ptr<SendQueue> SendQueues::want(NodeId node) {
  if (std::shared_ptr<SendQueue> send_queue = find(node)) return send_queue;
  return make(node);
}

std::vector<std::pair<NodeId, std::shared_ptr<SendQueue>>> SendQueues::all() const {
  const std::shared_lock lock(mutex_);
  return {send_queues_.begin(), send_queues_.end()};
}

std::shared_ptr<SendQueue> SendQueues::make(NodeId node) {
  const std::unique_lock lock(mutex_);
  const auto found = send_queues_.find(node);
  if (found != send_queues_.end()) return found->second;
  if (send_queues_.size() >= kMaxNodes || forgotten_.contains(node)) return nullptr;
  return send_queues_[node] = std::make_shared<SendQueue>(node, windows_);
}

SendQueues::Listener SendQueues::listener(Port port) const {
  const std::shared_lock lock(mutex_);
  const auto found = listeners_.find(port);
  return found == listeners_.end() ? Listener{} : found->second;
}

void SendQueues::deliver(NodeId from, Port port, std::vector<std::string> frames,
                         gossip::Urgency urgency) {
  const Listener to = listener(port);
  if (!to.actor) return;
  std::uint64_t bytes = 0;
  for (const std::string& frame : frames) bytes += frame.size();
  PeerFrames message{from, port, std::move(frames),
                     std::make_shared<const Receipt>(unhandled_, bytes)};
  if (const int late_ms = delay_ms(static_cast<int>(port)); late_ms > 0) {
    send_after(std::chrono::milliseconds(late_ms), to.actor, std::move(message));
    return;
  }
  if (to.backlog) {
    const std::lock_guard lock(to.backlog->mutex);
    to.backlog->frames.push_back(std::move(message));
    if (to.backlog->frames.size() >= kMaxPiled) urgency = gossip::Urgency::now;
    if (urgency == gossip::Urgency::tick || to.backlog->told) return;
    to.backlog->told = urgency == gossip::Urgency::now;
    message = {from, port, {}};
  }
  std::optional<Loop::Deferral> deferral;
  if (urgency == gossip::Urgency::commit) deferral.emplace(to.actor, bytes);
  // Send without an execution unit, so that the actor does not run on the RPC thread.
  send_to(to.actor, std::move(message));
}

std::vector<PeerFrames> SendQueues::collect(Port port) {
  const std::shared_ptr<Backlog> backlog = listener(port).backlog;
  if (!backlog) return {};
  const std::lock_guard lock(backlog->mutex);
  backlog->told = false;
  return std::exchange(backlog->frames, {});
}

void SendQueues::set_connected(SendQueue& send_queue, const PeerChanged& change,
                               const std::string& name) {
  // Notify under the lock, so that an actor that starts listening concurrently is told exactly
  // once.
  const std::unique_lock lock(mutex_);
  const bool had_relay = change.connected && send_queue.is_reached();
  send_queue.set_connected(change.connected, name);
  for (const auto& [port, listener] : listeners_) {
    // When a direct connection replaces a relay, report a disconnect first, so that listeners
    // resend their frames. This is needed because new frames may overtake those still at the relay,
    // and receivers refuse frames that are out of order.
    if (had_relay) send_to(listener.actor, PeerChanged{change.node, false});
    send_to(listener.actor, change);
  }
}

bool SendQueues::set_way(NodeId node, NodeId via) {
  const std::unique_lock lock(mutex_);
  const auto send_queue = send_queues_.find(node);
  const auto way = send_queues_.find(via);
  if (send_queue == send_queues_.end()) return false;
  const bool was_reached = send_queue->second->is_reached();
  if (!send_queue->second->set_way(way == send_queues_.end() ? nullptr : way->second)) return false;
  const bool is_reached = send_queue->second->is_reached();
  for (const auto& [port, listener] : listeners_) {
    if (was_reached) send_to(listener.actor, PeerChanged{node, false});
    if (is_reached) send_to(listener.actor, PeerChanged{node, true});
  }
  return true;
}

void SendQueues::renew_way(NodeId node) {
  const std::unique_lock lock(mutex_);
  const auto send_queue = send_queues_.find(node);
  if (send_queue == send_queues_.end() || send_queue->second->is_connected() ||
      !send_queue->second->is_reached())
    return;
  for (const auto& [port, listener] : listeners_) {
    send_to(listener.actor, PeerChanged{node, false});
    send_to(listener.actor, PeerChanged{node, true});
  }
}

void SendQueues::release_listeners() {
  const std::unique_lock lock(mutex_);
  listeners_.clear();
}

}  // namespace skald::actors
