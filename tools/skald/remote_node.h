// Asks a node through its HTTP API, for `skald ctl --url` (see api::kCtlType).
#pragma once

#include <string>

#include "tools/skald/operator.h"

namespace skald::tools {

struct RemoteNode {
  std::string url;
  std::string token;
  std::string ca_file;  ///< empty: the system's authorities
};

/// Checks the token, and returns the function that asks the node. `command` is the word that
/// follows `skald ctl`.
Result<AskFunction> connect_by_url(const RemoteNode& node, const std::string& command);

}  // namespace skald::tools
