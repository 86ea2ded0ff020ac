#include "mqtt/access/auth/concerned.h"

#include "mqtt/access/records/cost.h"
#include "mqtt/access/records/state.h"

namespace skald::auth {

Concerned concerned_by(const records::Table& before, const records::Table& after) {
  using records::Kind;
  // The first user shuts out anonymous clients. The level and the first role set the default role.
  Concerned found{records::has_had_users(before) != records::has_had_users(after) ||
                  before.level != after.level ||
                  (before.count(Kind::role) == 0 && after.count(Kind::role) > 0)};
  const auto take = [&](std::string_view key) {
    std::string_view name;
    const auto is = [&](Kind kind, std::string_view prefix = {}) {
      if (static_cast<Kind>(key.front()) != kind || !key.substr(1).starts_with(prefix))
        return false;
      name = key.substr(1 + prefix.size());
      return true;
    };
    if (is(Kind::user) || is(Kind::ban, "u") || is(Kind::listed, "user/") ||
        is(Kind::listed, records::kAddedUsers)) {
      found.users.emplace(name);
    } else if (is(Kind::ban, "c")) {
      found.client_ids.emplace(name.substr(name.find('/') + 1));
    } else if (is(Kind::role)) {
      // Nobody is connected with a role that does not exist.
      found.everybody |= !before.find(key).empty();
    } else {
      found.everybody |=
          !(is(Kind::own) || is(Kind::note) || is(Kind::fingerprint) || is(Kind::token) ||
            is(Kind::origin) || is(Kind::listed, records::kOwners));
    }
    return !found.everybody;
  };
  after.visit_changed(before, take);
  before.visit_changed(after, take);
  return found;
}

}  // namespace skald::auth
