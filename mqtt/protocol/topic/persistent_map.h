// A persistent hash map from strings to T. A copy takes O(1), and is unaffected by later changes to
// the original.
//
// A hash array mapped trie (Bagwell, "Ideal Hash Trees", 2001) with 32-way branches that store only
// the occupied slots. A change clones the shared part of one path, O(log32 n) small nodes, and
// works in place where nothing is shared. Other threads may read and destroy copies while the owner
// of the original continues; each handle is used by one thread at a time.
//
// Callers pass each key with its hash, computed by SeededHash with the owner's seed, so that
// clients cannot choose names that collide. Keys with equal hashes go into a collision list.
// Iteration has no useful order; use sorted_entries where it must be deterministic.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/assert.h"
#include "mqtt/protocol/topic/counted.h"

namespace skald::topic {

namespace detail {

inline std::uint64_t fold(std::uint64_t a, std::uint64_t b) {
  const auto product = static_cast<unsigned __int128>(a) * b;
  return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64);
}

template <class Word>
std::uint64_t load(const char* bytes) {
  Word word;
  std::memcpy(&word, bytes, sizeof(word));
  return word;
}

/// Counts the set bits. std::popcount is avoided, because it becomes a library call unless the
/// compiler may assume that the CPU has the instruction.
inline unsigned count_bits(std::uint32_t bits) {
#if defined(__x86_64__) && !defined(__POPCNT__)
  bits -= (bits >> 1) & 0x55555555U;
  bits = (bits & 0x33333333U) + ((bits >> 2) & 0x33333333U);
  return (((bits + (bits >> 4)) & 0x0F0F0F0FU) * 0x01010101U) >> 24;
#else
  return static_cast<unsigned>(std::popcount(bits));
#endif
}

}  // namespace detail

/// A seeded hash for keys in memory. Differs between platforms; never stored or sent.
inline std::uint64_t hash_text(std::string_view text, std::uint64_t seed) {
  constexpr std::uint64_t k1 = 0x9e3779b97f4a7c15ULL;
  constexpr std::uint64_t k2 = 0xd6e8feb86659fd93ULL;
  const char* at = text.data();
  std::size_t left = text.size();
  std::uint64_t hash = seed ^ k1 ^ left;
  for (; left >= 8; at += 8, left -= 8) {
    hash = detail::fold(hash ^ detail::load<std::uint64_t>(at), k1);
  }
  std::uint64_t tail = 0;
  if (left >= 4) {
    tail = detail::load<std::uint32_t>(at) | detail::load<std::uint32_t>(at + left - 4) << 32;
  } else if (left > 0) {
    tail = detail::load<std::uint8_t>(at) | detail::load<std::uint8_t>(at + left / 2) << 8 |
           detail::load<std::uint8_t>(at + left - 1) << 16;
  }
  return detail::fold(detail::fold(hash ^ tail, k2), k1 ^ text.size());
}

/// Calls hash_text() with a fixed seed. A map does not store this object; the map's owner does.
struct SeededHash {
  std::uint64_t seed = 0;

  std::uint64_t operator()(std::string_view text) const { return hash_text(text, seed); }
};

/// A key together with its hash.
struct HashedKey {
  std::string_view text;
  std::uint64_t hash = 0;
};

/// One key and its value in one allocation; the key's bytes follow the object. If T has a member
/// `tail_size`, that many further bytes of the value follow the key.
template <class T>
class MapEntry : public Counted {
  std::uint32_t key_size_;  // first, so that it shares a word with the reference count

 public:
  T value;

  std::string_view key() const {
    return {reinterpret_cast<const char*>(this) + sizeof(MapEntry), key_size_};
  }
  std::string_view tail() const {
    if constexpr (requires { value.tail_size; }) return {key().data() + key_size_, value.tail_size};
    return {};
  }

  static MapEntry* create(std::string_view key, T value, std::string_view tail = {}) {
    void* memory = ::operator new(sizeof(MapEntry) + key.size() + tail.size());
    auto* entry = new (memory) MapEntry(static_cast<std::uint32_t>(key.size()), std::move(value));
    key.copy(static_cast<char*>(memory) + sizeof(MapEntry), key.size());
    tail.copy(static_cast<char*>(memory) + sizeof(MapEntry) + key.size(), tail.size());
    return entry;
  }
  // The allocation is larger than the class, so sized deallocation must not be used.
  static void operator delete(void* memory) { ::operator delete(memory); }

 private:
  MapEntry(std::uint32_t key_size, T&& initial) : key_size_(key_size), value(std::move(initial)) {}
  MapEntry(const MapEntry&) = delete;
};

