// A bounded map that many owners fill. When it is full, it takes from the owner that holds the
// most, so a flood displaces only the flooder's entries.
//
// Owners are nested, such as a tenant and then a user. To make room, the pool finds the largest
// tenant, that tenant's largest user, and that user's largest entry. Owners and entries up to a
// *modest* size count as equal, and their age decides. Otherwise a pool with many small owners
// would keep the smallest for ever.
//
// Use it only for things that may be forgotten or refused later. What must stay is charged to a
// Budget (budget.h) instead. Does no I/O, and is not thread safe. A change takes logarithmic time.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace skald::tenant {

/// Which of equal owners and entries gives way.
enum class GivesWay : std::uint8_t {
  oldest,  ///< the one with the earliest last put(), as in a cache
  newest,  ///< the one that has come last, as in a queue
};

/// The approximate memory that a pool needs for each entry, and for each owner.
inline constexpr std::size_t kHolderBytes = 128;

template <class Key, class Item>
class FairPool {
  static constexpr bool kHasTextKeys = std::is_same_v<Key, std::string>;
  struct Owner;
  struct Holder {
    Owner* owner = nullptr;
    const Key* key = nullptr;  // null for an Owner
    std::size_t held = 0;
    std::uint64_t number = 0;
    typename std::list<Holder*>::iterator place{};  // among its owner's members
  };

 public:
  struct Entry : Holder {
    Item item{};
  };

  /// All sizes are in bytes, unless the caller gives each entry the size 1 to limit their number.
  FairPool(GivesWay gives_way, std::size_t capacity, std::size_t modest = 1)
      : gives_way_(gives_way), capacity_(capacity), modest_(modest) {}
  FairPool(const FairPool&) = delete;
  FairPool& operator=(const FairPool&) = delete;

  /// Adds or replaces an entry. Returns the items that have given way, which may include this one.
  /// Requires: all entries have equally many `owners`, the outermost first.
  std::vector<Item> put(Key key, std::initializer_list<std::string_view> owners, Item item,
                        std::size_t size) {
    Owner* owner = &root_;
    for (const std::string_view name : owners) owner = &member_of(*owner, name);
    auto& [own_key, entry] = *entries_.try_emplace(std::move(key)).first;
    entry.key = &own_key;
    if constexpr (kHasTextKeys) by_text_.emplace(own_key, &entry);
    entry.item = std::move(item);
    if (entry.owner != owner) {
      if (entry.owner != nullptr) detach(entry);
      attach(entry, *owner);
    }
    return settle(entry, size);
  }
  /// A faster put() for an entry that is there and keeps its owners: `change(item)` changes it in
  /// place, and returns its size. Drops what gives way. Returns false if there is no such entry.
  bool renew(const std::string& key, const auto& change)
    requires kHasTextKeys
  {
    const auto found = by_text_.find(key);
    if (found == by_text_.end()) return false;
    settle(*found->second, change(found->second->item));
    return true;
  }
  /// Both return the items that have given way. shrink() leaves the capacity as it is.
  std::vector<Item> resize(std::size_t capacity) { return shrink(capacity_ = capacity); }
  std::vector<Item> shrink(std::size_t most_held) {
    std::vector<Item> gone;
    while (held() > most_held) {
      Holder* most = &root_;
      while (most->key == nullptr) most = largest_of(*most);
      gone.push_back(*take(*most->key));
    }
    return gone;
  }

  /// Null if there is none. The pointer is valid until the entry leaves.
  Item* find(const auto& key) { return const_cast<Item*>(std::as_const(*this).find(key)); }
  const Item* find(const auto& key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? nullptr : &found->second.item;
  }
  /// The pairs of Key and Entry, in the order of their keys.
  const auto& entries() const { return entries_; }
  auto entries_from(const auto& key) const {
    struct Range {
      typename std::map<Key, Entry, std::less<>>::const_iterator first, last;
      auto begin() const { return first; }
      auto end() const { return last; }
    };
    return Range{entries_.lower_bound(key), entries_.end()};
  }
  /// The sum of the entries' sizes.
  std::size_t held() const { return root_.held; }

