// Limits that are not configurable. Input that exceeds them is treated as a mistake.
//
// Limits that an operator may want to change are keys in config/options.h instead.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skald::config {

/// Largest configuration file; a larger one is not read.
inline constexpr std::size_t kMaxConfigFileBytes = 1 << 20;
/// Maximum number of `[[listener]]` tables in one file.
inline constexpr std::size_t kMaxListeners = 64;
/// Maximum number of `[[bridge]]` tables, and of `topics` lines per bridge.
inline constexpr std::size_t kMaxBridges = 64;
inline constexpr std::size_t kMaxBridgeTopics = 1000;
/// Maximum number of `[[user]]` and `[tenant.<name>]` tables. Larger installations use a password
/// file.
inline constexpr std::size_t kMaxUsers = 10'000;
inline constexpr std::size_t kMaxTenants = 10'000;
/// Maximum number of `[[secret]]` tables.
inline constexpr std::size_t kMaxSecrets = 256;
/// Maximum number of levels in a topic or filter. It is limited because matching recurses once per
/// level.
inline constexpr std::uint32_t kMaxTopicLevels = 200;
/// Maximum number of partitions of a stream.
inline constexpr std::uint32_t kMaxPartitions = 64;
/// Maximum topic filters in one list of a user, and maximum bytes of a name or password hash.
inline constexpr std::size_t kMaxRules = 10'000;
inline constexpr std::size_t kMaxNameBytes = 1024;
/// Largest password or ACL file.
inline constexpr std::size_t kMaxAccountFileBytes = 64 << 20;
/// Maximum errors reported at once; further ones are only counted.
inline constexpr std::size_t kMaxReportedErrors = 50;
/// Maximum bytes of a value or name that an error quotes.
inline constexpr std::size_t kMaxShownBytes = 200;

}  // namespace skald::config
