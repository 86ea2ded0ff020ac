// Keeps QoS 0 messages behind earlier inserts of their publisher into the same inbox.
//
// QoS 0 reaches a connected client without going through the log, so it could overtake an earlier
// QoS 1 message: a lamp that is sent "on" and then "off" would stay on. So a QoS 0 message waits
// here until all inserts of its publisher into that inbox are answered. If the publisher sends
// another insert meanwhile, the waiting messages go through the log ahead of it.
//
// Owned by the loop's Client, and does no I/O. A *link* is a pair of a publisher and an inbox,
// identified by a hash. A collision only makes two links wait for each other. A message that would
// have to wait is dropped if its tenant has no room.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "mqtt/access/tenant/budget.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

class QosOrder {
 public:
  using Link = std::uint64_t;

  /// Waiting messages count in `memory`, which must outlive this object.
  explicit QosOrder(tenant::Budget& memory) : memory_(memory) {}

  /// `inbox` is a hash of its name.
  static Link link_of(std::uint64_t inbox, const mqtt::Publisher& publisher);

  /// Call when an insert begins. Returns the waiting messages, which must be inserted before it.
  std::vector<Unlogged> begin(Link link);
  /// Call when the insert has been answered.
  void end(Link link);
  /// Accepts a QoS 0 message, which take_ready() returns at once or later. Returns false if the
  /// message is dropped, because too many bytes are waiting.
  bool pass(Link link, Unlogged message);
  /// Messages that may now be sent without the log, in order.
  std::vector<Unlogged> take_ready() { return std::exchange(ready_, {}); }

  std::size_t waiting_bytes() const { return bytes_; }
  bool empty() const { return links_.empty() && ready_.empty(); }

 private:
  struct OnWay {
    std::uint32_t inserts = 0;
    std::vector<Unlogged> behind;
  };

  std::vector<Unlogged> take_behind(OnWay& on_way);

  tenant::Pool memory_;
  tenant::SharedPayloads payloads_;
  absl::flat_hash_map<Link, OnWay> links_;
  std::vector<Unlogged> ready_;
  std::size_t bytes_ = 0;
};

}  // namespace skald::inbox