/// The map keeps two invariants. A branch that would hold only a single entry is replaced by that
/// entry. A branch so deep that all hash bits are used up is a plain list of entries with equal
/// hashes.
template <class T>
class PersistentMap {
 public:
  using Entry = MapEntry<T>;

  PersistentMap() = default;
  PersistentMap(const PersistentMap& other) : root_(other.root_) { retain(root_); }
  PersistentMap(PersistentMap&& other) noexcept : root_(std::exchange(other.root_, Slot())) {}
  PersistentMap& operator=(PersistentMap other) noexcept {
    std::swap(root_, other.root_);
    return *this;
  }
  ~PersistentMap() { release(root_, 0); }

  bool empty() const { return root_.empty(); }

  const Entry* find_entry(const HashedKey& key) const {
    Slot slot = root_;
    for (unsigned shift = 0; slot.is_branch(); shift += kBits) {
      const Branch* branch = slot.branch();
      if (shift >= kHashBits) return find_in_list(*branch, key.text);
      const std::uint32_t bit = bit_of(key.hash, shift);
      if ((branch->bitmap & bit) == 0) return nullptr;
      slot = branch->slots()[branch->index_of(bit)];
    }
    if (slot.empty() || slot.entry()->key() != key.text) return nullptr;
    return slot.entry();
  }

  const T* find(const HashedKey& key) const {
    const Entry* entry = find_entry(key);
    return entry == nullptr ? nullptr : &entry->value;
  }

  /// Like find, but first clones any nodes on the path that are shared with copies of the map. The
  /// value may be changed until the map is copied again.
  T* find_mutable(const HashedKey& key) {
    return find_entry(key) == nullptr ? nullptr : &at_or_insert(key, SeededHash());
  }

  /// The value of `key`, default-constructed if it was absent. `hash` must be the function that
  /// computed key.hash.
  template <class Hash>
  T& at_or_insert(const HashedKey& key, const Hash& hash) {
    Slot& at = slot_of(key, hash);
    if (at.empty()) at = Slot(Entry::create(key.text, T()));
    return own_entry(at)->value;
  }

  /// Sets a value together with `tail`, extra bytes stored after the key (see MapEntry). True if
  /// the key is new.
  template <class Hash>
  bool assign(const HashedKey& key, const Hash& hash, T value, std::string_view tail) {
    SKALD_ASSERT(value.tail_size == tail.size());
    const Slot before =
        std::exchange(slot_of(key, hash), Slot(Entry::create(key.text, std::move(value), tail)));
    release(before, 0);
    return before.empty();
  }

  /// False when there was no such key.
  bool erase(const HashedKey& key) {
    if (find_entry(key) == nullptr) return false;
    erase_present(key);
    return true;
  }
  /// Requires: the key is there.
  void erase_present(const HashedKey& key) { erase_below(root_, key, 0); }

  /// Calls visit(const Entry&) for each entry, in no particular order.
  template <class F>
  void for_each(F&& visit) const {
    for_each_below(root_, 0, visit);
  }

  /// All entries, sorted by key. Takes O(n log n) and allocates, so use it only for rare walks that
  /// must be deterministic.
  std::vector<const Entry*> sorted_entries() const {
    std::vector<const Entry*> entries;
    for_each([&entries](const Entry& entry) { entries.push_back(&entry); });
    std::sort(entries.begin(), entries.end(),
              [](const Entry* a, const Entry* b) { return a->key() < b->key(); });
    return entries;
  }

 private:
  static constexpr unsigned kBits = 5;
  static constexpr unsigned kHashBits = 64;
  // Maximum number of branches on a path, including a final collision list.
  static constexpr unsigned kMaxDepth = kHashBits / kBits + 2;

  struct Branch;

  /// Holds nothing, an entry or a branch. The pointer's lowest bit tells the last two apart.
  class Slot {
   public:
    Slot() = default;
    explicit Slot(Entry* entry) : bits_(reinterpret_cast<std::uintptr_t>(entry)) {}
    explicit Slot(Branch* branch) : bits_(reinterpret_cast<std::uintptr_t>(branch) | 1) {}

    bool empty() const { return bits_ == 0; }
    bool is_branch() const { return (bits_ & 1) != 0; }
    Entry* entry() const { return reinterpret_cast<Entry*>(bits_); }
    Branch* branch() const { return reinterpret_cast<Branch*>(bits_ - 1); }

   private:
    std::uintptr_t bits_ = 0;
  };

 public:
  /// Iterates over all entries, in the order of for_each. The map must not change meanwhile; walk a
  /// copy to ensure that.
  class Walk {
   public:
    explicit Walk(const PersistentMap& map) : first_(map.root_) {
      if (first_.is_branch()) push(std::exchange(first_, Slot()).branch());
    }

