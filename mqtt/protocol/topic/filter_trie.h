// A persistent trie from topic filters to V. Publishes are matched against it.
//
// Each level has a node, whose children are a PersistentMap, so changing a node with n children
// takes O(log n). Copying a trie takes O(1) and gives a snapshot, which other threads may read and
// release while the original changes. Each FilterTrie object (a "handle") is used by one thread.
//
// V must be default-constructible (for example a bit mask, a Ref or a small vector). It is copied
// when a shared node is changed. Filters must be valid (topic.h) and have no `$share/` prefix. They
// have at most kMaxLevels levels, which bounds the recursion. Matching visits only the nodes that
// match the topic so far.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/assert.h"
#include "mqtt/protocol/topic/persistent_map.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::topic {

template <class V>
class FilterTrie {
 public:
  /// `seed` seeds the hash function, so that clients cannot choose levels that collide. It affects
  /// only the order of unsorted results.
  explicit FilterTrie(std::uint64_t seed = 0) : hash_{seed} {}

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  /// The value of exactly this filter; null when absent.
  const V* find(std::string_view filter) const {
    const Node* node = &root_;
    for (bool more = true; more && node != nullptr;) {
      node = node->children.find(hashed(next_level(filter, more)));
    }
    return node != nullptr && node->has_value ? &node->value : nullptr;
  }

  /// Like find(), but the value may be changed. Nodes that are shared with snapshots are cloned
  /// first.
  V* find_mutable(std::string_view filter) {
    return find(filter) == nullptr ? nullptr : &at_or_insert(filter);
  }

  /// Returns the value of this filter, inserting V() if the filter is absent.
  V& at_or_insert(std::string_view filter) {
    Node* node = &root_;
    std::uint32_t depth = 0;
    for (bool more = true; more;) {
      SKALD_ASSERT(++depth <= kMaxLevels);
      const std::string_view level = next_level(filter, more);
      node->has_plus |= level == "+";
      node->has_hash |= level == "#";
      node = &node->children.at_or_insert(hashed(level), hash_);
    }
    if (!node->has_value) {
      node->has_value = true;
      ++size_;
    }
    return node->value;
  }

  /// Returns false if the filter was absent.
  bool erase(std::string_view filter) {
    if (find(filter) == nullptr) return false;
    erase_present(filter);
    return true;
  }

  /// Erases the filter, and any nodes that become empty. Requires: the trie contains the filter.
  void erase_present(std::string_view filter) {
    erase_below(root_, filter);
    --size_;
  }

  /// Calls on_match(const V&) for every filter that matches `topic`, each once, in no useful order.
  /// Requires: a valid topic name. The values live as long as this handle is not changed.
  template <class F>
  void match(std::string_view topic, F&& on_match) const {
    Levels levels(topic, hash_);
    visit(&root_, 0, levels, on_match);
  }

  /// Like match(), but also passes the filter: on_match(const std::string& filter, const V&). It is
  /// slower, and meant for operators' queries.
  template <class F>
  void match_named(std::string_view topic, F&& on_match) const {
    std::string filter;
    visit_named(root_, topic, true, filter, on_match);
  }

  /// The reverse of match(), for a trie that holds topic names. Calls on_match(const V&) once for
  /// every name that `filter` matches, in no particular order.
  /// Requires: a valid filter, without `$share/`.
  template <class F>
  void match_names(std::string_view filter, F&& on_match) const {
    NameWalk walk(*this, filter);
    for (std::size_t steps = SIZE_MAX; const V* found = walk.next(steps);) on_match(*found);
  }

  /// An incremental match_names(). The trie must not change meanwhile; walk a copy to ensure that.
  class NameWalk;
  /// An incremental, unsorted for_each(). The trie must not change meanwhile.
  class Walk;

  /// Calls visit(const std::string& filter, const V&) for all filters, sorted level by level.
  template <class F>
  void for_each(F&& visit) const {
    std::string prefix;
    for_each_below(root_, prefix, visit);
  }

 private:
  struct Node {
    PersistentMap<Node> children;
    V value{};
    bool has_value = false;
    bool has_plus = false;  // true if there is a `+` child; saves a lookup when there is none
    bool has_hash = false;
  };

  /// The levels of a topic, split and hashed on first use.
  class Levels {
   public:
    Levels(std::string_view topic, SeededHash hash)
        : hash_(hash), rest_(topic), dollar_(topic.starts_with('$')) {}

