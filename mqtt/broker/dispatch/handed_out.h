// Remembers the publications that a loop has handed to its subscribers, to detect duplicates.
//
// When a node dies or stalls, its clients reconnect elsewhere and resend their unfinished QoS 2
// publishes. New range leaders also repeat the wills that are not known to be published. Queues
// deduplicate these by publisher and sequence number. This class does the same for deliveries that
// pass no queue. That also works for a shared group, because both copies go to the same member
// unless the members have changed.
//
// The loop's dispatch core owns two instances: one for messages of QoS 2, and one for wills of a
// lower QoS. A publication is remembered for at least kKeepMs. If more than kMax arrive in that
// time, it may be forgotten sooner and delivered twice.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <tuple>
#include <utility>

#include "mqtt/protocol/publication.h"

namespace skald::dispatch {

class HandedOut {
 public:
  static constexpr mqtt::TimeMs kKeepMs = 30'000;
  static constexpr std::size_t kMax = 16'384;

  /// Records the publication, and returns true if it is a duplicate. `group` is a hash of the
  /// shared group or persistent session that gets this copy, or 0 for transient subscribers.
  bool add(const mqtt::PublicationInfo& info, mqtt::TimeMs now_ms, std::uint64_t group = 0) {
    if (recent_.size() >= kMax || now_ms >= since_ms_ + kKeepMs) age(now_ms);
    const Key key = key_of(info, group);
    return older_.contains(key) || !recent_.insert(key).second;
  }
  std::size_t size() const { return recent_.size() + older_.size(); }

 private:
  using Key = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>;

  static Key key_of(const mqtt::PublicationInfo& info, std::uint64_t group) {
    const mqtt::Publisher& publisher = info.publisher;
    return {publisher.epoch.node.value, publisher.session ^ group, info.sequence};
  }
  void age(mqtt::TimeMs now_ms) {
    older_ = std::exchange(recent_, {});
    since_ms_ = now_ms;
  }

  absl::flat_hash_set<Key> recent_;  // the publications added from time since_ms_ on
  absl::flat_hash_set<Key> older_;
  mqtt::TimeMs since_ms_ = 0;
};

}  // namespace skald::dispatch
