// Finds an object by a key for as long as something else keeps the object alive.
//
// Clients of one user share their rules by it. It has at most about twice as many entries as there
// are live objects.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <memory>
#include <string>

namespace skald::auth {

template <class T>
class WeakCache {
 public:
  /// Null if there is none.
  std::shared_ptr<const T> find(const std::string& key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? nullptr : found->second.lock();
  }
  void put(const std::string& key, const std::shared_ptr<const T>& object) {
    if (entries_.size() >= sweep_at_) {
      absl::erase_if(entries_, [](const auto& one) { return one.second.expired(); });
      sweep_at_ = std::max(2 * entries_.size(), kLeast);
    }
    entries_[key] = object;
  }

 private:
  static constexpr std::size_t kLeast = 64;

  absl::flat_hash_map<std::string, std::weak_ptr<const T>> entries_;
  std::size_t sweep_at_ = kLeast;
};

}  // namespace skald::auth
