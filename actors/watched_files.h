// The files that a reload reads: whether they have changed, and whether nodes have the same.
//
// Main thread. It polls stat(), which follows symbolic links. So it sees a link that is swapped at
// any depth, as Kubernetes and certbot do it, and works on network file systems.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "config/load.h"

namespace skald::actors {

/// Each file is noted before it is read, so that no change goes unnoticed.
class WatchedFiles {
 public:
  /// `config_file`: empty if there is none.
  explicit WatchedFiles(std::string config_file);

  /// A reload begins: notes all files as they are now.
  void note();
  /// From now on it watches the files that these name. Listeners keep those of the start.
  void watch(const config::Options& at_start, const config::Options& wanted);
  /// A file that has changed since it was noted, once all have been left alone for a second: a
  /// certificate and its key are written one after the other. Empty: none.
  std::string changed(std::uint64_t now_us);

 private:
  using Stamps = std::map<std::string, std::array<std::int64_t, 4>>;  // by path

  Stamps look() const;

  std::string config_file_;
  bool can_reload_ = true;  // a pipe can be read only once
  Stamps noted_;
  Stamps seen_;
  std::uint64_t seen_us_ = 0;
};

/// Stands for all that the nodes of a cluster should share: users, permissions, tenants,
/// authorities, revocation lists, and the keys that a reload applies, but for those of the log.
std::string digest_of_files(const config::Loaded& loaded);

}  // namespace skald::actors
