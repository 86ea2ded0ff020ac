// Helpers for commands that run as root. They make sure that the user `skald`, under which the
// service runs, can access the files that it needs.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"

namespace skald::tools {

/// Returns one line for each file of the configuration that the service's user `skald` cannot read.
/// Empty if we are not root, or if there is no such user.
std::vector<std::string> unreadable_for_service(const config::Options& options);

/// The group of the user `skald`; absent if we are not root, or if there is no such user.
std::optional<gid_t> group_of_service();

/// The user who should own the files that we create in a data directory. This is the directory's
/// owner, or `skald` if the directory does not exist yet. Ownership is changed only when we run as
/// root.
struct FutureOwner {
  bool known = false;
  uid_t user = 0;
  gid_t group = 0;
};
FutureOwner owner_of(const std::string& directory);
/// Changes the owner of the directory and of everything in it. Does nothing unless `owner.known` is
/// set.
Status give_to(const FutureOwner& owner, const std::string& directory);

}  // namespace skald::tools
