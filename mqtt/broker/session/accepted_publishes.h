// A client's incoming QoS 2 publishes that are recorded in its inbox and still await PUBREL
// [MQTT-4.3.3-10].
//
// They outlive the connection and keep their original sequence, so receivers can deduplicate a
// publish that is dispatched again after a crash.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <cstdint>

#include "mqtt/state/inbox/types.h"

namespace skald::session {

class AcceptedPublishes {
 public:
  struct Entry {
    std::uint64_t sequence = 0;
    bool handed_out = false;  // dispatched before this connection began
    // True if the PUBLISH was received on this connection, and so counts against Receive Maximum.
    bool counted = false;
    bool releasing = false;  // PUBREL has arrived
  };

  /// Returns the entry for this packet id, or null. The pointer is valid until the next insert or
  /// erase.
  Entry* find(std::uint16_t packet_id) {
    const auto found = by_id_.find(packet_id);
    return found == by_id_.end() ? nullptr : &found->second;
  }

  /// Requires: there is no entry for `packet_id`.
  void insert(std::uint16_t packet_id, const Entry& entry) {
    if (by_id_.emplace(packet_id, entry).second) sequences_.insert(entry.sequence);
  }

  void erase(std::uint16_t packet_id) {
    const auto found = by_id_.find(packet_id);
    if (found == by_id_.end()) return;
    sequences_.erase(found->second.sequence);
    by_id_.erase(found);
  }

  bool empty() const { return by_id_.empty(); }
  /// Requires: not empty.
  std::uint64_t lowest_sequence() const { return *sequences_.begin(); }

 private:
  absl::btree_map<std::uint16_t, Entry> by_id_;
  absl::btree_set<std::uint64_t> sequences_;
};

}  // namespace skald::session
