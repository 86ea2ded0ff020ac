// A per-loop cache that maps a topic to its receivers.
//
// Each entry records the versions of the subscriptions and routes from which it was built
// (MatchVersions). When any of them changes, the entry is rebuilt at its next use; it is never
// patched.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/dispatch/receivers.h"
#include "mqtt/broker/session/delivery.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/dist/route_snapshot.h"

namespace skald::dispatch {

/// A session on this loop that gets one copy of the message, however many of its subscriptions
/// match. The copy has the highest QoS and all the identifiers of those subscriptions. Retain As
/// Published applies if any of them sets it.
struct LocalReceiver {
  session::Session* session = nullptr;
  codec::QoS qos = codec::QoS::at_most_once;
  bool retain_as_published = false;
  bool no_local = false;  // at least one of the subscriptions is No Local
  std::uint32_t first_id = 0;
  std::uint32_t ids = 0;
};

struct SharedTarget {
  // `id` and `group` point into data that MatchEntry::routes keeps alive.
  std::string_view id;  // the id of the group's queue
  const dist::Group* group = nullptr;
  std::uint64_t hash = 0;  // identifies the group on all nodes (group_hash())
  // The group has several connected members, and one of them may not read all of its topics.
  bool has_unequal_rights = false;
};

struct MatchVersions {
  std::uint64_t node = 0;
  std::uint64_t loop = 0;
  std::uint64_t routes = 0;
  std::uint64_t route_table = 0;

  bool operator==(const MatchVersions&) const = default;
};

struct MatchEntry {
  MatchVersions versions;
  bool filled = false;
  std::vector<LocalReceiver> receivers;
  std::vector<std::uint32_t> ids;  // subscription identifiers of all receivers
  LoopMask other_loops = 0;
  std::vector<SharedTarget> groups;
  std::uint32_t groups_left_out = 0;  // matching groups skipped because of FanOut::max_groups
  dist::Matches routes;
  std::size_t weight = 0;  // bytes that this entry's lists added to the cache's size in weigh()
  mutable std::uint64_t next_note_ms = 0;  // for ReceivedTopics

  bool has_inboxes_or_groups() const { return routes.inboxes != nullptr || !groups.empty(); }
};

/// The cache of one loop. It is limited in bytes as well as in entries, because an entry with a
/// long topic or many receivers is large. A full cache is simply cleared, because entries are cheap
/// to rebuild.
///
/// The cache only adds cost if entries are never reused. That happens when there are too many
/// topics, or when subscriptions change constantly. So the cache checks its hit rate after every
/// `entries_max` fills. If most lookups missed, it is bypassed for the next kRest * `entries_max`
/// lookups. It is also cleared after a minute with fewer lookups than entries.
class MatchCache {
 public:
  using Topics = absl::flat_hash_map<std::string, std::unique_ptr<MatchEntry>>;

  MatchCache(std::size_t entries_max, std::size_t bytes_max)
      : entries_max_(entries_max), bytes_max_(bytes_max) {}

  /// Returns false if this lookup should bypass the cache. Call it once for each topic lookup.
  bool pays() {
    if (rest_ == 0) [[likely]]
      return true;
    --rest_;
    return false;
  }

  /// Returns the tenant's cached entries, by topic. The reference is valid until the cache is
  /// cleared, which increments evictions().
  Topics& tenant(std::string_view tenant) {
    std::unique_ptr<Topics>& topics = tenants_[absl::string_view(tenant.data(), tenant.size())];
    if (!topics) topics = std::make_unique<Topics>();
    return *topics;
  }

  /// Finds or creates the entry for `topic` in `topics`, which comes from tenant(). The entry is
  /// valid until evictions() changes. Returns null if the cache was cleared to make room; the
  /// caller must then call tenant() again and retry.
  MatchEntry* at(Topics& topics, std::string_view topic) {
    ++lookups_;
    const absl::string_view key(topic.data(), topic.size());
    if (const auto found = topics.find(key); found != topics.end()) return found->second.get();
    if (entries_ >= entries_max_ || full()) {
      clear();
      return nullptr;
    }
    ++entries_;
    bytes_ += sizeof(MatchEntry) + topic.size();
    return topics.emplace(std::string(topic), std::make_unique<MatchEntry>()).first->second.get();
  }

  /// True if the cache has reached its byte limit. The caller must then call clear() before filling
  /// another entry.
  bool full() const { return bytes_ >= bytes_max_; }

  /// Accounts for the size of an entry that has just been filled.
  void weigh(MatchEntry& entry) {
    bytes_ -= entry.weight;
    entry.weight = entry.receivers.capacity() * sizeof(LocalReceiver) +
                   entry.ids.capacity() * sizeof(std::uint32_t) +
                   entry.groups.capacity() * sizeof(SharedTarget) +
                   entry.routes.nodes.capacity() * sizeof(dist::NodeReceiver) +
                   (entry.routes.inboxes ? entry.routes.inboxes->size_bytes() : 0);
    bytes_ += entry.weight;
    if (++made_ == entries_max_) judge();
  }

  /// Clears the cache if the last minute has had fewer lookups than there are entries. Returns true
  /// if it has. Otherwise, topics that are no longer in use would keep their memory for good.
  bool clear_if_unused(mqtt::TimeMs now_ms) {
    if (now_ms - minute_began_ms_ < kMinuteMs) return false;
    minute_began_ms_ = now_ms;
    if (lookups_ - std::exchange(lookups_before_minute_, lookups_) >= entries_) return false;
    clear();
    begin_judging();  // the refill is no sign of a low hit rate
    return true;
  }

  void clear() {
    tenants_.clear();
    entries_ = 0;
    bytes_ = 0;
    ++evictions_;
  }

  std::size_t size() const { return entries_; }
  std::size_t bytes() const { return bytes_; }
  std::uint64_t evictions() const { return evictions_; }

 private:
  static constexpr std::size_t kRest = 32;
  static constexpr mqtt::TimeMs kMinuteMs = 60'000;

  void judge() {
    if (lookups_ - lookups_judged_ < 2 * made_) rest_ = kRest * entries_max_;
    begin_judging();
  }
  void begin_judging() {
    lookups_judged_ = lookups_;
    made_ = 0;
  }

  absl::flat_hash_map<std::string, std::unique_ptr<Topics>> tenants_;
  std::size_t entries_max_;
  std::size_t bytes_max_;
  std::size_t entries_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t evictions_ = 0;
  std::uint64_t lookups_ = 0;
  std::uint64_t lookups_judged_ = 0;  // those before the last hit rate check
  std::size_t made_ = 0;              // entries filled since that check
  std::size_t rest_ = 0;              // lookups that will still bypass the cache
  mqtt::TimeMs minute_began_ms_ = 0;
  std::uint64_t lookups_before_minute_ = 0;
};

}  // namespace skald::dispatch
