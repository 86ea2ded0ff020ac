// Finds formats from before Skald 1.0.0 in a data directory, before a node changes it.
//
// No file says which build wrote a directory, and 1.0.0 kept the old records that it found. So the
// records decide. The state machines refuse them too, but only after the node has begun to write.
#pragma once

#include <string>

#include "kv/store/data_directory.h"

namespace skald::stores {

/// Decodes the routes, the subscriptions and the commands that are not applied yet. Fails if one of
/// them is too old, or if a database cannot be read. Error messages name the directory as `path`.
Status check_formats(store::DataDirectory& directory, const std::string& path);

}  // namespace skald::stores
