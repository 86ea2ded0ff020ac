// Which retained messages sessions of a loop were handed live while their subscriptions waited for
// retained messages: those are not fed again.
//
// A retained publish is in the snapshot before its publisher's loop dispatches it. A subscription
// that becomes visible in between gets it live, and its feed begins with a snapshot that holds it
// too. The other way round cannot be: a feed waits for what its publisher's loop has stored and not
// dispatched yet (LoopActor::feed_session).
//
// Only messages that are younger than kWindowMs are remembered, for as long again.
//
// Owned by the loop's dispatch core. At most kMax entries: what more comes may be fed again.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/publication.h"

namespace skald::dispatch {

class LiveMemory {
 public:
  static constexpr mqtt::TimeMs kWindowMs = 10'000;
  static constexpr std::size_t kMax = 16'384;

  std::size_t size() const { return had_.size(); }

  /// The session `number` was handed `live` by all of its subscriptions that match it: those are
  /// the keys of `subscriptions`, as subscribed.
  template <class Subscriptions>
  void remember(std::uint64_t number, const mqtt::Publication& live,
                const Subscriptions& subscriptions, mqtt::TimeMs now_ms) {
    if (live.info().stamp_ms + kWindowMs <= now_ms) return;
    std::vector<std::string> filters;
    for (const auto& [filter, subscription] : subscriptions) {
      if (matches(filter, live.topic())) filters.push_back(filter);
    }
    remember(number, live, std::move(filters), now_ms);
  }
  /// Messages remembered so far: later subscriptions do not need them.
  std::uint64_t mark() const { return remembered_; }
  /// The session `number` has had the message, or a later one of its publisher, because of
  /// `filter`, since `mark`.
  bool knows(std::uint64_t number, std::string_view filter, const mqtt::Publication& message,
             std::uint64_t mark) const;
  /// Forgets old entries.
  void tick(mqtt::TimeMs now_ms);

 private:
  using Key = std::pair<std::uint64_t, std::string>;  // session, topic

  static bool matches(std::string_view filter, std::string_view topic);
  void remember(std::uint64_t number, const mqtt::Publication& live,
                std::vector<std::string> filters, mqtt::TimeMs now_ms);

  struct Had {
    mqtt::Publisher publisher;
    std::uint64_t sequence = 0;
    std::uint64_t mark = 0;  // its own
    mqtt::TimeMs until_ms = 0;
    std::vector<std::string> filters;
  };

  absl::flat_hash_map<Key, Had> had_;
  std::deque<std::pair<mqtt::TimeMs, Key>> line_;  // of had_, by when to look at it
  std::uint64_t remembered_ = 0;
};

}  // namespace skald::dispatch
