#include "mqtt/access/auth/owner_listing.h"

#include <utility>

#include "mqtt/access/auth/listed_names.h"

namespace skald::auth {

void follow_files(const Directory& users, std::string_view name, NodeId node,
                  IsFormerNode is_former, Owners& owners) {
  const Proofs listed = users.proofs_of(name);
  const Owner owner = Owner::of_name(name);
  const User user = users.resolve(owner.tenant, owner.user);
  // A user of a file that begins to hide a stored user, or a row, is another owner.
  if (user.account != nullptr && owners.listings.empty() && !owners.holds()) {
    const records::Table& table = *users.records();
    const auto hidden = find_user(table, owner.tenant, owner.user);
    if (hidden && !hidden->credential().text().empty() &&
        table.find(listed_user_key(owner.tenant, owner.user)) != kHidStoredUser)
      owners.end_period(Owners::Standing::held);
  }
  const bool loses_row = users.has_database_logins() ? !listed.empty() && user.hides_row
                                                     : !listed.empty() || is_former({});
  owners.follow(node.value, listed, [&](std::uint64_t other) {
    return other == Owners::kDatabase ? loses_row : is_former(NodeId{other});
  });
}

bool OwnerListing::is_due(const records::Table& table) {
  if (phase_ == Phase::done && owners_news(table) != news_) phase_ = Phase::files;
  return phase_ != Phase::done;
}

bool OwnerListing::step(const Directory& users, NodeId node, IsFormerNode is_former,
                        records::Changes& changes) {
  constexpr std::size_t kVisits = 1000;
  const records::Table& table = *users.records();
  std::size_t left = kVisits;
  const auto visit = [&](std::string_view name, Owners& owners) {
    if (left == 0) return false;
    --left;
    follow_files(users, name, node, is_former, owners);
    store_owners(table, name, owners, changes);
    return true;
  };
  while (phase_ != Phase::done) {
    std::string stop;
    if (phase_ == Phase::records) {
      stop = scan_owners(table, "", from_, visit);
    } else {
      if (from_.empty()) news_ = owners_news(table);
      const auto& names = users.listed_names();
      for (auto at = names.lower_bound(from_); at != names.end() && stop.empty(); ++at) {
        if (Owners owners = owners_of(table, at->first); !visit(at->first, owners))
          stop = at->first;
      }
    }
    if (!changes.empty()) return false;
    from_ = std::move(stop);
    if (!from_.empty()) return false;
    phase_ = phase_ == Phase::records ? Phase::files : Phase::done;
  }
  return true;
}

}  // namespace skald::auth
