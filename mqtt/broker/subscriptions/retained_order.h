// Decides which retained publishes a session takes live just after it has subscribed.
//
// The retain range numbers its publishes. A subscription is fed from a snapshot that shows all up
// to some number, and is taken after its route is visible. Publishes up to that number may still be
// on their way here: a new subscription leaves them out, and all that comes before the snapshot is
// taken. So no value comes twice, or behind a newer one.
//
// A subscription that replaces another must miss nothing [MQTT-3.8.4-4], nor must an older one that
// matches, too. They get such a publish, and its topic is to be fed again.
//
// A persistent session is fed through its queue. Another node may insert a newer publish of the
// topic first. Then the session leaves the fed message out.
//
// Owned by the loop's RetainedFeeds. It forgets a session kWindowMs after its last feed. Bounds:
// one entry for each subscription, and kTopicsMax topics; further ones may be fed again needlessly.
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

#include "mqtt/publication.h"
#include "mqtt/retain/feed.h"

namespace skald::broker {

class RetainedOrder {
 public:
  static constexpr mqtt::TimeMs kWindowMs = 10'000;
  static constexpr std::size_t kTopicsMax = 16'384;

  /// The session has this subscription from now on; begin() or cancel() follows.
  void subscribed(std::uint64_t session, const retain::Feed::Wanted& wanted, mqtt::TimeMs now_ms);
  /// Its snapshot has this number.
  void begin(std::uint64_t session, std::string_view filter, std::uint64_t number);
  void cancel(std::uint64_t session, std::string_view filter);
  void drop(std::uint64_t session);
  bool watches(std::uint64_t session) const { return sessions_.contains(session); }

  struct Verdict {
    bool is_taken = true;
    std::vector<retain::Feed::Changed> to_feed_again{};
  };
  /// About a publish with a number. `matching`: how many of all subscriptions of the session match
  /// it. Requires: watches(session).
  Verdict judge(std::uint64_t session, const mqtt::PublicationView& live, std::size_t matching);
  /// Each subscription that may be fed this topic has had a live message above its snapshot.
  bool is_overtaken(std::uint64_t session, std::string_view topic) const;
  /// The topic is fed from a newer snapshot.
  void feed_anew(std::uint64_t session, std::string_view topic);
  /// The last live message of the topic since the subscription was this one, or a later one of its
  /// publisher.
  bool has_had(std::uint64_t session, std::string_view filter,
               const mqtt::Publication& message) const;

  void tick(mqtt::TimeMs now_ms, absl::FunctionRef<bool(std::uint64_t)> is_fed);
  /// Topics.
  std::size_t size() const { return topics_; }

 private:
  static constexpr std::uint64_t kNotYet = ~std::uint64_t{0};
  struct Live {
    mqtt::Publisher publisher;
    std::uint64_t sequence = 0;
    bool is_fed_again = false;
    bool overtakes_feed = false;
  };
  struct Subscription {
    retain::Feed::Wanted wanted;
    std::uint64_t fed_up_to = kNotYet;
    absl::flat_hash_map<std::string, Live> live{};  // by topic
  };
  struct Watched {
    std::map<std::string, Subscription, std::less<>> subscriptions;  // by filter
    bool is_active = false;                                          // since the last look
  };

  absl::flat_hash_map<std::uint64_t, Watched> sessions_;
  std::deque<std::pair<mqtt::TimeMs, std::uint64_t>> looks_;  // when, at which session
  std::size_t topics_ = 0;
};

}  // namespace skald::broker