  /// Removes an entry, and returns its item.
  std::optional<Item> take(const auto& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return std::nullopt;
    detach(found->second);
    if constexpr (kHasTextKeys) by_text_.erase(found->first);
    return std::move(entries_.extract(found).mapped().item);
  }
  /// Removes the oldest entry of the owner whose turn it is; owners take turns at each level. An
  /// outermost owner is passed over unless `may_run(its next item)`. Requires: GivesWay::newest.
  std::optional<Item> take_next(const auto& may_run) {
    for (Holder* next : root_.members) {
      while (next->key == nullptr) next = members_of(*next).front();
      if (!may_run(static_cast<Entry*>(next)->item)) continue;
      move_back(*next);
      return take(*next->key);
    }
    return std::nullopt;
  }
  /// Removes the entries for which `is_gone(item)` holds. It visits all.
  void erase_if(const auto& is_gone) {
    for (auto at = entries_.begin(); at != entries_.end();) {
      const auto& [key, entry] = *at++;
      if (is_gone(entry.item)) take(key);
    }
  }
  /// Removes all entries of the outermost owners for which `is_gone(name)` holds.
  void erase_owners(const auto& is_gone) {
    std::vector<const Key*> keys;
    for (Holder* one : root_.members) {
      if (is_gone(std::get<std::string>(*static_cast<Owner*>(one)->name))) collect(*one, keys);
    }
    for (const Key* key : keys) take(*key);
  }
  void clear() {
    erase_if([](const Item&) { return true; });
  }

 private:
  using Name = std::tuple<std::uint64_t, std::string>;  // with the number of its owner
  using Rank = std::tuple<std::uint64_t, std::size_t, std::uint64_t>;
  /// Invariant: it has members, unless it is the root, and holds their sum.
  struct Owner : Holder {
    const Name* name = nullptr;
    std::list<Holder*> members;  // the least recently used or served first
  };

  static std::list<Holder*>& members_of(Holder& owner) {
    return static_cast<Owner&>(owner).members;
  }
  static void collect(Holder& holder, std::vector<const Key*>& keys) {
    if (holder.key != nullptr) return keys.push_back(holder.key);
    for (Holder* one : members_of(holder)) collect(*one, keys);
  }
  static void move_back(Holder& entry) {
    for (Holder* one = &entry; one->owner != nullptr; one = one->owner)
      one->owner->members.splice(one->owner->members.end(), one->owner->members, one->place);
  }
  std::vector<Item> settle(Entry& entry, std::size_t size) {
    charge(entry, size);
    if (gives_way_ == GivesWay::oldest) move_back(entry);
    return shrink(capacity_);
  }
  Owner& member_of(Owner& owner, std::string_view name) {
    const auto known = owners_.find(std::tuple(owner.number, name));
    if (known != owners_.end()) return known->second;
    auto& [own_name, added] = *owners_.try_emplace(Name(owner.number, name)).first;
    added.name = &own_name;
    attach(added, owner);
    return added;
  }
  void attach(Holder& holder, Owner& owner) {
    holder.owner = &owner;
    holder.number = ++last_number_;
    holder.place = owner.members.insert(owner.members.end(), &holder);
  }
  void detach(Holder& holder) {
    charge(holder, 0);
    Owner& owner = *holder.owner;
    owner.members.erase(holder.place);
    if (&owner == &root_ || !owner.members.empty()) return;
    detach(owner);
    owners_.erase(owners_.find(*owner.name));
  }
  void charge(Holder& holder, std::size_t size) {
    const std::size_t before = holder.held;
    if (size == before) return;
    for (Holder* one = &holder; one->owner != nullptr; one = one->owner) {
      if (one->held > modest_) large_.erase(rank_of(*one));
      one->held = one->held - before + size;
      if (one->held > modest_) large_.emplace(rank_of(*one), one);
    }
    root_.held = root_.held - before + size;
  }
  Rank rank_of(const Holder& one) const {
    return {one.owner->number, one.held, gives_way_ == GivesWay::newest ? one.number : ~one.number};
  }
  Holder* largest_of(Holder& owner) {
    auto last = large_.lower_bound({owner.number + 1, 0, 0});
    if (last != large_.begin() && (--last)->second->owner == &owner) return last->second;
    return gives_way_ == GivesWay::newest ? members_of(owner).back() : members_of(owner).front();
  }

  const GivesWay gives_way_;
  std::size_t capacity_;
  const std::size_t modest_;
  std::uint64_t last_number_ = 0;
  Owner root_;
  std::map<Key, Entry, std::less<>> entries_;
  absl::flat_hash_map<absl::string_view, Entry*> by_text_;  // all entries, if kHasTextKeys
  std::map<Name, Owner, std::less<>> owners_;
  std::map<Rank, Holder*> large_;  // the holders above modest_
};

}  // namespace skald::tenant
