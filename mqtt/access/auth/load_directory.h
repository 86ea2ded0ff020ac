// Makes a Directory from the options and the files that they name.
//
// Pure: reads files through `read`. Reports every error with its location, one per line. After any
// error there is no new directory, and a reload keeps the old one.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/access/auth/directory.h"

namespace skald::auth {

using ReadFile = std::function<Result<std::string>(const std::string& path)>;

/// `seed` and `version`: see DirectorySource. `before`: see Directory::make().
Result<DirectoryRef> load_directory(const config::Options& options, const ReadFile& read,
                                    std::uint64_t seed, std::uint64_t version,
                                    const Directory* before = nullptr);

}  // namespace skald::auth
