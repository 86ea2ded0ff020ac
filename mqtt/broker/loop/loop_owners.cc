#include "mqtt/broker/loop/loop_owners.h"

#include <algorithm>
#include <utility>

#include "config/keys.h"
#include "mqtt/access/auth/lookup_verdict.h"
#include "mqtt/access/auth/owner_listing.h"

namespace skald::broker {
namespace {

/// Further rows are noted at their next login or refresh.
constexpr std::size_t kNotedMax = 100'000;
constexpr std::size_t kStoredAtOnce = 500;
/// Two loops may have seen different rows. They must not overwrite each other for ever.
constexpr unsigned kWritesMax = 10;
constexpr mqtt::TimeMs kStoreAgainMs = 1000;
/// A node asks for at most 100 absent owners a second.
constexpr mqtt::TimeMs kRefreshEveryMs = 10;
constexpr std::size_t kRefreshedAtOnce = 100;
constexpr std::size_t kRefreshVisits = 2000;

auth::Source source_of_rows(const config::Database& database) {
  return database.login.has(config::Query::clientid) ? auth::Source::row_of_client
                                                     : auth::Source::row;
}

auth::Row row_of(const auth::Lookup& lookup, std::uint64_t id, std::uint64_t hash_digest) {
  const config::Query& query = lookup.database->login;
  return {auth::proof_of(id != 0 ? id : hash_digest, source_of_rows(*lookup.database)), id != 0,
          query.has(config::Query::username) ? lookup.user_name : "",
          query.has(config::Query::peerhost) ? lookup.address : ""};
}

auth::Row row_of(const auth::Lookup& lookup) {
  return row_of(lookup, lookup.owner_id, lookup.hash_digest);
}

/// Requires: it has logged in by the database.
std::string owner_name_of(const auth::Identity& who) {
  const auth::Source source = source_of_rows(*who.lookup->database);
  return auth::Owner{who.tenant, who.user, who.lookup->client_id, auth::with_source(0, source)}
      .name();
}

}  // namespace

LoopOwners::LoopOwners(const Loop& loop) : loop_(loop) {
  loop_.authority.on_refresh = [this](const auth::Identity& who, const auth::Lookup& lookup,
                                      const auth::LookupResult& found) {
    if (is_on() && lookup.logs_in) note(owner_name_of(who), lookup, found, false);
  };
}

std::optional<auth::Generation> LoopOwners::admit(const auth::Identity& who) {
  const bool is_named =
      who.is_own() ? who.kind == auth::ClientKind::importer : who.user != auth::kUnrestrictedUser;
  if (!is_on() || !is_named || who.user.empty()) return 0;
  const bool has_row = who.credential == auth::kByDatabase;
  const std::string name = has_row ? owner_name_of(who) : who.tenant + "/" + who.user;
  // The first loop is about to store what a reload has changed, or this one that a row was gone.
  auth::Owners owners = auth::owners_of(table(), name);
  const std::vector<auth::Owners::Period> stored = owners.periods;
  auth::follow_files(users(), name, loop_.node.epoch.node, [](NodeId) { return false; }, owners);
  if (const auto noted = noted_.find(name); noted != noted_.end()) owners.follow(noted->second.row);
  if (owners.periods != stored || (has_row && note(name, row_of(*who.lookup), false)))
    return std::nullopt;
  // An imported session may be that of a row.
  if (who.is_own() && users().has_database_logins() && owners.row.proof == 0 &&
      source_of_rows(*users().database()) == auth::Source::row) {
    auth::Lookup lookup = lookup_of(auth::Owner::of_name(name), {});
    lookup.reads_rights = false;
    loop_.authority.read(
        lookup, [this, name, lookup](const auto& found) { note(name, lookup, found, true); });
  }
  // An old file may still admit the earlier owner of a name that somebody else has now.
  const auth::Source source =
      has_row ? source_of_rows(*who.lookup->database) : users().source_of(who);
  if (source < auth::Source::stored &&
      owners.awaits(has_row ? auth::Proofs{row_of(*who.lookup).proof} : users().proofs_of(name)))
    return std::nullopt;
  return auth::with_source(owners.generation(), source);
}

void LoopOwners::note_possession(const auth::Identity& who) {
  if (who.credential != auth::kByDatabase || !is_on()) return;
  const std::string name = owner_name_of(who);
  if (!noted_.contains(name) && auth::owners_of(table(), name).row.proof == 0)
    note(name, row_of(*who.lookup), true);
}

/// Returns true if the row changes the name's owner.
bool LoopOwners::note(const std::string& name, const auth::Row& row, bool creates) {
  auth::Owners owners = auth::owners_of(table(), name);
  if (!creates && owners.periods.empty() && owners.listings.empty() && !noted_.contains(name))
    return false;
  const std::vector<auth::Owners::Period> stored = owners.periods;
  if (row.is_id && owners.row.is_id && row.proof != owners.row.proof && !noted_.contains(name))
    loop_.ready.notices.push_back(
        {Notice::Level::warning,
         "the user " + config::quoted(name.substr(0, name.find('\0'))) +
             " has another owner_id, so its sessions, wills and delayed messages end"});
  owners.follow(row);
  const bool changes_owner = owners.periods != stored;
  if (records::Changes changes; !auth::store_owners(table(), name, owners, changes)) {
    noted_.erase(name);
  } else if (noted_.size() < kNotedMax || changes_owner) {
    noted_[name] = {row};
  }
  if (changes_owner) store();
  return changes_owner;
}

/// Returns true unless the name has its row, and the same owner as before.
bool LoopOwners::note(const std::string& name, const auth::Lookup& lookup,
                      const auth::LookupResult& found, bool creates) {
  if (!found.is_answered()) return true;
  const auth::Owner owner = auth::Owner::of_name(name);
  const auth::IdentityRef who =
      found.outcome == auth::LookupResult::found ? users().identify(found.claims) : nullptr;
  const bool has_row = who && who->tenant == owner.tenant && who->user == owner.user &&
                       !users().resolve(owner.tenant, owner.user).hides_row;
  return note(name, has_row ? row_of(lookup, found.owner_id, found.hash_digest) : auth::Row{},
              creates) ||
         !has_row;
}

/// The answer does not matter: a row stays noted until the records have it.
void LoopOwners::store() {
  if (noted_.empty() || (stored_on_ == &table() && loop_.now_ms < store_again_ms_)) return;
  records::Changes changes;
  for (auto at = noted_.begin(); at != noted_.end() && changes.size() < kStoredAtOnce;) {
    auth::Owners owners = auth::owners_of(table(), at->first);
    owners.follow(at->second.row);
    const bool stays =
        auth::store_owners(table(), at->first, owners, changes) && ++at->second.writes < kWritesMax;
    at = stays ? std::next(at) : noted_.erase(at);
  }
  if (changes.empty()) return;
  stored_on_ = &table();
  store_again_ms_ = loop_.now_ms + kStoreAgainMs;
  loop_.ready.other_records.append_range(changes);
}

// -- absent owners

bool LoopOwners::is_in_database(const auth::Owner& owner) const {
  const auth::Source source = auth::source_of(owner.generation);
  if (auth::is_row(source)) {
    // Another source may have adopted it.
    const auth::Owners owners = auth::owners_of(table(), owner.name());
    return users().has_database_logins() &&
           (owners.periods.empty() || !auth::is_taken(users(), owner, owners) ||
            std::ranges::contains(owners.listings, auth::Owners::kDatabase,
                                  &auth::Owners::Listing::node));
  }
  // A token or service may have brought rules that replace the rows.
  return source != auth::Source::unknown && source < auth::Source::token &&
         users().lacks_rows(auth::stored_identity(owner.tenant, owner.user));
}

auth::Lookup LoopOwners::lookup_of(const auth::Owner& owner, const auth::Row& row) const {
  auth::Lookup lookup =
      auth::lookup_of_rights(users(), auth::stored_identity(owner.tenant, owner.user),
                             std::string(owner.client_id), row.address);
  lookup.logs_in = auth::is_row(auth::source_of(owner.generation));
  lookup.is_refresh = true;
  if (lookup.logs_in) lookup.user_name = row.proof != 0 ? row.login : owner.user;
  return lookup;
}

void LoopOwners::ask(const auth::Owner& owner, Answered done) {
  const std::string name = owner.name();
  const std::string key = (std::to_string(owner.generation) + name + '\0').append(owner.client_id);
  std::vector<Answered>& waiting = asked_[key];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  const auth::Lookup lookup = lookup_of(owner, auth::owners_of(table(), name).row);
  loop_.authority.read(lookup, [this, name, key, lookup](const auth::LookupResult& found) {
    const bool waits = (lookup.logs_in && note(name, lookup, found, false)) || *found.key != '\0';
    const auth::Owner its = auth::Owner::of_name(name);
    const auth::Identity known = auth::stored_identity(its.tenant, its.user);
    auth::IdentityRef who;
    if (!waits) {
      who = auth::verdict_on_lookup(users(), lookup.logs_in ? nullptr : &known, lookup, found)
                .identity;
      if (!who) who = auth::with_lookup(known, lookup, std::make_shared<const auth::GivenRules>());
    }
    for (const auto answered = asked_.extract(key); const Answered& one : answered.mapped())
      one(who);
  });
}

/// A round begins every `sql_refresh_s`, unless the last one takes longer.
void LoopOwners::refresh() {
  if (refreshing_ > 0 || (refresh_from_.empty() && loop_.now_ms < round_ms_)) return;
  const std::uint64_t period_ms = users().database()->refresh_ms;
  if (refresh_from_.empty()) round_ms_ = (loop_.now_ms / period_ms + 1) * period_ms;
  const std::size_t most = std::min<std::uint64_t>(
      (loop_.now_ms - std::exchange(refreshed_ms_, loop_.now_ms)) / kRefreshEveryMs + 1,
      kRefreshedAtOnce);
  std::size_t visits = 0;
  const auto visit = [&](std::string_view name, const auth::Owners& owners) {
    if (refreshing_ == most || ++visits > kRefreshVisits) return false;
    // The shares rotate, because a node may lack the database.
    const std::uint64_t share = mqtt::persistent_epoch({}, name).node.value + round_ms_ / period_ms;
    if (owners.row.proof == 0 || share % loop_.node.shared.nodes() != loop_.node.shared.rank())
      return true;
    auth::Lookup lookup = lookup_of(auth::Owner::of_name(name), owners.row);
    lookup.reads_rights = false;
    ++refreshing_;
    loop_.authority.read(lookup, [this, name = std::string(name), lookup](const auto& found) {
      --refreshing_;
      note(name, lookup, found, false);
    });
    return true;
  };
  refresh_from_ = auth::scan_owners(table(), "", refresh_from_, visit);
}

void LoopOwners::tick() {
  if (!users().has_database_logins() || !loop_.node.shared.leases().may_act()) return;
  store();
  if (loop_.index == 0) refresh();
}

}  // namespace skald::broker
