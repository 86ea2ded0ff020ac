#include "mqtt/node/stores/owner_review.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "config/problems/kinds.h"
#include "mqtt/access/auth/absence.h"
#include "mqtt/node/stores/inbox_peers.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/queue/envelope.h"
#include "mqtt/state/queue/names.h"

namespace skald::stores {
namespace {

constexpr std::size_t kVisitsAtOnce = 5000;  // of sessions, or of records
constexpr std::size_t kNamesAtOnce = 1000;
constexpr std::size_t kBatchBytes = 32 << 10;
// The pauses between two rounds.
constexpr std::uint64_t kAfterNewsUs = 1'000'000;
constexpr std::uint64_t kAfterFindingsUs = 5'000'000;
constexpr std::uint64_t kWhileOwningUs = 60'000'000;

bool is_unused(const auth::Directory& users, std::string_view name, const auth::Owners& owners) {
  return owners.retired.empty() && !auth::is_taken(users, auth::Owner::of_name(name), owners);
}

/// A group ends with its last member, and its messages may be meant for the successor of a stored
/// user. Others end only if an operator or the database has said that they are not.
bool keeps_group(const inbox::Session& session) {
  if (!std::ranges::contains(std::array{auth::Source::unknown, auth::Source::stored},
                             auth::source_of(session.generation)))
    return false;
  bool is = false;
  session.inbox->subscriptions.for_each(
      [&is](std::string_view filter, const auto&) { is |= topic::is_shared(filter); });
  return is;
}

/// A search for this name finds the users that may be rows, and whose sessions are from below level
/// 5. Nothing else would make their records.
constexpr const char* kUnrecorded = "/";

bool may_have_row(const auth::Directory& users, const auth::Owner& owner) {
  return owner.generation == 0 &&
         users.resolve(owner.tenant, owner.user).state == auth::User::unlisted &&
         users.records()->find(auth::owners_key(owner.name())).empty();
}

/// Such a record only makes the nodes ask for the row.
void record_rows(const records::Table& table, const std::set<std::string>& names,
                 records::Changes& changes) {
  for (const std::string& name : names) {
    const auth::Row row{auth::proof_of(0, auth::Source::row), false,
                        std::string(auth::Owner::of_name(name).user)};
    if (table.find(auth::owners_key(name)).empty())
      auth::store_owners(table, name, {.periods = {{}}, .row = row}, changes);
  }
}

/// Calls `visit` with the number of each generation of this user that has delayed messages.
void visit_delayed(const inbox::StateMachine& machine, const auth::Owner& owner, auto visit) {
  // Below level 5, the time of a deletion stood in the place of the number.
  constexpr std::uint64_t kNumbers = std::uint64_t{1} << 42;
  const queue::Queue* const queue = machine.queues().find(
      inbox::inbox_prefix({std::string(owner.tenant), std::string(queue::kDelayedInbox)}));
  if (queue == nullptr) return;
  const queue::ByAuthor& authors = queue->backlog().segments().by_author();
  const std::uint64_t first = queue::author_of(owner.user, 0);
  for (auto at = authors.lower_bound(first); at != authors.end() && at->first - first < kNumbers;
       ++at)
    visit(at->first - first);
}

}  // namespace

inbox::SearchAnswer find_owners(const inbox::StateMachine& machine, const range::Boundary& boundary,
                                const auth::Directory& users, const inbox::SearchQuestion& question,
                                std::vector<inbox::Operation>& ends) {
  const std::vector<std::string>& names = question.target.clients;
  const absl::flat_hash_set<std::string> wanted(names.begin(), names.end());
  std::set<std::string> owning, held;
  const auto judge = [&](const auth::Owner& owner) {
    const std::string name = owner.name();
    if (wanted.contains(kUnrecorded) && may_have_row(users, owner)) owning.insert(name);
    if (!wanted.contains(name)) return auth::Absence::known;
    const auth::Absence::Verdict verdict = auth::judge_absent(users, owner).verdict;
    owning.insert(name);
    if (verdict == auth::Absence::missing || verdict == auth::Absence::contested) held.insert(name);
    return verdict;
  };
  inbox::SearchAnswer answer{.is_done = true};
  std::size_t visits = 0;
  const bool begins = question.from.size() <= 1;  // with the range, whose keys begin with a hash
  machine.visit_sessions(begins ? "" : question.from, [&](const inbox::Session& session) {
    inbox::Name name = inbox::name_of(session.key());
    if (judge({name.tenant, session.user(), name.client_id, session.generation}) ==
            auth::Absence::ended &&
        session.inbox != nullptr && !keeps_group(session) &&
        users.resolve(name.tenant, session.user()).state != auth::User::deleted) {
      ends.emplace_back(inbox::Erase{std::move(name), inbox::Erase::OfSession{session.birth}});
      ++answer.hits;
    }
    if (++visits == kVisitsAtOnce || owning.size() > kNamesAtOnce) answer.next = session.key();
    return !answer.next;
  });
  if (!answer.next) {
    machine.visit_wills([&judge](const inbox::PublishWill& will) {
      judge({will.name.tenant, will.user, will.name.client_id, will.generation});
    });
    for (const std::string& name : names) {
      auth::Owner owner = auth::Owner::of_name(name);
      visit_delayed(machine, owner, [&](std::uint64_t number) {
        owner.generation = auth::with_source(number, auth::source_of(owner.generation));
        judge(owner);
      });
    }
    answer.next = boundary.end;
  }
  answer.clients.assign_range(owning);
  answer.unsearched.assign_range(held);
  return answer;
}

void OwnerReview::step(Service& service, records::Changes& changes) {
  const Node::Users known = service.node().users();
  if (!known.files || is_asking_) return;
  const std::uint64_t now_us = service.node().now_us();
  if (!is_under_way_) {
    const std::string news = "+" + std::string(auth::owners_news(*known.records));
    if (!allows(known.records->level, Feature::owners) ||
        now_us - ended_us_ < (news != news_ ? kAfterNewsUs : pause_us_))
      return;
    // That is the first round of this leader, or of the level.
    if (std::exchange(news_, news).empty() && known.files->has_database_logins() &&
        !known.files->database()->login.has(config::Query::clientid))
      batch_.records.emplace(kUnrecorded, "");
    pause_us_ = UINT64_MAX;
    is_under_way_ = true;
  }
  const auth::DirectoryRef users = known.files->with(known.records);
  if (batch_.records.empty()) take_batch(*users);
  if (!batch_.records.empty() && batch_.from) search(service);
  if (batch_.records.contains(kUnrecorded) && !batch_.owning.empty()) {
    record_rows(*known.records, std::exchange(batch_.owning, {}), changes);
    news_.clear();  // until a search finds none, because a write may fail
  }
  if (!batch_.records.empty() && batch_.from) return;
  settle(*users, changes);
  if (!from_.empty()) return;
  is_under_way_ = false;
  ended_us_ = now_us;
  contested_before_ = std::exchange(contested_, {});
}

void OwnerReview::take_batch(const auth::Directory& users) {
  const records::Table& table = *users.records();
  std::size_t visits = 0, bytes = 0;
  from_ = auth::scan_owners(table, "", from_, [&](std::string_view name, const auto& owners) {
    if (++visits > kVisitsAtOnce || bytes >= kBatchBytes) return false;
    if (owners.periods.empty() || (owners.is_settled && !is_unused(users, name, owners)))
      return true;
    batch_.records.emplace(name, table.find(auth::owners_key(name)));
    bytes += name.size() + batch_.records.rbegin()->second.size();
    return true;
  });
}

void OwnerReview::search(Service& service) {
  is_asking_ = true;
  inbox::SearchQuestion question{.what = inbox::SearchQuestion::For::owners, .from = *batch_.from};
  question.target.clients.assign_range(batch_.records | std::views::keys);
  service.sessions()->search(std::move(question), [self = shared_from_this()](auto found) {
    self->is_asking_ = false;
    if (!found.is_done) return;
    Batch& batch = self->batch_;
    batch.owning.insert_range(found.clients);
    batch.held.insert_range(found.unsearched);
    batch.ends_sessions |= found.hits > 0;
    batch.from = std::move(found.next);
  });
}

/// A record is erased in the second round that finds nothing, because a split may hide a will from
/// one search.
void OwnerReview::settle(const auth::Directory& users, records::Changes& changes) {
  const records::Table& table = *users.records();
  const Batch batch = std::exchange(batch_, {});
  for (const auto& [name, searched] : batch.records) {
    auth::Owners owners = auth::owners_of(table, name);
    const bool is_held = batch.held.contains(name);
    const bool is_taken = auth::is_taken(users, auth::Owner::of_name(name), owners);
    const bool is_contested = is_held && is_taken;
    if (is_contested && contested_.size() < problem::kAffectedMax) contested_.insert(name);
    bool has_found = is_contested || batch.ends_sessions || name == kUnrecorded;
    if (!has_found && !is_held && is_taken) {
      // An earlier owner that has left nothing may log in beside the present one.
      for (auth::Owners::Period& one : owners.periods) one.proofs.clear();
    }
    if (!has_found && !is_held && table.find(auth::owners_key(name)) == searched) {
      const bool goes = std::exchange(owners.is_settled, true) && !batch.owning.contains(name) &&
                        is_unused(users, name, owners);
      has_found = auth::store_owners(table, name, goes ? auth::Owners{} : owners, changes);
    }
    pause_us_ = std::min(pause_us_, has_found ? kAfterFindingsUs : kWhileOwningUs);
  }
}

void OwnerReview::report(const auth::Directory& users, problem::Symptoms& symptoms) const {
  std::set<std::string> names = contested_before_;
  names.insert_range(contested_);
  for (const std::string& name : names) {
    const auth::Owner owner = auth::Owner::of_name(name);
    const auth::Owners owners = auth::owners_of(*users.records(), name);
    if (owners.holds() && auth::is_taken(users, owner, owners))
      symptoms.add(problem::Kind::owner_changed, owner.tenant, owner.user, auth::kOwnerChanged);
  }
}

}  // namespace skald::stores
