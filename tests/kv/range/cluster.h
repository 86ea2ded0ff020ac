// A test cluster of StoreHosts on in-memory storage. Every sync is instant, every message arrives
// in order, and time moves only when the test advances it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kv/range/snapshot_receiver.h"
#include "kv/range/snapshot_sender.h"
#include "kv/store/memory_engine.h"
#include "kv/store/memory_log_store.h"
#include "tests/sim/stores/kv_machine.h"

namespace skald::range {

inline constexpr std::uint64_t kTickUs = 50'000;

class Node {
 public:
  Node(StoreId id, const RangeOptions& options);

  void start();
  /// Simulates installing a release that supports this data format level. Takes effect at the next
  /// start().
  void install(std::uint32_t level) { options_.level = level; }
  /// Simulates a power loss, which discards all unflushed data.
  void crash();
  bool up() const { return host_ != nullptr; }
  void bootstrap(const Descriptor& descriptor);
  void tick(std::uint64_t now_us);
  void receive(const Packet& packet, std::uint64_t now_us);
  /// Carries out all ready work. Outgoing packets are added to `in_transit`.
  void drain(std::vector<Packet>& in_transit, std::uint64_t now_us);
  void flush();

  StoreHost& host() { return *host_; }
  store::DataStore& data() { return *data_; }
  store::MemoryLogStore& log() { return log_; }
  sim::KvMachine& kv(RangeId range) {
    return static_cast<sim::KvMachine&>(host_->find(range)->machine());
  }
  std::map<std::uint64_t, Reply>& replies() { return replies_; }
  std::map<RangeId, std::uint64_t>& serve_until() { return serve_until_; }
  std::set<StoreId> peers;
  std::vector<Packet> inbox;  ///< answers to snapshot chunks, waiting to be sent
  bool publishes = true;
  bool applies = true;
  Status started;

 private:
  void carry_out(HostReady ready, std::vector<Packet>& in_transit, std::uint64_t now_us);
  void work(RangeId range);

  const StoreId id_;
  RangeOptions options_;
  store::MemoryLogStore log_;
  store::MemoryEngine* engine_ = nullptr;
  std::unique_ptr<store::DataStore> data_;
  std::unique_ptr<StoreHost> host_;
  std::unique_ptr<SnapshotSenders> senders_;
  std::unique_ptr<SnapshotReceivers> receivers_;
  std::map<std::uint64_t, Reply> replies_;
  std::map<RangeId, std::uint64_t> serve_until_;
  std::uint64_t starts_ = 0;
};

class Cluster {
 public:
  explicit Cluster(std::uint64_t stores, RangeOptions options = {});

  Node& node(std::uint64_t store) { return *nodes_.at(store); }
  /// Delivers packets until none is in flight.
  void settle();
  void run(std::uint64_t ticks);
  /// Ticks until the predicate `so` returns true. An assertion fails after 2000 ticks.
  void until(const std::function<bool()>& so);
  /// Creates range 1, over the whole key space, on the first `voters` stores. Waits for a leader.
  void genesis(std::uint64_t voters, std::uint32_t level = kLevelNow);
  /// Returns the store whose replica is the established leader of `range`, or 0 if there is none.
  /// Stores that are down or cut off do not count.
  std::uint64_t leader(RangeId range);
  /// The stores that are cut off. All messages to or from them are lost.
  std::set<std::uint64_t> cut;
  std::function<void(const Packet&)> on_packet;  ///< called for each delivered packet

  /// Sends the range's leader a command that writes `key`, and returns the reply.
  Reply write(RangeId range, const std::string& key, std::uint64_t op,
              CommandChannelId channel = {}, std::uint64_t seq = 0,
              std::uint32_t level = kLevelNow);
  Reply manage(RangeId range, decltype(ManageRequest::body) body);
  std::uint64_t now_us() const { return now_us_; }

 private:
  std::map<std::uint64_t, std::unique_ptr<Node>> nodes_;
  std::vector<Packet> in_transit_;
  std::uint64_t now_us_ = 1'000'000;
  std::uint64_t next_id_ = 1;
};

/// Builds the initial descriptor of range `id`. It has one replica on each of `stores`, numbered
/// from 1.
Descriptor first_descriptor(RangeId id, const std::vector<std::uint64_t>& stores,
                            std::uint32_t level = kLevelNow);

}  // namespace skald::range
