// Decides whether a session that has just subscribed gets the *live* copy of a retained publish,
// which is the copy that comes from the publisher and not from the retain store.
//
// The retain range numbers its publishes. A new subscription gets its retained messages (is "fed")
// from a snapshot that is taken after its route is visible, and covers all publishes up to some
// number. Some of those publishes may also still arrive live. The subscription skips these live
// copies, and any that arrive before the snapshot is taken. So no value comes twice, or after a
// newer one.
//
// An existing subscription must not miss any publish. So a late live copy is still delivered if the
// new subscription replaces an old one [MQTT-3.8.4-4], or if an older subscription also matches.
// RetainedRepeats then sees to it that the newest value comes last.
//
// A persistent session gets retained messages through its queue. If another node inserts a newer
// publish on the same topic first, the session skips the outdated retained message.
//
// Owned by the loop's RetainedFeeds. A session is remembered for at least kWindowMs after it got
// its last retained message. There is one entry per subscription, and at most kTopicsMax topics in
// total. Beyond that limit, a retained message may be resent needlessly. A subscription that finds
// no retained message is not remembered if nothing has been retained for kWindowMs.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/protocol/publication.h"
#include "mqtt/state/retain/feed.h"

namespace skald::broker {

class RetainedOrder {
 public:
  static constexpr mqtt::TimeMs kWindowMs = 10'000;
  static constexpr std::size_t kTopicsMax = 16'384;

  /// Call when the session gains a subscription that wants retained messages. Later, call either
  /// begin() or cancel() for it.
  void subscribed(std::uint64_t session, const retain::Feed::Wanted& wanted, mqtt::TimeMs now_ms);
  /// Call this when the subscription's snapshot of retained messages is taken. `number` is the last
  /// retain number in that snapshot, and `may_match` is false if it has nothing for the filter.
  void begin(std::uint64_t session, const retain::Feed::Wanted& wanted, std::uint64_t number,
             bool may_match, mqtt::TimeMs now_ms);
  void cancel(std::uint64_t session, std::string_view filter);
  void drop(std::uint64_t session);
  bool watches(std::uint64_t session) const { return sessions_.contains(session); }

  /// Decides whether the session gets a live publish that was also retained. `matching` is the
  /// number of the session's subscriptions that match it.
  /// Requires: watches(session).
  bool judge(std::uint64_t session, const mqtt::PublicationView& live, std::size_t matching);
  /// The number of the newest snapshot from which the session was lately fed this topic; 0: none.
  std::uint64_t fed_up_to(std::uint64_t session, std::string_view topic) const;
  /// The number of the last snapshot that any session was fed from.
  std::uint64_t number() const { return number_; }
  /// True if the topic's retained message is outdated for this session, because all its new
  /// matching subscriptions have already received a newer live message.
  bool is_overtaken(std::uint64_t session, std::string_view topic) const;
  /// Call when the topic's retained message is sent again from a newer snapshot, so that it does
  /// not count as overtaken.
  void feed_anew(std::uint64_t session, std::string_view topic);
  /// True if the subscription has already received `message` live, or a later message from the same
  /// publisher. Only the last live message on the topic is compared.
  bool has_had(std::uint64_t session, std::string_view filter,
               const mqtt::Publication& message) const;

  void tick(mqtt::TimeMs now_ms, absl::FunctionRef<bool(std::uint64_t)> is_fed);
  /// The number of topics remembered.
  std::size_t size() const { return topics_; }

 private:
  static constexpr std::uint64_t kNotYet = ~std::uint64_t{0};
  struct Live {
    mqtt::Publisher publisher;
    std::uint64_t sequence = 0;
    bool overtakes_feed = false;
  };
  struct Subscription {
    retain::Feed::Wanted wanted;
    std::uint64_t fed_up_to = kNotYet;
    absl::flat_hash_map<std::string, Live> live{};  // the last live message received on each topic
  };
  struct Watched {
    std::map<std::string, Subscription, std::less<>> subscriptions;  // by filter
    mqtt::TimeMs look_ms = 0;  // the time of its next expiry check
    bool is_active = false;    // recently used, so it survives that check
  };

  absl::flat_hash_map<std::uint64_t, Watched> sessions_;
  // Expiry checks with their session's number, earliest first. Those of forgotten sessions stay.
  std::deque<std::pair<mqtt::TimeMs, std::uint64_t>> looks_;
  std::size_t topics_ = 0;
  std::uint64_t number_ = 0;          // of the last snapshot
  mqtt::TimeMs number_since_ms_ = 0;  // when begin() first saw it
};

}  // namespace skald::broker
