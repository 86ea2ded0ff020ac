// Compares the settings that are no definitions, and which each node therefore has for itself.
//
// Pure. No result holds a secret.
#pragma once

#include <string>
#include <vector>

#include "config/options.h"

namespace skald::config {

/// Under this name, Options::given_keys has the paths that the environment or a flag has set.
inline constexpr const char* kOverridden = "overridden";

/// The section of a path_of(), or of a line of own_changes().
std::string section_in(const std::string& path);
/// True if the key with this path_of() belongs to no definition.
bool is_own(const std::string& path);

/// The settings that a node obeys.
struct Running {
  const Options& at_start;  ///< for the keys that need a restart
  const Options& reloaded;
  bool compares_secrets = true;  ///< if false, no result depends on one
};

/// One line for each setting that differs, such as "mqtt.max_inflight = 5, was 20". It leaves out
/// the keys on which a file has no effect, because the environment or a flag sets them.
std::vector<std::string> own_changes(const Running& running, const Options& wanted);

}  // namespace skald::config
