// Which publications that may come again a loop has handed to its subscribers.
//
// When a node dies or stands still, its clients reconnect elsewhere and send their open QoS 2
// publishes again, and new leaders repeat the wills that are not known to be published. Queues know
// such a publication by its publisher and sequence. This is the same knowledge for deliveries that
// pass no queue, so that they happen once. Of a shared group, both nodes choose the same member, as
// long as its members are the same.
//
// Owned by the loop's dispatch core, which has one for QoS 2 and one for other wills. A publication
// is remembered for kKeepMs at least, unless there are more than kMax meanwhile: then a second copy
// may come.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <tuple>
#include <utility>

#include "mqtt/publication.h"

namespace skald::dispatch {

class HandedOut {
 public:
  static constexpr mqtt::TimeMs kKeepMs = 30'000;
  static constexpr std::size_t kMax = 16'384;

  /// Whether it was remembered before. `group`: a hash of the shared group or of the persistent
  /// session whose copy it is; 0: of the transient subscribers.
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

  absl::flat_hash_set<Key> recent_;  // since since_ms_
  absl::flat_hash_set<Key> older_;
  mqtt::TimeMs since_ms_ = 0;
};

}  // namespace skald::dispatch
