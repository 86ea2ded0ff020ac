#include "actors/store/disk_watch.h"

#include <utility>

#include "actors/process/log.h"

namespace skald::actors {

/// True if free space has fallen below the configured reserve. The reserve lets the stores still
/// flush, and record the acks that free up space. The threshold has hysteresis; otherwise every
/// message could flip the state.
bool DiskWatch::is_low(const config::NodeOptions& options, std::int64_t free) {
  const std::string& directory = options.data_dir;
  if (directory.empty()) return false;
  const auto reserve = static_cast<std::int64_t>(options.disk_reserve_bytes);
  const std::int64_t enough = low_ ? reserve + reserve / 8 : reserve;
  const bool low = free >= 0 && free < enough;
  if (low != std::exchange(low_, low)) {
    if (low) {
      log_error(
          "{}: {} MB left, less than node.disk_reserve_bytes: messages that need storing are "
          "refused until more than {} MB are free",
          directory, free >> 20, reserve >> 20);
    } else {
      log_warning("{}: {} MB left: messages are stored again", directory, free >> 20);
    }
  }
  return low;
}

}  // namespace skald::actors
