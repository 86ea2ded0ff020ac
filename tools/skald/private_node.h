// Runs a temporary node on a data directory for the lifetime of this object. Other users cannot
// connect to it.
//
// The node runs in a separate process. Its only listener is a unix socket in a new folder that only
// we can open.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>

#include "config/base/result.h"

namespace skald::tools {

class PrivateNode {
 public:
  PrivateNode() = default;
  ~PrivateNode();
  PrivateNode(const PrivateNode&) = delete;
  PrivateNode& operator=(const PrivateNode&) = delete;

  /// Starts the node, and blocks until it accepts clients.
  Status start(const std::string& data_dir, std::uint32_t founding_level);
  /// Shuts the node down in an orderly way, so that all its data is on disk afterwards.
  Status stop();

 private:
  Status write_files(const std::string& data_dir, std::uint32_t founding_level);
  std::string said() const;

  std::string folder_;
  pid_t process_ = -1;
};

}  // namespace skald::tools
