// The keys and values that a sink keeps in its queue, so that they follow it to another node. They
// are its Sparkplug births (mqtt/connectors/sink/births.h); the queue does not read them.
//
// Owned by the Queue, and erased with it. All entries are in memory, and are charged to the tenant.
// The sink limits their size.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "mqtt/state/queue/records.h"

namespace skald::queue {

/// The topics of a sink's requests to its node, whose payloads are a PutState or a ReadState
/// (codec.h). The answer to the second has the same topic, QoS 0, and Answer::state as its payload.
inline constexpr std::string_view kPutStateTopic = "put";
inline constexpr std::string_view kReadStateTopic = "read";

class SinkState {
 public:
  /// A page ends with the entry that reaches this size.
  static constexpr std::size_t kPageBytes = 128 << 10;
  /// The memory of an entry besides its key and value.
  static constexpr std::size_t kEntryBytes = 128;

  void set(const PutState& entry, std::string_view prefix, Writes& writes) {
    if (const auto old = entries_.extract(entry.key)) bytes_ -= size_of(old.key(), old.mapped());
    if (entry.value.empty()) return erase(writes, key_of(prefix, Tag::state, entry.key));
    load(entry.key, entry.value);
    put(writes, key_of(prefix, Tag::state, entry.key), entry.value);
  }
  /// Requires: the key is new.
  void load(std::string_view key, std::string_view value) {
    entries_.emplace(key, value);
    bytes_ += size_of(key, value);
  }
  /// Erases entries until there are `writes_max` writes.
  void erase_some(std::string_view prefix, Writes& writes, std::size_t writes_max) {
    while (!empty() && writes.size() < writes_max) set({entries_.begin()->first}, prefix, writes);
  }

  std::vector<PutState> page(const std::string& after) const {
    std::vector<PutState> found;
    std::size_t bytes = 0;
    for (auto at = entries_.upper_bound(after); at != entries_.end() && bytes < kPageBytes; ++at) {
      found.push_back({at->first, at->second});
      bytes += size_of(at->first, at->second);
    }
    return found;
  }
  bool empty() const { return entries_.empty(); }
  std::uint64_t bytes() const { return bytes_; }

 private:
  static std::size_t size_of(std::string_view key, std::string_view value) {
    return kEntryBytes + key.size() + value.size();
  }

  std::map<std::string, std::string> entries_;
  std::uint64_t bytes_ = 0;
};

}  // namespace skald::queue
