// This program's release: its version, and the highest data format version (level) that it
// understands (docs/guides/upgrades.md).
#pragma once

#include <cstdint>

namespace skald {

/// The highest data format version (level) that this source tree supports. Other code must use
/// kRelease.level, which a test build can override.
inline constexpr std::uint32_t kLevelNow = 4;
/// The lowest level at which a range may be. Its records and its log may still have the formats of
/// lower levels, so their decoders stay.
inline constexpr std::uint32_t kOldestLevel = 3;
/// For the operator of data or of a cluster below kOldestLevel.
inline constexpr const char* kOldLevelAdvice =
    "this release needs level 3. Run Skald 1.2.0, raise the level with `skald ctl level 3`, and "
    "stop that release in order";

struct Release {
  const char* version;  ///< such as "2.0.0"
  std::uint32_t level;
};

/// Defined in its own object file, so that tests/upgrade/ can link the program with another value.
extern const Release kRelease;

}  // namespace skald
