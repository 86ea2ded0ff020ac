#include "mqtt/operations/problems/watch.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "config/base/fields.h"
#include "config/base/wall_time.h"
#include "config/definition.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/operations/problems/mutes.h"
#include "mqtt/operations/problems/node_symptoms.h"

namespace skald::problem {
namespace {

constexpr Format kReportFormat{1, "problems of a node"};
constexpr Format kSettingsFormat{1, "settings of a node"};
using DigestList = std::vector<std::pair<std::string, std::string>>;

/// Returns no key if one side is unknown.
std::vector<std::string> differing_keys(std::string_view one, std::string_view other) {
  if (one == other) return {};
  const auto ours = kSettingsFormat.decode<DigestList>(one);
  const auto theirs = kSettingsFormat.decode<DigestList>(other);
  if (!ours || !theirs) return {};
  DigestList differing;
  std::ranges::set_symmetric_difference(*ours, *theirs, std::back_inserter(differing));
  std::vector<std::string> keys;
  for (const auto& [key, digest] : differing) {
    if (keys.empty() || keys.back() != key) keys.push_back(key);
  }
  return keys;
}

/// The cluster stores definitions, so files may differ in them.
bool is_of_definition(std::string_view key) {
  return std::ranges::count(config::kDefinitionSections, key.substr(0, key.find_first_of(".["))) >
         0;
}

/// A node that was cut off has seen these of a healthy cluster.
bool blames_others(Kind kind) {
  return kind == Kind::node_silent || kind == Kind::no_leader || kind == Kind::redundancy_low;
}

/// Adds what `node` sees to what others see of the same problem.
void unite(std::map<Key, Problem>& all, NodeId node, const Problem& seen) {
  const auto [at, is_new] = all.try_emplace(seen.key, seen);
  Problem& whole = at->second;
  whole.nodes.push_back(node);
  if (is_new) return;
  whole.since_ms = std::min(whole.since_ms, seen.since_ms);
  whole.last_ms = std::max(whole.last_ms, seen.last_ms);
  whole.count += seen.count;
}

}  // namespace

/// Kinds travel by name. Those of a later release count as left out.
void Watch::Report::fields(auto& f) {
  f(name, started_ms, is_sound, leased_ms, left_out);
  f.list(problems, [&f](Problem& one) {
    std::string_view kind = one.info().name;
    f(kind, one.key.tenant, one.key.subject, one.detail, one.since_ms, one.count, one.last_ms);
    if (f.reads()) one.key.kind = find_kind(kind) != nullptr ? find_kind(kind)->kind : Kind::count_;
  });
  if (f.reads())
    left_out +=
        std::erase_if(problems, [](const Problem& one) { return one.key.kind == Kind::count_; });
}

void Watch::add(std::vector<Symptom> symptoms) {
  std::ranges::move(symptoms, std::back_inserter(symptoms_));
}

void Watch::add(std::vector<auth::ShownCertificate> certificates) {
  for (auth::ShownCertificate& one : certificates)
    devices_.add(std::move(one), static_cast<std::int64_t>(before_.now.wall_ms / 1000));
}

Watch::Ready Watch::look(Readings now) {
  Ready ready;
  follow_clock(now.now);
  if (now.settings && now.settings != before_.settings)
    ready.reloaded = take_settings(*now.settings);
  own_[kClients] = Fleets::report_of(std::move(now.clients));
  Symptoms symptoms;
  add_node_symptoms(name_, before_, now, symptoms);
  add_shared_symptoms(now, symptoms);
  add(symptoms.take());
  if (now.records) forget_ended_tenants(*now.records);
  own_[kRefuted] = refutations_.take(symptoms_, now.now.steady_ms);
  Refutations::apply(entries(kRefuted), symptoms_);
  for (const auto& [end_ms, is_erased] : erasures_) apply_erasure(is_erased);
  erasures_.erase(erasures_.begin(), erasures_.upper_bound(now.now.steady_ms));
  const std::vector<Problem> own = tracker_.look(std::exchange(symptoms_, {}), now.now);
  ready.changes = merge(own, now);
  if (!now.has_lease || leased_ms_ == 0) leased_ms_ = now.has_lease ? now.now.wall_ms : 0;
  if (!now.has_lease && !ready.changes.empty() && doubted_ms_ == 0) doubted_ms_ = now.now.wall_ms;
  while (!unreported_.empty() &&
         (doubted_ms_ == 0 ? unreported_.front().first + kHandOverMs < now.now.steady_ms
                           : unreported_.size() > kUnsentMax))
    unreported_.pop_front();
  const bool is_in_doubt = stays_in_doubt(now);
  for (const Change& change : ready.changes) unreported_.emplace_back(now.now.steady_ms, change);
  tell(own, now);
  if (!is_in_doubt) report(ready, now);
  before_ = std::move(now);
  return ready;
}

/// When the time of day steps, problems keep their durations.
void Watch::follow_clock(Time now) {
  constexpr std::uint64_t kStepMs = 2000, kStandstillMs = 5000;
  const std::uint64_t passed_ms = now.steady_ms - before_.now.steady_ms;
  const WallTime step{static_cast<std::int64_t>(now.wall_ms - before_.now.wall_ms - passed_ms)};
  if (before_.now.wall_ms == 0 || passed_ms > kStandstillMs ||
      std::cmp_less(std::abs(step.ahead_ms), kStepMs))
    return;
  tracker_.each([step](Problem& one) {
    one.since_ms = step.of(one.since_ms);
    one.last_ms = step.of(one.last_ms);
  });
  clock_set_until_ms_ = now.steady_ms + 2 * kRefreshMs;
}

void Watch::forget_ended_tenants(const records::Table& records) {
  const auth::TenantNames ended = creations_.take_ended(records);
  const auto has_ended = [&ended](const std::string& tenant) { return ended.contains(tenant); };
  if (!ended.empty()) {
    tracker_.forget_if(has_ended);
    fleets_.forget_if(has_ended);
    devices_.forget_if([&](const auth::ShownCertificate& one) { return has_ended(one.tenant); });
  }
  std::erase_if(symptoms_, [&](const Symptom& one) {
    return has_ended(one.key.tenant) || auth::is_deleted_tenant(records.find(records::key_of(
                                            records::Kind::tenant, one.key.tenant)));
  });
}

void Watch::erase_details(IsErased is_erased) {
  apply_erasure(is_erased);
  erasures_.emplace(before_.now.steady_ms + kErasesMs, std::move(is_erased));
}

void Watch::apply_erasure(const IsErased& is_erased) {
  const auto erase = [&](auto& one) {
    Key& key = one.key;
    if (is_erased(key.tenant, shown(key.subject) + one.detail))
      one.detail = "its details are erased";
    // Only this kind has a topic as its subject.
    if (key.kind == Kind::subscribers_gone && is_erased(key.tenant, shown(key.subject)))
      key.subject = "*";
  };
  tracker_.each(erase);
  std::ranges::for_each(symptoms_, erase);
  std::ranges::for_each(problems_, erase);
  for (auto& [node, other] : others_) std::ranges::for_each(other.report.problems, erase);
  for (auto& [at_ms, change] : unreported_) erase(change.problem);
  for (Change& change : unsent_) erase(change.problem);
}

// -- other nodes

void Watch::hear(Entry entry, const std::map<NodeId, std::string_view>& values) {
  std::erase_if(others_, [&values](const auto& one) { return !values.contains(one.first); });
  for (const auto& [node, bytes] : values) {
    Other& other = others_[node];
    if (other.entries[entry] == bytes) continue;
    other.entries[entry] = bytes;
    if (entry == kSettings) compare(other);
    if (entry == kProblems && !kReportFormat.read(bytes, other.report = {})) other.report = {};
  }
}

std::vector<std::string_view> Watch::entries(Entry entry) const {
  std::vector<std::string_view> all{own_[entry]};
  for (const auto& [node, other] : others_) all.push_back(other.entries[entry]);
  return all;
}

void Watch::compare(Other& other) const {
  other.differing = differing_keys(own_[kSettings], other.entries[kSettings]);
  std::erase_if(other.differing, is_of_definition);
}

std::vector<std::string> Watch::take_settings(const Digests& digests) {
  const std::string before =
      std::exchange(own_[kSettings],
                    kSettingsFormat.encode(kNoLevel, DigestList(digests.begin(), digests.end())));
  for (auto& [node, other] : others_) compare(other);
  return differing_keys(before, own_[kSettings]);
}

void Watch::add_shared_symptoms(const Readings& now, Symptoms& to) {
  std::map<std::string_view, std::string> differing;  // the nodes, by key
  for (const auto& [node, other] : others_) {
    for (const std::string& key : other.differing) differing[key] += ", " + other.report.name;
  }
  for (const auto& [key, nodes] : differing)
    to.add(Kind::settings_differ, {}, key, name_ + " has another value than " + nodes.substr(2));
  if (now.records && now.records != before_.records) {
    fleets_.forget_if([&now](const std::string& tenant) {
      const std::string_view state =
          now.records->find(records::key_of(records::Kind::tenant, tenant));
      return !state.empty() && state != auth::kTenantEnabled;
    });
  }
  own_[kDevices] = devices_.look(entries(kDevices), now.records.get(),
                                 static_cast<std::int64_t>(now.now.wall_ms / 1000), to);
  // A node that is cut off would miss the clients of the others.
  if (now.has_lease) fleets_.look(entries(kClients), now.now.steady_ms, to);
}

void Watch::tell(std::vector<Problem> own, const Readings& now) {
  constexpr std::size_t kFixedBytes = 48, kFurtherBytes = 4096;
  std::ranges::sort(own, {}, &Problem::rank);
  // No flood hides another kind, and the first problem of a tenant goes before any second one.
  std::set<Key> seen;
  std::vector<Problem> firsts, further;
  for (Problem& one : own)
    (seen.insert({one.key.kind, one.key.tenant}).second ? firsts : further)
        .push_back(std::move(one));
  const std::size_t first_ones = firsts.size();
  std::ranges::move(further, std::back_inserter(firsts));
  Report next{name_, started_ms_, is_sound(now) && doubted_ms_ == 0, leased_ms_};
  std::set<Kind> kinds, told_kinds;
  std::size_t bytes = 0;
  for (Problem& one : firsts) {
    bytes += kFixedBytes + one.key.tenant.size() + one.key.subject.size() + one.detail.size();
    const bool goes = kinds.insert(one.key.kind).second ||
                      bytes <= (next.problems.size() < first_ones ? kReportBytes : kFurtherBytes);
    goes ? next.problems.push_back(std::move(one)) : void(++next.left_out);
  }
  for (const Problem& one : told_.problems) told_kinds.insert(one.key.kind);
  const bool is_same =
      std::ranges::equal(next.problems, told_.problems, {}, &Problem::key, &Problem::key);
  const std::uint64_t pause_ms =
      std::max<std::uint64_t>(own_[kProblems].size() / kBytesPerMs, is_same ? kRefreshMs : 0);
  if (told_.started_ms != 0 && next.is_sound == told_.is_sound &&
      next.leased_ms == told_.leased_ms && kinds == told_kinds &&
      now.now.steady_ms < told_ms_ + pause_ms)
    return;
  told_ = std::move(next);
  told_ms_ = now.now.steady_ms;
  own_[kProblems] = kReportFormat.encode(kNoLevel, told_);
}

std::uint64_t Watch::left_out() const {
  std::uint64_t sum = 0;
  for (const auto& [node, other] : others_) sum += other.report.left_out;
  return sum;
}

bool Watch::has_other_settings(NodeId node) const {
  return others_.contains(node) && !others_.at(node).differing.empty();
}

std::size_t Watch::nodes_with_other_settings() const {
  return std::ranges::count_if(others_,
                               [](const auto& one) { return !one.second.differing.empty(); });
}

// -- the list, and its changes

/// A problem that outlasts its mute begins again.
std::vector<Change> Watch::merge(const std::vector<Problem>& own, const Readings& now) {
  std::map<Key, Problem> all;
  for (const Problem& one : own) unite(all, self_, one);
  for (const auto& [node, other] : others_) {
    for (const Problem& one : other.report.problems) {
      // That node may not know yet that the tenant has ended.
      if (one.since_ms < creations_.since_ms(one.key.tenant)) continue;
      if (other.report.is_sound || !blames_others(one.key.kind) || all.contains(one.key))
        unite(all, node, one);
    }
  }
  std::vector<Change> changes;
  std::map<Key, bool> was_muted;
  for (Problem& old : std::exchange(problems_, {})) {
    const auto still = all.find(old.key);
    if (still == all.end()) {
      changes.push_back({std::move(old), false, now.now.wall_ms});
      continue;
    }
    if (now.now.steady_ms >= clock_set_until_ms_)
      still->second.since_ms = std::min(still->second.since_ms, old.since_ms);
    was_muted[old.key] = old.muted_until_ms != 0;
  }
  for (auto& [key, one] : all) {
    const std::uint64_t until_ms = now.records ? muted_until_ms(*now.records, key) : 0;
    if (until_ms > now.node_ms) one.muted_until_ms = now.now.wall_ms + (until_ms - now.node_ms);
    const auto old = was_muted.find(key);
    if (old == was_muted.end() || (old->second && one.muted_until_ms == 0))
      changes.push_back({one, true, now.now.wall_ms});
    problems_.push_back(std::move(one));
  }
  std::ranges::sort(problems_, {}, &Problem::rank);
  return changes;
}

bool Watch::is_reporter() const {
  return std::ranges::none_of(others_, [this](const auto& one) {
    const Report& theirs = one.second.report;
    return theirs.started_ms != 0 && std::tuple(!theirs.is_sound, theirs.started_ms, one.first) <
                                         std::tuple(!told_.is_sound, started_ms_, self_);
  });
}

bool Watch::stays_in_doubt(const Readings& now) {
  if (!now.has_lease) unleased_ms_ = now.now.steady_ms;
  if (doubted_ms_ == 0) return false;
  if (now.now.steady_ms < unleased_ms_ + kHandOverMs) return true;
  const bool was_alone = std::ranges::any_of(others_, [this](const auto& one) {
    return one.second.report.leased_ms != 0 && one.second.report.leased_ms < doubted_ms_;
  });
  if (was_alone) {
    unreported_.clear();
    reported_.clear();
  }
  doubted_ms_ = 0;
  return false;
}

void Watch::report(Ready& ready, const Readings& now) {
  const auto pass_on = [&](const Change& change) {
    const Key& key = change.problem.key;
    const bool is_muted = change.problem.muted_until_ms != 0;
    const bool is_owed = !change.begins && reported_.erase(key) > 0;
    if (change.begins && !is_muted) reported_.insert(key);
    ready.reported.push_back(change);
    if (!is_muted || is_owed) unsent_.push_back(change);
  };
  const bool reports = is_reporter();
  for (auto& [at_ms, change] : std::exchange(unreported_, {})) {
    if (reports || reported_.contains(change.problem.key)) {
      pass_on(change);
    } else {
      unreported_.emplace_back(at_ms, std::move(change));
    }
  }
  for (; unsent_.size() > kUnsentMax; ++messages_dropped_) unsent_.pop_front();
  // A node alone can still tell its connected clients that its disk fails.
  if (now.state.phase != node::Phase::serving || !now.has_lease) return;
  std::ranges::move(std::exchange(unsent_, {}), std::back_inserter(ready.messages));
}

}  // namespace skald::problem