    bool begins_with_dollar() const { return dollar_; }

    /// True if the topic has a level `i`. Call it in order, from 0.
    bool has(std::uint32_t i) {
      if (i < known_) return true;
      if (!more_ || known_ == kMaxLevels) return more_;
      const std::string_view level = next_level(rest_, more_);
      levels_[known_++] = {level, hash_(level)};
      return true;
    }

    /// Requires: has(i) was true, i < kMaxLevels.
    const HashedKey& operator[](std::uint32_t i) const { return levels_[i]; }

   private:
    SeededHash hash_;
    std::string_view rest_;
    bool dollar_;
    bool more_ = true;
    std::uint32_t known_ = 0;
    union {  // left uninitialised, because most topics have few levels
      std::array<HashedKey, kMaxLevels> levels_;
    };
  };

  HashedKey hashed(std::string_view level) const { return {level, hash_(level)}; }

  void erase_below(Node& node, std::string_view filter) {
    bool more = true;
    const HashedKey level = hashed(next_level(filter, more));
    Node& child = node.children.at_or_insert(level, hash_);
    if (more) {
      erase_below(child, filter);
    } else {
      child.value = V();
      child.has_value = false;
    }
    if (child.has_value || !child.children.empty()) return;
    node.children.erase_present(level);
    if (level.text == "+") node.has_plus = false;
    if (level.text == "#") node.has_hash = false;
  }

  template <class F>
  void visit(const Node* node, std::uint32_t depth, Levels& levels, F& on_match) const {
    for (; node != nullptr; ++depth) {
      const bool wild = depth > 0 || !levels.begins_with_dollar();  // [MQTT-4.7.2-1]
      if (node->has_hash && wild) on_match(node->children.find(hashed("#"))->value);
      if (!levels.has(depth)) {
        if (node->has_value) on_match(node->value);
        return;
      }
      if (node->children.empty()) return;
      if (node->has_plus && wild) {
        visit(node->children.find(hashed("+")), depth + 1, levels, on_match);
      }
      node = node->children.find(levels[depth]);
    }
  }

  /// `filter` is the path from the root to `node`. `rest` holds the topic levels still to be
  /// matched; `more` is false if none are left.
  template <class F>
  void visit_named(const Node& node, std::string_view rest, bool more, std::string& filter,
                   F& on_match) const {
    const bool is_root = &node == &root_;
    const bool wild = !is_root || !rest.starts_with('$');  // [MQTT-4.7.2-1]
    const std::size_t size = filter.size();
    const auto enter = [&](std::string_view name) {
      const Node* child = node.children.find(hashed(name));
      if (child != nullptr) filter.append(is_root ? "" : "/").append(name);
      return child;
    };
    if (const Node* all = wild ? enter("#") : nullptr) on_match(std::as_const(filter), all->value);
    filter.resize(size);
    if (!more) {
      if (node.has_value) on_match(std::as_const(filter), node.value);
      return;
    }
    const std::string_view level = next_level(rest, more);
    for (const std::string_view name : {level, std::string_view("+")}) {
      if (name == "+" && !wild) continue;
      if (const Node* child = enter(name)) visit_named(*child, rest, more, filter, on_match);
      filter.resize(size);
    }
  }

  template <class F>
  static void for_each_below(const Node& node, std::string& prefix, F& visit) {
    for (const MapEntry<Node>* entry : node.children.sorted_entries()) {
      const std::size_t size = prefix.size();
      prefix += entry->key();
      if (entry->value.has_value) visit(std::as_const(prefix), entry->value.value);
      prefix += '/';
      for_each_below(entry->value, prefix, visit);
      prefix.resize(size);
    }
  }

  Node root_;
  SeededHash hash_;
  std::size_t size_ = 0;
};

template <class V>
class FilterTrie<V>::Walk {
 public:
  explicit Walk(const FilterTrie& trie) { push(trie.root_); }

  /// The value of the next filter; null at the end.
  const V* next() {
    while (!path_.empty()) {
      const MapEntry<Node>* child = path_.back().children.next();
      if (child == nullptr) {
        path_.pop_back();
        continue;
      }
      filter_.resize(path_.back().size);
      if (path_.size() > 1) filter_ += '/';
      filter_ += child->key();
      push(child->value);
      if (child->value.has_value) return &child->value.value;
    }
    return nullptr;
  }
  /// The filter whose value next() returned last.
  const std::string& filter() const { return filter_; }

