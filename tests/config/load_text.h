// Loads a configuration from a string, as if it were the node's configuration file.
#pragma once

#include <string>

#include "config/load.h"

namespace skald::config::testing {

inline LoadRequest from_file(const std::string& text) {
  LoadRequest request;
  request.file = ConfigFile{"node.toml", text};
  return request;
}

inline Result<Loaded> load_text(const std::string& text) { return load(from_file(text)); }

/// Loads the configuration. Returns "loaded" on success, and the error message on failure.
inline std::string outcome(const LoadRequest& request) {
  const Result<Loaded> loaded = load(request);
  return loaded ? "loaded" : loaded.error().message;
}

}  // namespace skald::config::testing
