// Finds the certificates that lead from a server's certificate to its authority.
#pragma once

#include <string>

#include "config/base/result.h"

namespace skald::tools {

/// Returns the file that holds `certificate` together with its intermediate certificates, such as a
/// `fullchain.pem` in the same folder. Skald needs the whole chain in one file, whereas Mosquitto
/// takes the intermediates from its `cafile` (passed as `authority`). If no suitable file exists,
/// the error explains how to create one.
Result<std::string> chain_file(const std::string& certificate, const std::string& authority);

}  // namespace skald::tools
