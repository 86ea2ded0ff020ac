// Keeps the addresses of a database's blobs in memory, which saves a reader the search in LevelDB.
//
// It knows keys only by a hash, and takes 20 to 40 bytes for each. Invariant: the address under a
// hash is the present one of *some* key with that hash. So the reader must compare the key in the
// record, and ask the database if that differs, or if there is no address.
//
// Owned by Blobs, whose lock guards it.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/hash/hash.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/store/blob_codec.h"

namespace skald::store {

class BlobIndex {
 public:
  /// Call it for every write of the database. `address` is absent for a deletion or a small value.
  void set(std::string_view key, const std::optional<BlobAddress>& address) {
    if (address && address->file <= UINT32_MAX) {
      places_[hash_of(key)] = {static_cast<std::uint32_t>(address->file), address->offset,
                               address->size};
    } else if (places_.erase(hash_of(key)) > 0 && places_.size() < places_.capacity() / 8) {
      places_.rehash(0);
    }
  }
  std::optional<BlobAddress> find(std::string_view key) const {
    const auto found = places_.find(hash_of(key));
    if (found == places_.end()) return std::nullopt;
    return BlobAddress{found->second.file, found->second.offset, found->second.size};
  }
  /// Starts to load what find() needs, which is rarely in the processor's cache.
  void prefetch(std::string_view key) const { places_.prefetch(hash_of(key)); }
  bool empty() const { return places_.empty(); }

 private:
  struct Place {
    std::uint32_t file = 0;
    std::uint32_t offset = 0;
    std::uint32_t size = 0;
  };

  static std::uint32_t hash_of(std::string_view key) {
    return static_cast<std::uint32_t>(absl::Hash<absl::string_view>()({key.data(), key.size()}));
  }

  absl::flat_hash_map<std::uint32_t, Place> places_;
};

}  // namespace skald::store
