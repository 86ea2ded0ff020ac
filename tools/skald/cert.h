// `skald cert` creates and revokes certificates for the nodes of a cluster. It also creates the
// certificate authority that signs them.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace skald::tools {

struct CertArguments {
  std::string directory = "certificates";
  std::string env = "Test";
  int days = 3650;
  std::vector<std::string> nodes;
  std::string revoke;  ///< file of the certificate to revoke; if set, `nodes` is empty
};

CLI::App* add_cert_command(CLI::App& app, CertArguments& arguments);
/// Runs `skald cert`, and returns the exit code.
int run_cert(const CertArguments& arguments);

}  // namespace skald::tools
