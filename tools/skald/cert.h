// `skald cert` creates and revokes certificates for nodes and devices. It also creates the
// certificate authority that signs them.
#pragma once

#include <sys/types.h>

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "config/base/result.h"

namespace skald::tools {

struct CertArguments {
  std::string directory = "certificates";
  std::string env = "Test";
  int days = 3650;
  std::vector<std::string> nodes;
  std::string revoke;   ///< file of the certificate to revoke; if set, `nodes` is empty
  bool device = false;  ///< `nodes` and `revoke` are of devices
};

CLI::App* add_cert_command(CLI::App& app, CertArguments& arguments);
/// Runs `skald cert`, and returns the exit code.
int run_cert(CertArguments arguments);

/// Writes a new file. Never overwrites an existing file, which may be the only copy of a CA's key.
Status write_new(const std::string& path, const std::string& text, mode_t mode);

}  // namespace skald::tools
