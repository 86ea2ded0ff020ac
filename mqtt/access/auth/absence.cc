#include "mqtt/access/auth/absence.h"

namespace skald::auth {

Absence judge_absent(const Directory& users, const Owner& owner) {
  const User user = users.resolve(owner.tenant, owner.user);
  const Owners owners = owners_of(*users.records(), owner.name());
  const Source source = source_of(owner.generation);
  const bool is_hidden = source == Source::stored && !user.stored;
  const Owners::Standing standing =
      owners.standing(owner.generation, is_hidden ? Source::unknown : source);
  if (user.state == User::deleted || standing == Owners::Standing::ended) return {Absence::ended};
  if (standing == Owners::Standing::held)
    return {is_taken(users, owner, owners) ? Absence::contested : Absence::missing};
  if (user.account == nullptr && owners.lister() != 0)
    return {Absence::elsewhere, NodeId{owners.lister()}};
  if (!user.is_missing()) return {};
  return {owner.generation == 0 && owners.generation() == 0 && owners.listings.empty()
              ? Absence::unrecorded
              : Absence::missing};
}

bool is_taken(const Directory& users, const Owner& owner, const Owners& owners) {
  return !owners.listings.empty() || users.resolve(owner.tenant, owner.user).stored;
}

}  // namespace skald::auth
