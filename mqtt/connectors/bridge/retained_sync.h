// Keeps an old retained message from replacing a newer one on topics that are bridged in both
// directions.
//
// After connecting, the bridge asks each broker for the retained messages that the opposite side
// may have missed (subscriber.h). MQTT does not tell how old a retained message is, so three rules
// decide which value wins:
//
// * The local node goes first. The bridge forwards the node's queued messages (it *catches up*)
//   before it asks the other broker. That broker's answer then includes the node's changes.
// * While catching up, the bridge skips the node's retained QoS 0 messages that it has already
//   forwarded, because the other broker may have a newer value by now.
// * If messages on one topic pass in both directions while the bridge catches up, the two sides may
//   have swapped values. The bridge then asks the other broker for all of its values again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "mqtt/connectors/bridge/side.h"

namespace skald::bridge {

class RetainedSync {
 public:
  /// The maximum number of remembered topics. For further topics, the node's message is always
  /// forwarded.
  static constexpr std::size_t kTopicsMax = 100'000;

  /// Call this when a connection begins. `pongs` is the number of PINGRESPs from the other broker
  /// so far (PendingRequests::pongs()).
  void begin(std::uint64_t pongs, std::uint64_t now_ms);
  /// Call this when the other broker may have lost its retained messages.
  void forget() { passed_.clear(); }

  /// Call this while the node may still have a backlog for the bridge; see Bridge::check_backlog().
  void backlog_seen(std::uint64_t now_ms) { busy_ms_ = now_ms; }
  /// Call this when a retained message arrives from the local node. Shortly after connecting, that
  /// counts as a sign of a backlog.
  void retained_seen(std::uint64_t now_ms);
  void tick(std::uint64_t now_ms);
  bool is_caught_up() const { return caught_up_; }

  // True if the bridge is still catching up and has forwarded this retained QoS 0 message before,
  // so that it should be skipped. Here and in the functions below, `topic` is the name used at the
  // local node.
  bool is_stale(std::string_view topic, std::string_view payload) const;
  /// Records that a retained QoS 0 message was forwarded. It gets no ack, so it counts as delivered
  /// once the number of PINGRESPs (PendingRequests::pongs()) reaches `pong`.
  void passed(std::string_view topic, std::string_view payload, std::uint64_t pong);
  /// Records that a retained message of any QoS was forwarded on a two-way topic.
  void crossed(Side from, std::string_view topic);
  /// Returns and clears the conflict flag. The flag is set if retained messages on one topic passed
  /// in both directions, so that the brokers may have swapped values.
  /// Requires: is_caught_up().
  bool take_conflict() { return std::exchange(has_conflict_, false); }
  /// True if a message reported by passed() may not have reached the other broker yet.
  bool is_on_its_way(std::string_view topic, std::uint64_t pongs) const;
  /// Forgets what passed() has recorded for the topic. Call it when a retained message is forwarded
  /// from the other broker, or with QoS 1 or 2.
  void replaced(std::string_view topic);

 private:
  struct Passed {
    std::size_t payload = 0;  // hash of the payload
    std::uint64_t pong = 0;
  };

  // The last retained QoS 0 message that was forwarded on each topic, keyed by topic hash.
  std::unordered_map<std::size_t, Passed> passed_;
  // The side that first sent a retained message on each topic, keyed by topic hash. Used only until
  // the node's backlog has been forwarded.
  std::unordered_map<std::size_t, Side> early_;
  bool has_conflict_ = false;
  std::uint64_t began_ms_ = 0;
  std::uint64_t busy_ms_ = 0;
  bool caught_up_ = false;
};

}  // namespace skald::bridge
