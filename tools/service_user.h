// Files that root can read or makes, and the service must be able to use.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"

namespace skald::tools {

/// One line for each file of the configuration that the user `skald`, as whom the package runs the
/// service, cannot read. Empty if we are not root, or if there is no such user.
std::vector<std::string> unreadable_for_service(const config::Options& options);

/// The group of that user; absent in the same cases.
std::optional<gid_t> group_of_service();

/// Whom a data directory will belong to: its owner now, or the user `skald` if there is none yet.
/// Without root's rights, nobody else than us.
struct FutureOwner {
  bool known = false;
  uid_t user = 0;
  gid_t group = 0;
};
FutureOwner owner_of(const std::string& directory);
/// Gives the directory and all files in it to this owner.
Status give_to(const FutureOwner& owner, const std::string& directory);

}  // namespace skald::tools
