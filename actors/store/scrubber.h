// Verifies the files of a data directory when host::DiskHealth says so, and reports there.
//
// Each pass has a thread of its own. It reads past the page cache, which would hide the disk's
// state, and lose what the node needs. Used on the main thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <thread>

#include "actors/state/shared_disk_health.h"
#include "kv/store/data_directory.h"

namespace skald::actors {

class Scrubber {
 public:
  explicit Scrubber(SharedDiskHealth& health) : health_(health) {}

  /// Starts a pass that is due. `directory` must outlive this object.
  void look(const store::DataDirectory& directory, std::uint64_t now_ms);

 private:
  Status verify(const store::DataDirectory& directory, const host::ScrubOrder& pass,
                const std::stop_token& stop);

  SharedDiskHealth& health_;
  std::atomic<bool> is_running_ = false;
  std::atomic<bool> has_failed_ = false;
  std::uint64_t not_before_ms_ = 0;
  std::jthread thread_;
};

}  // namespace skald::actors
