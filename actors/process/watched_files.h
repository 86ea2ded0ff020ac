// Detects changes to the files that a configuration reload reads. Also computes a digest, so that
// nodes can check that they have the same files.
//
// Used on the main thread. It polls stat(), which follows symbolic links. So it notices a swapped
// link at any depth (Kubernetes, certbot), and works on network file systems.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "config/load.h"

namespace skald::actors {

/// Records each file's state before the file is read, so that no change goes unnoticed.
class WatchedFiles {
 public:
  /// `config_file` is the path of the configuration file, or empty if the node has none.
  explicit WatchedFiles(std::string config_file);

  /// Records the current state of all files. Call it when a reload begins.
  void note();
  /// Watches the files named in the new configuration (`wanted`) and in the one that the node
  /// started with (`at_start`). Some files of `at_start` stay in use, such as the admin port's
  /// certificate.
  void watch(config::Options at_start, const config::Options& wanted);
  /// Returns a file that has changed since note(), or empty. Changes count only after all files
  /// have been stable for a second, because a certificate and its key are written one after the
  /// other.
  std::string changed(std::uint64_t now_us);

 private:
  // Maps the path of each file to its inode number, size and ctime.
  using Stamps = std::map<std::string, std::array<std::int64_t, 4>>;

  Stamps look() const;

  std::string config_file_;
  bool can_reload_ = true;  // false if the configuration is a pipe, which can be read only once
  Stamps noted_;
  Stamps seen_;
  std::uint64_t seen_us_ = 0;
};

/// A digest of each thing that the nodes of a cluster should share, by its key: users, permissions,
/// tenants, authorities, revocation lists, and all reloadable keys except those of [log],
/// [backup] and [[listener]].
std::shared_ptr<const std::map<std::string, std::string>> digests_of(const config::Loaded& loaded);

}  // namespace skald::actors
