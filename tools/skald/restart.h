// `skald ctl restart`: restarts the nodes one by one, and stops at the first trouble.
//
// With a command of the operator, it needs no operation that the previous release lacks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/skald/operator.h"

namespace skald::tools {

struct RestartOptions {
  std::vector<std::string> nodes;  ///< empty: all
  std::string command;             ///< for /bin/sh; empty: the service manager restarts each node
  std::string timeout = "10m";
  std::uint64_t rate = 100;
  admin::Consent consent;
};

/// Progress goes to standard error. Returns the exit code.
int restart_nodes(const RestartOptions& options, const Invocation& call);

}  // namespace skald::tools
