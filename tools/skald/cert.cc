#include "tools/skald/cert.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "config/file.h"
#include "config/limits.h"
#include "tools/skald/certificates.h"

namespace skald::tools {
namespace {

int complain(const std::string& problem) {
  std::fprintf(stderr, "%s\n", problem.c_str());
  return 1;
}

/// Writes the key before the certificate. If we are interrupted in between, a later run must not
/// find a certificate whose key is missing.
Status write_both(const std::string& path, const Certificate& certificate) {
  const Status key = write_new(path + ".key", certificate.key, 0600);
  return key ? write_new(path + ".pem", certificate.certificate, 0644) : key;
}

bool exists(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

Result<Certificate> read_authority(const std::string& directory) {
  const std::string path = directory + "/authority";
  const auto certificate = config::read_config_file(path + ".pem");
  if (!certificate) return certificate.error();
  const auto key = config::read_config_file(path + ".key");
  if (!key) return key.error();
  return Certificate{certificate->text, key->text};
}

Result<Certificate> authority_of(const CertArguments& arguments) {
  const std::string path = arguments.directory + "/authority";
  if (exists(path + ".pem")) return read_authority(arguments.directory);
  Result<Certificate> made = arguments.device ? make_authority(arguments.days, kClientAuthority)
                                              : make_authority(arguments.days);
  if (!made) return made;
  const Status written = write_both(path, *made);
  if (!written) return written.error();
  std::printf("%s.pem  the authority: give it to each node\n", path.c_str());
  std::printf("%s.key  its key: keep it secret, no node needs it\n", path.c_str());
  return made;
}

std::string list_in(const std::string& directory) { return directory + "/revoked.pem"; }

/// Adds the PEM certificate `revoked`, unless it is empty, to the revocation list at `path`. The
/// file is replaced atomically.
Status write_list(const std::string& path, const Certificate& authority,
                  const std::string& revoked) {
  std::string before;
  if (exists(path)) {
    const auto file = config::read_config_file(path);
    if (!file) return file.error();
    before = file->text;
  }
  const Result<std::string> list = make_revocation_list(authority, before, revoked);
  if (!list) return list.error();
  const std::string part = path + ".part";
  if (Status written = write_new(part, *list, 0644); !written) return written;
  if (std::rename(part.c_str(), path.c_str()) != 0)
    return Error{path + ": " + std::strerror(errno)};
  return {};
}

int revoke_certificate(const CertArguments& arguments) {
  const Result<Certificate> authority = read_authority(arguments.directory);
  if (!authority) return complain(authority.error().message);
  const auto certificate = config::read_config_file(arguments.revoke);
  if (!certificate) return complain(certificate.error().message);
  if (certificate->text.empty()) return complain(arguments.revoke + ": the file is empty");
  const std::string list = list_in(arguments.directory);
  if (const Status written = write_list(list, *authority, certificate->text); !written) {
    return complain(arguments.revoke + " is not revoked: " + written.error().message);
  }
  std::printf("%s  revokes %s: give it to each node as %s revoked_file, and reload them (SIGHUP)\n",
              list.c_str(), arguments.revoke.c_str(),
              arguments.device ? "[[listener]]" : "[cluster]");
  return 0;
}

int certify_devices(const CertArguments& arguments, const Certificate& authority) {
  for (const std::string& user : arguments.nodes) {
    if (user.empty() || user.find_first_of("+#") != std::string::npos)
      return complain(user + ": cannot be the name of a device");
    std::string file = user;
    std::ranges::replace(file, '/', '_');
    const std::string path = arguments.directory + "/" + file;
    if (exists(path + ".key") || exists(path + ".pem"))
      return complain(path + ".pem or its key is there already, and is not overwritten");
    const auto certificate = make_device_certificate(authority, user, arguments.days);
    if (!certificate) return complain(certificate.error().message);
    if (const Status written = write_both(path, *certificate); !written)
      return complain(written.error().message);
    std::printf("%s.pem, %s.key  for %s\n", path.c_str(), path.c_str(), user.c_str());
  }
  return 0;
}

}  // namespace

Status write_new(const std::string& path, const std::string& text, mode_t mode) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (fd < 0) return Error{path + ": " + std::strerror(errno)};
  const bool written = write(fd, text.data(), text.size()) == std::ssize(text) && fsync(fd) == 0;
  const int error = errno;
  close(fd);
  if (written) return {};
  unlink(path.c_str());
  return Error{path + ": " + std::strerror(error)};
}

CLI::App* add_cert_command(CLI::App& app, CertArguments& arguments) {
  CLI::App* cert =
      app.add_subcommand("cert", "create or revoke TLS certificates for nodes and devices");
  cert->add_option("--dir", arguments.directory,
                   "directory for the certificates and the authority's key")
      ->capture_default_str();
  CLI::Option* env =
      cert->add_option("--env", arguments.env, "[cluster] env of the nodes")->capture_default_str();
  CLI::Option* days = cert->add_option("--days", arguments.days, "how long they are valid")
                          ->check(CLI::Range(1, 36500))
                          ->capture_default_str();
  CLI::Option* nodes = cert->add_option("node", arguments.nodes, "[node] name of each node");
  cert->add_flag("--device", arguments.device,
                 "for devices, named USER or TENANT/USER; their authority is in DIR/clients")
      ->excludes(env);
  cert->add_option("--revoke", arguments.revoke, "add this certificate to revoked.pem")
      ->type_name("FILE")
      ->excludes(env, days, nodes);
  return cert;
}

int run_cert(CertArguments arguments) {
  const std::string top = arguments.directory;
  if (arguments.device) arguments.directory += "/clients";
  if (!arguments.revoke.empty()) return revoke_certificate(arguments);
  if (arguments.nodes.empty())
    return complain("skald cert: name the nodes or devices, or use --revoke FILE");
  for (const std::string& path : {top, arguments.directory}) {
    if (mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)
      return complain(path + ": " + std::strerror(errno));
  }
  const bool had_authority = exists(arguments.directory + "/authority.pem");
  const Result<Certificate> authority = authority_of(arguments);
  if (!authority) return complain(authority.error().message);
  if (const std::string list = list_in(arguments.directory); !exists(list)) {
    const Status written = write_list(list, *authority, {});
    if (!written) return complain(written.error().message);
    std::printf("%s  the revoked certificates, none so far: give it to each node\n", list.c_str());
    if (had_authority) {
      std::fprintf(stderr,
                   "warning: %s was missing. If the nodes have a list of this authority, "
                   "copy that here: the new one would let revoked nodes in again\n",
                   list.c_str());
    }
  }
  if (arguments.device) return certify_devices(arguments, *authority);
  for (const std::string& node : arguments.nodes) {
    if (node.empty() || node.find('/') != std::string::npos || node == "authority") {
      return complain(node + ": cannot be the name of a node with a certificate");
    }
    const auto certificate = make_node_certificate(*authority, arguments.env, node, arguments.days);
    if (!certificate) return complain(certificate.error().message);
    const std::string path = arguments.directory + "/" + node;
    if (exists(path + ".key")) {
      return complain(path + ".key is there already: to renew it, move it and " + node +
                      ".pem away");
    }
    const Status written = write_both(path, *certificate);
    if (!written) return complain(written.error().message);
    std::printf("%s.pem, %s.key  for %s\n", path.c_str(), path.c_str(), node.c_str());
  }
  const char* const first = arguments.nodes.front().c_str();
  std::printf(
      "\nOn each node, with its own name:\n[node]\nname = \"%s\"\n[cluster]\nenv = \"%s\"\n"
      "certificate_file = \"%s.pem\"\nkey_file = \"%s.key\"\n"
      "authority_file = \"authority.pem\"\nrevoked_file = \"revoked.pem\"\n",
      first, arguments.env.c_str(), first, first);
  return 0;
}

}  // namespace skald::tools
