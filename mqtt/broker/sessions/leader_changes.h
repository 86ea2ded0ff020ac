// Keeps the order of QoS 0 for persistent sessions while the leader of their range changes.
//
// Such messages pass through that leader. For a moment, some still take the former one, and can be
// overtaken [MQTT-4.6.0-5]. So after a change, this table notes each publisher's newest message to
// the session. A message of the former leader is dropped only if it is older than that. Afterwards,
// or if the table is full, all of them are dropped.
//
// Owned by PersistentSessions.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <map>

#include "mqtt/state/inbox/types.h"

namespace skald::broker {

class LeaderChanges {
 public:
  using Leader = inbox::Deliver::Leader;

  /// The limit of size().
  static constexpr std::size_t kEntriesMax = 65'536;

  /// False if the delivery must be dropped. `newest` is the session's newest leader so far, and is
  /// updated. A change that begins with this delivery lasts until `until_ms`.
  bool admits(const inbox::Deliver& delivery, Leader& newest, mqtt::TimeMs until_ms);
  void tick(mqtt::TimeMs now_ms);
  /// The sessions in a change, plus the publishers of each.
  std::size_t size() const { return changes_.size() + publishers_; }

 private:
  struct Change {
    Leader former;
    mqtt::TimeMs until_ms = 0;
    // The highest sequence, by the hash of the client id. It rises across a client's connections.
    absl::flat_hash_map<std::uint64_t, std::uint64_t> sequences{};
  };
  using Changes = std::map<std::uint64_t, Change>;  // by session

  void end(Changes::iterator change);

  Changes changes_;
  std::size_t publishers_ = 0;
};

}  // namespace skald::broker
