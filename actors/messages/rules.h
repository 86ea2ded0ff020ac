// Messages that put new users and options in force.
#pragma once

#include <memory>

namespace skald::auth {
class Directory;
}
namespace skald::config {
struct Options;
}

namespace skald::actors {

/// Node -> loop actors, authenticator and monitor: the users and options after a reload or a change
/// of limits. Loop actors answer with RulesTaken.
struct NewRules {
  std::shared_ptr<const auth::Directory> users;
  std::shared_ptr<const config::Options> options;
};
struct RulesTaken {};

}  // namespace skald::actors
