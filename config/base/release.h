// This program's release: its version, and the highest data format version (level) that it
// understands (docs/guides/upgrades.md).
#pragma once

#include <cstdint>

namespace skald {

/// The highest data format version (level) that this source tree supports. Other code must use
/// kRelease.level, which a test build can override.
inline constexpr std::uint32_t kLevelNow = 3;

struct Release {
  const char* version;  ///< "1.0.0"
  std::uint32_t level;
};

/// Defined in its own object file, so that tests/upgrade/ can link the program with another value.
extern const Release kRelease;

}  // namespace skald