 private:
  struct Level {
    typename PersistentMap<Node>::Walk children;
    std::size_t size;  // length of the parent node's filter
  };

  void push(const Node& node) {
    path_.push_back({typename PersistentMap<Node>::Walk(node.children), filter_.size()});
  }

  std::vector<Level> path_;
  std::string filter_;
};

template <class V>
class FilterTrie<V>::NameWalk {
 public:
  /// Requires: a valid filter, without `$share/`.
  NameWalk(const FilterTrie& names, std::string_view filter) : names_(&names), filter_(filter) {}

  /// Returns the value of the next matching name. Each visited node decrements `steps`. Returns
  /// null at the end (see done()), or when `steps` runs out; the next call then continues.
  const V* next(std::size_t& steps) {
    if (!begun_) {
      begun_ = true;
      if (const V* found = descend(names_->root_, 0, steps)) return found;
    }
    while (!path_.empty() && steps > 0) {
      --steps;
      const MapEntry<Node>* child = path_.back().last = path_.back().children.next();
      if (child == nullptr) {
        path_.pop_back();
      } else if (path_.size() > 1 || !top_is_first_level_ || !child->key().starts_with('$')) {
        if (const V* found = visit(child->value, path_.back(), steps)) return found;
      }
    }
    return nullptr;
  }

  bool done() const { return begun_ && path_.empty(); }

  /// For each wildcard level under way, the hash of the name that was visited last, if any.
  using Position = std::vector<std::optional<std::uint64_t>>;
  /// Requires: the walk has begun.
  Position position() const {
    Position all;
    for (const Level& level : path_)
      all.push_back(level.last != nullptr ? names_->hash_(level.last->key()) : level.skipped);
    return all;
  }
  /// Goes on where a walk with the same filter stood in another version of the trie. Together, the
  /// two find each name once that is in both. Requires: this walk has not begun.
  void resume(const Position& position) {
    begun_ = true;
    std::size_t steps = 0;
    if (!position.empty()) descend(names_->root_, 0, steps);
    for (std::size_t i = 0; i < path_.size() && position[i]; ++i) {
      path_[i].skipped = position[i];
      const MapEntry<Node>* child = path_[i].children.skip(*position[i], names_->hash_);
      if (child != nullptr && i + 1 < position.size()) visit(child->value, path_[i], steps);
    }
  }

 private:
  static constexpr std::size_t kAll = SIZE_MAX;

  /// Children that a wildcard matches.
  struct Level {
    typename PersistentMap<Node>::Walk children;
    // The offset in filter_ of the level to match below these children, or filter_.size() + 1 if no
    // level is left. kAll means that a `#` matches everything below them.
    std::size_t rest;
    const MapEntry<Node>* last = nullptr;
    std::optional<std::uint64_t> skipped{};  // by resume()
  };

  const V* visit(const Node& node, const Level& level, std::size_t& steps) {
    if (level.rest != kAll) return descend(node, level.rest, steps);
    const V* found = node.has_value ? &node.value : nullptr;
    push(node, kAll);
    return found;
  }

  /// Starting at a node that has matched, follows the filter from offset `at` to its next wildcard.
  const V* descend(const Node& start, std::size_t at, std::size_t& steps) {
    const Node* node = &start;
    while (at <= filter_.size()) {
      std::string_view rest = std::string_view(filter_).substr(at);
      bool more = true;
      const std::string_view level = next_level(rest, more);
      const std::size_t below = at + level.size() + 1;
      // [MQTT-4.7.2-1]: at the first level, a wildcard does not match names that begin with `$`.
      if (level == "#" || level == "+") {
        top_is_first_level_ |= at == 0;
        const V* found = level == "#" && at > 0 && node->has_value ? &node->value : nullptr;
        push(*node, level == "#" ? kAll : below);
        return found;
      }
      node = node->children.find(names_->hashed(level));
      if (node == nullptr) return nullptr;
      steps -= steps > 0 ? 1 : 0;
      at = below;
    }
    return node->has_value ? &node->value : nullptr;
  }

  void push(const Node& node, std::size_t rest) {
    if (node.children.empty()) return;
    path_.push_back({typename PersistentMap<Node>::Walk(node.children), rest});
  }

  const FilterTrie* names_;
  std::string filter_;
  std::vector<Level> path_;  // at most one entry per topic level
  bool begun_ = false;
  bool top_is_first_level_ = false;  // the children of path_.front() are those of the root
};

}  // namespace skald::topic