    /// Null at the end.
    const Entry* next() {
      if (!first_.empty()) return std::exchange(first_, Slot()).entry();
      while (depth_ > 0) {
        Frame& top = path_[depth_ - 1];
        if (top.next == top.branch->count((depth_ - 1) * kBits)) {
          --depth_;
          continue;
        }
        const Slot slot = top.branch->slots()[top.next++];
        if (!slot.is_branch()) return slot.entry();
        push(slot.branch());
      }
      return nullptr;
    }

    /// Skips the entries up to the key with the hash `to`, and returns that key's entry if it
    /// exists. The order depends only on hashes, so a walk can go on in another version of its map.
    /// Requires: the walk has not begun.
    template <class Hash>
    const Entry* skip(std::uint64_t to, const Hash& hash) {
      Slot slot = first_;
      while (depth_ > 0) {
        Frame& top = path_[depth_ - 1];
        const unsigned shift = (depth_ - 1) * kBits;
        if (shift >= kHashBits)
          return top.branch->slots()[(top.next = top.branch->bitmap) - 1].entry();
        top.next = top.branch->index_of(bit_of(to, shift));
        if ((top.branch->bitmap & bit_of(to, shift)) == 0) return nullptr;
        slot = top.branch->slots()[top.next++];
        if (!slot.is_branch()) break;
        push(slot.branch());
      }
      if (slot.empty()) return nullptr;
      first_ = Slot();
      const std::uint64_t found = hash(slot.entry()->key());
      if (found == to) return slot.entry();
      const unsigned differs_at =
          static_cast<unsigned>(std::countr_zero(found ^ to)) / kBits * kBits;
      if (bit_of(found, differs_at) > bit_of(to, differs_at)) first_ = slot;
      return nullptr;
    }

   private:
    struct Frame {
      const Branch* branch;
      unsigned next;
    };

    /// The nodes of a large map are rarely in the processor's cache, so all are loaded at once.
    void push(const Branch* branch) {
      for (unsigned i = 0, count = branch->count(depth_ * kBits); i < count; ++i)
        __builtin_prefetch(branch->slots()[i].entry());
      path_[depth_++] = {branch, 0};
    }

    Slot first_;  // an entry that comes before those of path_
    unsigned depth_ = 0;
    union {  // not initialised: most maps are shallow
      std::array<Frame, kMaxDepth> path_;
    };
  };

 private:
  /// The occupied slots follow the object in memory. `bitmap` marks which slots are occupied; in a
  /// collision list it holds their count.
  struct Branch : Counted {
    std::uint32_t bitmap = 0;

    Slot* slots() { return reinterpret_cast<Slot*>(this + 1); }
    const Slot* slots() const { return reinterpret_cast<const Slot*>(this + 1); }
    unsigned index_of(std::uint32_t bit) const { return detail::count_bits(bitmap & (bit - 1)); }
    unsigned count(unsigned shift) const {
      return shift >= kHashBits ? bitmap : detail::count_bits(bitmap);
    }

    static Branch* create(unsigned count) {
      void* memory = ::operator new(sizeof(Branch) + count * sizeof(Slot));
      auto* branch = new (memory) Branch();
      for (unsigned i = 0; i < count; ++i) new (branch->slots() + i) Slot();
      return branch;
    }
    static void operator delete(void* memory) { ::operator delete(memory); }
  };
  static_assert(sizeof(Branch) % alignof(Slot) == 0);

  static std::uint32_t bit_of(std::uint64_t hash, unsigned shift) {
    return 1U << ((hash >> shift) & 31);
  }

  static void retain(Slot slot) {
    if (slot.is_branch()) {
      slot.branch()->retain();
    } else if (!slot.empty()) {
      slot.entry()->retain();
    }
  }

  static void release(Slot slot, unsigned shift) {
    if (slot.empty()) return;
    if (!slot.is_branch()) {
      if (slot.entry()->release()) delete slot.entry();
      return;
    }
    Branch* branch = slot.branch();
    if (!branch->release()) return;
    const unsigned count = branch->count(shift);
    for (unsigned i = 0; i < count; ++i) release(branch->slots()[i], shift + kBits);
    delete branch;
  }

  static const Entry* find_in_list(const Branch& list, std::string_view key) {
    for (unsigned i = 0; i < list.bitmap; ++i) {
      const Entry* entry = list.slots()[i].entry();
      if (entry->key() == key) return entry;
    }
    return nullptr;
  }

