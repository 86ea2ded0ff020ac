// Answers a Fetch from the records of a partition.
//
// A filter that fixes the key reads one bucket of each chunk's index, and only the blocks that it
// names. Any other filter reads all blocks. Offsets and times are found by binary search.
#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <string>

#include "mqtt/state/stream/outlines.h"
#include "mqtt/state/stream/partition.h"

namespace skald::stream {

/// A read ends once it has cost this much, even if it has found nothing.
inline constexpr std::size_t kReadBytes = 256 << 10;

/// Returns the stored value of a key, or nullopt if it cannot be read now.
using Get = absl::FunctionRef<std::optional<std::string>(const std::string& key)>;

/// Adds its cost to `cost_bytes`: the size of the records read, and a little for each.
///
/// It adds the blocks of kReadBytes or more to `outlines`. A search for an offset or a time fails
/// after it has added one, so repeat a read that has failed while `outlines` grew.
Fetched read(const Partition& partition, const Fetch& fetch, Get get, Outlines& outlines,
             std::size_t& cost_bytes);

/// The blocks of a chunk for which these of its entries name the key (Key::indexed()), in order.
std::vector<std::uint64_t> blocks_with(std::uint32_t key, const Chunk& chunk,
                                       std::string_view entries);

/// If the block is compressed, makes it point to its messages in `buffer`. False if that fails.
bool uncompress(Block& block, std::string& buffer);

/// The Trims of one command read about this much.
inline constexpr std::size_t kTrimBytes = 8 << 20;

/// Finds the next Trim of a partition whose next_trim_ms() has come; nullopt if a read fails.
std::optional<Trim> find_trim(const Partition& partition, std::uint64_t now_ms, Get get,
                              std::size_t& cost_bytes);

}  // namespace skald::stream
