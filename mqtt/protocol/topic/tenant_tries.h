// One filter trie per tenant, each with a version number. Loops match publishes against these
// tries.
//
// Copying takes O(1) and gives an immutable snapshot (see PersistentMap). A tenant's version
// changes exactly when its trie changes, and is never reused for different content. So a cached
// match stays valid as long as the version is the same.
#pragma once

#include <cstdint>
#include <string_view>

#include "mqtt/protocol/topic/filter_trie.h"

namespace skald::topic {

template <class V>
class TenantTries {
 public:
  /// `seed` seeds the hash function (see FilterTrie). Version numbers start at `last_version` + 1.
  explicit TenantTries(std::uint64_t seed = 0, std::uint64_t last_version = 0)
      : hash_{seed}, last_version_(last_version) {}

  /// Returns 0 if the tenant has no filters.
  std::uint64_t version(std::string_view tenant) const {
    const Tenant* found = tenants_.find(hashed(tenant));
    return found == nullptr ? 0 : found->version;
  }

  /// Null when the tenant has no filters.
  const FilterTrie<V>* find(std::string_view tenant) const {
    const Tenant* found = tenants_.find(hashed(tenant));
    return found == nullptr ? nullptr : &found->trie;
  }

  /// The value of exactly (tenant, filter); null when absent.
  const V* find(std::string_view tenant, std::string_view filter) const {
    const FilterTrie<V>* trie = find(tenant);
    return trie == nullptr ? nullptr : trie->find(filter);
  }

  /// Returns the value of (tenant, filter) for the caller to change. Inserts V() if it is absent.
  V& change(std::string_view tenant, std::string_view filter) {
    Tenant& changed = tenants_.at_or_insert(hashed(tenant), hash_);
    if (changed.version == 0) changed.trie = FilterTrie<V>(hash_.seed);
    changed.version = ++last_version_;
    const std::size_t before = changed.trie.size();
    V& value = changed.trie.at_or_insert(filter);
    size_ += changed.trie.size() - before;
    return value;
  }

  /// Returns false if (tenant, filter) was absent. A tenant disappears with its last filter.
  bool erase(std::string_view tenant, std::string_view filter) {
    const FilterTrie<V>* trie = find(tenant);
    if (trie == nullptr || trie->find(filter) == nullptr) return false;
    Tenant* changed = tenants_.find_mutable(hashed(tenant));
    changed->version = ++last_version_;
    changed->trie.erase_present(filter);
    --size_;
    if (changed->trie.empty()) tenants_.erase(hashed(tenant));
    return true;
  }

  /// Calls on_match(const V&) for every filter of the tenant that matches `topic`.
  template <class F>
  void match(std::string_view tenant, std::string_view topic, F&& on_match) const {
    if (const FilterTrie<V>* trie = find(tenant)) trie->match(topic, on_match);
  }

  /// Calls visit(tenant, const FilterTrie<V>&), sorted by tenant.
  template <class F>
  void for_each_tenant(F&& visit) const {
    for (const MapEntry<Tenant>* entry : tenants_.sorted_entries()) {
      visit(entry->key(), entry->value.trie);
    }
  }

  /// Removes everything; versions continue from their last value.
  void clear() {
    tenants_ = {};
    size_ = 0;
  }

  /// The number of filters of all tenants.
  std::size_t size() const { return size_; }

  std::uint64_t last_version() const { return last_version_; }
  HashedKey hashed(std::string_view text) const { return {text, hash_(text)}; }

 private:
  struct Tenant {
    std::uint64_t version = 0;
    FilterTrie<V> trie;
  };

  PersistentMap<Tenant> tenants_;
  SeededHash hash_;
  std::uint64_t last_version_;
  std::size_t size_ = 0;
};

}  // namespace skald::topic