  /// Returns the slot that holds the key. If the key is absent, returns an empty slot that the
  /// caller must fill. Shared branches on the path are cloned, so the slot may be changed in place.
  template <class Hash>
  Slot& slot_of(const HashedKey& key, const Hash& hash) {
    Slot* at = &root_;
    for (unsigned shift = 0;; shift += kBits) {
      if (!at->is_branch()) {
        if (at->empty() || at->entry()->key() == key.text) return *at;
        push_down(*at, shift, shift < kHashBits ? hash(at->entry()->key()) : 0);
      }
      Branch* branch = own_branch(*at, shift);
      if (shift >= kHashBits) return slot_in_list(*at, key.text);
      const std::uint32_t bit = bit_of(key.hash, shift);
      const unsigned index = branch->index_of(bit);
      if ((branch->bitmap & bit) == 0) {
        grow(*at, index, branch->count(shift));
        at->branch()->bitmap |= bit;
      }
      at = &at->branch()->slots()[index];
    }
  }

  /// Replaces the entry in `at` by a branch that holds it.
  static void push_down(Slot& at, unsigned shift, std::uint64_t hash) {
    Branch* branch = Branch::create(1);
    branch->slots()[0] = at;
    branch->bitmap = shift >= kHashBits ? 1 : bit_of(hash, shift);
    at = Slot(branch);
  }

  static Entry* own_entry(Slot& at) {
    Entry* entry = at.entry();
    if (entry->unique()) return entry;
    at = Slot(Entry::create(entry->key(), entry->value, entry->tail()));
    release(Slot(entry), 0);
    return at.entry();
  }

  static Branch* own_branch(Slot& at, unsigned shift) {
    Branch* shared = at.branch();
    if (shared->unique()) return shared;
    const unsigned count = shared->count(shift);
    Branch* own = Branch::create(count);
    own->bitmap = shared->bitmap;
    for (unsigned i = 0; i < count; ++i) {
      own->slots()[i] = shared->slots()[i];
      retain(own->slots()[i]);
    }
    release(at, shift);
    at = Slot(own);
    return own;
  }

  /// Makes room for one slot at `index` of the branch in `at`. Requires: no copy of the map shares
  /// that branch.
  static void grow(Slot& at, unsigned index, unsigned count) {
    Branch* small = at.branch();
    Branch* large = Branch::create(count + 1);
    large->bitmap = small->bitmap;
    std::copy_n(small->slots(), index, large->slots());
    std::copy_n(small->slots() + index, count - index, large->slots() + index + 1);
    delete small;
    at = Slot(large);
  }

  /// Removes the slot at `index`, which is already released, from the branch in `at`.
  static void shrink(Slot& at, unsigned index, unsigned count) {
    Branch* large = at.branch();
    Branch* small = Branch::create(count - 1);
    small->bitmap = large->bitmap;
    std::copy_n(large->slots(), index, small->slots());
    std::copy_n(large->slots() + index + 1, count - 1 - index, small->slots() + index);
    delete large;
    at = Slot(small);
  }

  static Slot& slot_in_list(Slot& at, std::string_view key) {
    Branch* list = at.branch();
    const unsigned count = list->bitmap;
    for (unsigned i = 0; i < count; ++i) {
      if (list->slots()[i].entry()->key() == key) return list->slots()[i];
    }
    grow(at, count, count);
    at.branch()->bitmap = count + 1;
    return at.branch()->slots()[count];
  }

  /// Erases the key from the subtree in `at`. Requires: that subtree contains the key.
  static void erase_below(Slot& at, const HashedKey& key, unsigned shift) {
    if (!at.is_branch()) {
      release(at, shift);
      at = Slot();
      return;
    }
    Branch* branch = own_branch(at, shift);
    unsigned count = branch->count(shift);
    unsigned index = 0;
    if (shift >= kHashBits) {
      while (branch->slots()[index].entry()->key() != key.text) ++index;
    } else {
      index = branch->index_of(bit_of(key.hash, shift));
    }
    erase_below(branch->slots()[index], key, shift + kBits);
    if (branch->slots()[index].empty()) {
      shrink(at, index, count);
      branch = at.branch();
      --count;
      branch->bitmap = shift >= kHashBits ? count : branch->bitmap & ~bit_of(key.hash, shift);
    }
    SKALD_ASSERT(count > 0);
    if (count == 1 && !branch->slots()[0].is_branch()) {
      at = branch->slots()[0];
      delete branch;
    }
  }

  template <class F>
  static void for_each_below(Slot slot, unsigned shift, F& visit) {
    if (slot.empty()) return;
    if (!slot.is_branch()) {
      visit(static_cast<const Entry&>(*slot.entry()));
      return;
    }
    const unsigned count = slot.branch()->count(shift);
    for (unsigned i = 0; i < count; ++i) {
      for_each_below(slot.branch()->slots()[i], shift + kBits, visit);
    }
  }

  Slot root_;
};

}  // namespace skald::topic
