// Whether the disk of the data directory has room for what has to be kept.
#pragma once

#include "config/options.h"

namespace skald::actors {

class DiskWatch {
 public:
  /// Five times a second. Logs each change.
  bool is_low(const config::NodeOptions& options);

 private:
  bool low_ = false;
};

}  // namespace skald::actors
