// Watches whether the disk of the data directory has enough free space.
#pragma once

#include <cstdint>

#include "config/options.h"

namespace skald::actors {

class DiskWatch {
 public:
  /// Returns true if free disk space is below the configured reserve, and logs when that changes.
  /// Call it five times a second, with BallastedDisk::free_bytes().
  bool is_low(const config::NodeOptions& options, std::int64_t free);

 private:
  bool low_ = false;
};

}  // namespace skald::actors
