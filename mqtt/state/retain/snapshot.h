// The retained messages of a range in memory: a persistent trie by topic, so that matching a filter
// needs no scan of all topics.
//
// The state machine changes the trie. Loops take snapshots, which are immutable O(1) copies. They
// do so only when a subscription needs one, because a change must copy the nodes that a snapshot
// shares.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/protocol/topic/tenant_tries.h"
#include "mqtt/state/retain/entry.h"

namespace skald::retain {

/// An immutable view of the retained messages, which loops read without a lock. Copying it takes
/// O(1).
class RetainSnapshot {
 public:
  RetainSnapshot() = default;
  RetainSnapshot(topic::TenantTries<Entry> tries, std::uint64_t number)
      : tries_(std::move(tries)), number_(number) {}

  /// The snapshot reflects all publishes up to this number (Reply::first_number), and no later one.
  std::uint64_t number() const { return number_; }

  /// Every stored message that `filter` matches, in no useful order; some may have expired. Returns
  /// all at once; RetainWalk does it in pieces.
  std::vector<mqtt::PublicationRef> match(std::string_view tenant, std::string_view filter) const;
  /// Returns the retained message of this topic, or null if it has none.
  const Entry* find(std::string_view tenant, std::string_view topic) const;
  /// True if both snapshots share all messages of the tenant, as they do until one is changed.
  bool shares(std::string_view tenant, const RetainSnapshot& other) const {
    return tries_.find(tenant) == other.tries_.find(tenant);
  }

 private:
  friend class RetainWalk;

  topic::TenantTries<Entry> tries_;
  std::uint64_t number_ = 0;
};

/// Iterates in steps over the messages of a snapshot that match a filter. A step takes about 100 ns
/// (with cache misses), whatever the filter. Keeps the snapshot alive.
class RetainWalk {
 public:
  using Position = topic::FilterTrie<Entry>::NameWalk::Position;

  /// Begins, or goes on `from` where a walk stood in an older snapshot. Requires: `in` is not null,
  /// the filter is valid and without `$share/`.
  RetainWalk(std::shared_ptr<const RetainSnapshot> in, std::string_view tenant,
             std::string_view filter, const std::optional<Position>& from = {});

  /// The next message; valid as long as this object. Null if there are no more (done()), or if
  /// `steps` ran out.
  const Entry* next(std::size_t& steps) { return walk_ ? walk_->next(steps) : nullptr; }
  bool done() const { return !walk_ || walk_->done(); }
  /// Requires: next() was called, or the walk was given a position.
  Position position() const { return walk_ ? walk_->position() : Position(); }
  bool is_in(const RetainSnapshot& snapshot) const { return in_.get() == &snapshot; }

 private:
  std::shared_ptr<const RetainSnapshot> in_;
  std::optional<topic::FilterTrie<Entry>::NameWalk> walk_;  // absent: no such tenant
};

/// The mutable table of retained messages. This base class is single-threaded. The subclass in
/// actors/state/shared_retained.h holds a lock during each change, so that other threads can take
/// snapshots.
class Messages {
 public:
  using Tries = topic::TenantTries<Entry>;
  using Change = absl::FunctionRef<void(Tries&)>;

  explicit Messages(std::uint64_t hash_seed) : tries_(hash_seed) {}
  virtual ~Messages() = default;
  Messages(const Messages&) = delete;
  Messages& operator=(const Messages&) = delete;

  /// Applies `change`. Afterwards the table reflects all publishes up to `number`.
  virtual void change(std::uint64_t number, Change change) {
    change(tries_);
    number_ = number;
  }
  virtual RetainSnapshot snapshot() const { return {tries_, number_}; }
  /// Only the thread that calls change() may use this.
  const Tries& tries() const { return tries_; }

 private:
  Tries tries_;
  std::uint64_t number_ = 0;
};

}  // namespace skald::retain
