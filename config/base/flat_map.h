// An ordered map in one vector. Unlike std::map, it allocates nothing for an element, and it keeps
// its memory when it becomes empty (see reuse.h).
//
// Inserting and erasing move all later elements, and invalidate references. So use it for few
// elements, or for keys that ascend.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace skald {

template <class Key, class Value>
class FlatMap {
 public:
  using value_type = std::pair<Key, Value>;
  using const_iterator = typename std::vector<value_type>::const_iterator;

  auto begin() { return all_.begin(); }
  auto end() { return all_.end(); }
  auto begin() const { return all_.begin(); }
  auto end() const { return all_.end(); }
  bool empty() const { return all_.empty(); }
  std::size_t size() const { return all_.size(); }
  std::size_t capacity() const { return all_.capacity(); }

  auto find(const Key& key) { return begin() + index_of(key); }
  auto find(const Key& key) const { return begin() + index_of(key); }
  bool contains(const Key& key) const { return find(key) != end(); }

  Value& operator[](const Key& key) {
    const auto at = begin() + place_of(key);
    if (at != end() && at->first == key) return at->second;
    if (at != end()) return all_.emplace(at, key, Value{})->second;
    return all_.emplace_back(key, Value{}).second;
  }

  void erase(const Key& key) {
    if (const auto at = find(key); at != end()) all_.erase(at);
  }
  void erase(const_iterator at) { all_.erase(at); }
  void erase(const_iterator first, const_iterator last) { all_.erase(first, last); }
  void erase_if(auto is_unwanted) { std::erase_if(all_, is_unwanted); }
  void clear() { all_.clear(); }

 private:
  std::ptrdiff_t place_of(const Key& key) const {
    const auto is_before = [&key](const value_type& one) { return one.first < key; };
    return std::partition_point(begin(), end(), is_before) - begin();
  }
  std::ptrdiff_t index_of(const Key& key) const {
    const auto at = begin() + place_of(key);
    return (at != end() && at->first == key ? at : end()) - begin();
  }

  std::vector<value_type> all_;
};

}  // namespace skald
