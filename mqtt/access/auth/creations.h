// Tells a tenant or user from the earlier ones of its name.
//
// Pure. A tenant has a record of its creation from its first deletion on, and a user from the time
// at which it is added again. Two rules follow. A token or certificate that was signed before that
// creation is refused. And all that remembers a tenant by its name forgets it when the record
// changes, which a node also notices if it has missed the deletion itself.
//
// The records are of records::Kind::listed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "mqtt/access/auth/identity.h"
#include "mqtt/access/records/command.h"

namespace skald::auth {

struct Creation {
  /// The wall time from which signatures count; 0 if the name has had no earlier owner.
  std::uint64_t since_ms = 0;
  /// After `tenant delete --forget`, devices need not prove that their logins are new.
  bool is_forgotten = false;
  std::uint64_t version = 0;  ///< of the records; it makes each value differ from the last

  void fields(auto& f) { f(since_ms, is_forgotten, version); }
};

/// An empty `user` means the tenant itself.
std::string creation_key(std::string_view tenant, std::string_view user = {});
Creation creation_of(const records::Table& table, std::string_view tenant,
                     std::string_view user = {});
/// Bytes that change with the creation of any tenant, for caches that do not know their tenants.
std::string_view newest_creation(const records::Table& table);
/// Appends the changes that store a creation. They set its `version`.
void set_creation(const records::Table& table, std::string_view tenant, std::string_view user,
                  Creation creation, records::Changes& changes);
/// Creation::since_ms for a name that gets a new owner at `wall_ms`, and whose last one had ended
/// by `ended_ms`. Signatures have their times in whole seconds.
constexpr std::uint64_t since_ms_of(std::uint64_t ended_ms, std::uint64_t wall_ms) {
  return std::max(ended_ms, wall_ms - wall_ms % 1000);
}

/// The reason to refuse a client whose token or certificate may be for an earlier tenant or user of
/// its name; null if there is none.
const char* why_outdated(const records::Table& table, const Identity& identity);

/// The changes that erase about `most` of a deleted tenant's bans and records of users. There are
/// fewer only if that leaves none.
records::Changes erase_accounts_of(const records::Table& table, std::string_view tenant,
                                   std::size_t most);

using TenantNames = std::set<std::string, std::less<>>;

/// Follows the creations of tenants for one holder of memories. It must live as long as those.
class CreationWatch {
 public:
  /// The tenants that were deleted or added again since the last call. Takes one look-up if there
  /// are none.
  TenantNames take_ended(const records::Table& table);
  /// Creation::since_ms, as of the last take_ended().
  std::uint64_t since_ms(std::string_view tenant) const;

 private:
  std::string newest_;
  std::map<std::string, Creation, std::less<>> known_;
};

}  // namespace skald::auth
