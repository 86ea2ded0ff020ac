// Which retained messages persistent sessions of a loop were given lately at QoS 0: when the same
// message comes live after all, the session does not get it again. dispatch::LiveMemory is the
// other way round.
//
// A feed waits for messages that are stored and not dispatched yet (RetainedFeeds), but nobody
// waits for a QoS 0 message that is on its way through an inbox range.
//
// Only messages that are younger than kWindowMs are remembered, for as long again.
//
// Owned by the loop's RetainedFeeds. At most kMax entries: beyond that, a session may get a second
// copy.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/publication.h"
#include "mqtt/topic/topic.h"

namespace skald::broker {

class FedMemory {
 public:
  static constexpr mqtt::TimeMs kWindowMs = 10'000;
  static constexpr std::size_t kMax = 16'384;

  std::size_t size() const { return line_.size(); }

  /// The session `number` is given `message` as retained, because of `filter`.
  void add(std::uint64_t number, std::string_view filter, const mqtt::Publication& message,
           mqtt::TimeMs now_ms);
  /// The session `number` is about to get a live message by its own subscriptions; `subscriptions`
  /// are all that it has, by filter. True: it has had this message because of each of them that
  /// matches, and nothing else on the topic since. So the newest message always comes last.
  template <class Subscriptions>
  bool take(std::uint64_t number, const mqtt::Publication& live,
            const Subscriptions& subscriptions) {
    const std::optional<Fed> fed = take(number, live.topic());
    if (!fed || !fed->is(live.info())) return false;
    for (const auto& [filter, subscription] : subscriptions) {
      const topic::Filter parsed = topic::parse_filter(filter);
      if (parsed.shared() || !topic::matches(parsed.filter, live.topic())) continue;
      if (!fed->because_of(parsed.filter)) return false;
    }
    return true;
  }
  /// Forgets what is old enough.
  void tick(mqtt::TimeMs now_ms);

 private:
  struct Fed {
    mqtt::Publisher publisher;
    std::uint64_t sequence = 0;
    std::vector<std::string> filters;

    bool is(const mqtt::PublicationInfo& message) const {
      return publisher == message.publisher && sequence == message.sequence;
    }
    bool because_of(std::string_view filter) const;
  };
  std::optional<Fed> take(std::uint64_t number, std::string_view topic);

  using Key = std::pair<std::uint64_t, std::string>;  // session, topic
  absl::flat_hash_map<Key, Fed> fed_;
  /// When to forget which; one for each add(), also when the message has come since.
  std::deque<std::pair<mqtt::TimeMs, Key>> line_;
};

}  // namespace skald::broker
