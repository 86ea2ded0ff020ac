// The text of the `skald.toml` that `skald init` gives a node. It has no definitions: those are in
// kSetUpFile, for `skald ctl apply` (docs/guides/set-up.md).
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace skald::tools {

extern const char* const kSetUpFile;

struct NodeFile {
  std::string name;
  std::string host;       ///< empty: this machine
  std::string folder;     ///< of a node on this machine: the absolute path of its files
  std::size_t shift = 0;  ///< added to new ports, because nodes on this machine share its address
  std::string text;

  bool is_local() const { return host.empty(); }
  /// The name or address at which clients reach the node.
  std::string public_host() const { return is_local() ? "localhost" : host; }
  /// Its entry in `cluster.seed_endpoints`.
  std::string seed() const;

  /// Makes the text of a single node. `tokens` are the entries of `admin.tokens`.
  void begin(const std::vector<std::string>& tokens);
  /// Takes the text of `model`, with the operator's edits, but without roles and without the keys
  /// that describe only that node. On this machine, each port is the next one.
  void copy(const NodeFile& model);
  void add_cluster(const std::string& env, const std::vector<std::string>& seeds);
  void add_password_listener();
  void add_browser_listener();
};

/// Puts an IPv6 address in brackets, as it stands before a port.
std::string bracketed(const std::string& host);

}  // namespace skald::tools
