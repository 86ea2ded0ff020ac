// `skald cert` creates, renews and revokes the certificates of nodes, listeners and devices. It
// also creates and changes the authorities that sign them (docs/guides/node-certificates.md).
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace skald::tools {

struct CertArguments {
  std::string directory = "certificates";
  std::string env;                 ///< empty: that of the folder, or else "Test"
  int days = 0;                    ///< 0: the default, or as before in a renewal
  std::vector<std::string> names;  ///< of nodes, unless `device` or `listener` is set
  std::vector<std::string> hosts;  ///< further DNS names and addresses of listeners
  std::string revoke;              ///< file of the certificate to revoke
  std::string step;                ///< of a change of the authority: add, switch or retire
  bool renew = false;
  bool device = false;
  bool listener = false;
};

CLI::App* add_cert_command(CLI::App& app, CertArguments& arguments);
/// Runs `skald cert`, and returns the exit code.
int run_cert(const CertArguments& arguments);

}  // namespace skald::tools
