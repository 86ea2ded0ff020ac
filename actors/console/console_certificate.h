// The certificate with which a console and a node authenticate each other.
#pragma once

#include <string>

#include "config/base/result.h"

namespace skald::actors {

/// Writes a new key and a self-signed certificate to `path`, which only the user of this process
/// can read. Replaces an older file.
Status write_console_certificate(const std::string& path);

}  // namespace skald::actors
