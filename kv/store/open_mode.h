// How a database is opened. A start looks at each before it uses it, because LevelDB deletes the
// files that a damaged MANIFEST does not name.
#pragma once

#include <cstdint>

namespace skald::store {

/// So much takes a second from a slow disk. Larger databases are left to the scrub.
inline constexpr std::uint64_t kVerifyAtOnceBytes = 128 << 20;

struct OpenMode {
  /// Nothing is compacted, so nothing may be written. Meant for an OverlayFileSystem.
  bool only_looks = false;
  /// Opening checks all tables and all blob files, unless they exceed kVerifyAtOnceBytes. Reads
  /// always check what they touch.
  bool verifies = false;
};

}  // namespace skald::store
