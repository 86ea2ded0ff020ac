// What a loop must know of a stream to write and read it. It is a part of the stream's routes.
//
// The *key* of a message is the first `key_levels` levels of its topic, mostly the device. For a
// presence event it is the client id. The key picks the partition, so order holds within a key.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "config/limits.h"

namespace skald::stream {

/// The hash of a key. It is stored, so it must never change.
struct Key {
  std::uint64_t hash = 0;

  /// The bits that the index of a partition keeps. They are independent of those that pick it.
  std::uint32_t indexed() const { return static_cast<std::uint32_t>(hash); }
};

struct Layout {
  std::uint64_t birth = 0;  ///< tells the stream from earlier ones of the same name
  std::uint32_t partitions = 1;
  std::uint32_t key_levels = 1;
  std::uint32_t replay_rate = 0;  ///< messages a second for each reader; 0: no limit

  auto operator<=>(const Layout&) const = default;
  void fields(auto& f) {
    f(birth, partitions, key_levels, replay_rate);
    f.check(partitions >= 1 && partitions <= config::kMaxPartitions);
  }

  Key key_of(std::string_view topic) const;
  /// The key of all topics that the filter matches; absent if they may differ.
  std::optional<Key> key_fixed_by(std::string_view filter) const;
  std::uint32_t partition_of(Key key) const {
    return static_cast<std::uint32_t>((key.hash >> 32) * partitions >> 32);
  }
  /// The partitions that may have messages for the filter: one, or all in order.
  std::vector<std::uint32_t> partitions_of(std::string_view filter) const;
};

/// The levels up to the filter's last `+`, or else all, with a `#` as one.
std::uint32_t default_key_levels(std::string_view filter);

}  // namespace skald::stream
