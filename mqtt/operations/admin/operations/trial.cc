#include "mqtt/operations/admin/operations/trial.h"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "config/bridges.h"
#include "config/keys.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {
namespace {

constexpr const char* kNotTried = "not tried on ";

template <class T>
void keep_least(std::vector<T>& all, std::size_t count) {
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  all.resize(std::min(all.size(), count));
}

bool is_about_rights(std::string_view key) {
  return key.starts_with(records::key_of(records::Kind::role)) ||
         key.starts_with(records::key_of(records::Kind::user));
}

/// To disable or delete a user closes its clients on purpose, so that is not tried.
bool changes_rights(const records::Change& change, std::string_view old) {
  if (!is_about_rights(change.key) || old.empty() || old == change.value) return false;
  if (change.key.starts_with(records::key_of(records::Kind::role))) return true;
  const auto before = auth::StoredUser::decode(old), after = auth::StoredUser::decode(change.value);
  return !change.value.empty() && !before.disabled && !after.disabled &&
         (before.roles != after.roles || before.client_id != after.client_id);
}

/// The first user ends anonymous access, and the first role makes the default role `none`.
bool is_first(std::string_view key, const auth::Directory& users) {
  if (key.starts_with(records::key_of(records::Kind::user))) return !users.is_guarded();
  return is_about_rights(key) && allows(users.records()->level, Feature::closed_role) &&
         users.default_roles().wanted_in(*users.records()).empty();
}

std::string subject_named(std::string_view kind, std::string_view tenant, std::string_view name) {
  const bool shows_tenant = !tenant.empty() && tenant != auth::kDefaultTenant;
  return std::string(kind) + " " + (shows_tenant ? std::string(tenant) + "/" : "").append(name);
}

/// The filters by which a definition takes the messages of its tenant.
std::string filters_in(const config::Definition& definition) {
  const auto lines = definition.find("topics");
  if (lines == definition.end()) return std::string(config::text_in(definition, "filter"));
  std::set<std::string> filters;
  for (const std::string& line : lines->second) {
    const auto topic = config::parse_bridge_topic(line);
    if (topic && topic->out) filters.insert(topic->local_filter());
  }
  return absl::StrJoin(filters, std::string(1, TryOnTraffic::kBetweenFilters));
}

std::string tenant_in(const config::DefinitionId& id, const config::Definition& definition) {
  const std::string_view named =
      id.holds_messages() ? id.tenant : config::text_in(definition, "tenant");
  return std::string(named.empty() ? auth::kDefaultTenant : named);
}

/// Requires: the findings are sorted, as merge() leaves them.
Finding finding_in(const Trial& trial, std::string_view subject, std::string_view kind) {
  using Key = std::pair<std::string_view, std::string_view>;
  const auto key_of = [](const Finding& one) { return Key(one.subject, one.kind); };
  const Key wanted(subject, kind);
  const auto found = std::ranges::lower_bound(trial.findings, wanted, {}, key_of);
  return found != trial.findings.end() && key_of(*found) == wanted ? *found : Finding{};
}

std::string clients_in(const Finding& one, const char* noun) {
  return (one.clients.size() == Finding::kClientsMax ? "at least " : "") +
         count_text(one.clients.size(), noun);
}

std::string topics_in(const Finding& one) {
  std::string text;
  for (std::size_t i = 0; i < one.topics.size(); ++i) {
    text += i == 0 ? " on " : i < Finding::kTopicsShown ? ", " : " and ";
    text += i < Finding::kTopicsShown ? config::quoted(one.topics[i]) : "others";
  }
  return text;
}

/// The losses that the trial blames on the changed object `subject`, such as "closes 3 clients".
std::vector<std::string> losses_in(const Trial& trial, std::string_view subject) {
  const auto of = [&](const char* kind) { return finding_in(trial, subject, kind); };
  std::vector<std::string> all;
  const std::uint64_t closed = of(Finding::kClosed).count;
  if (closed > 0) all.push_back("closes " + count_text(closed, "client"));
  if (const Finding one = of(Finding::kShutOut); one.count > 0)
    all.push_back("makes the default role none, which leaves " + count_text(one.count, "client") +
                  " without permissions, unless [auth] default_role is set");
  if (const Finding one = of(Finding::kRefused); one.clients.size() > closed)
    all.push_back("refuses the next login of " + clients_in(one, "client"));
  if (const Finding one = of(Finding::kPublishes); !one.clients.empty())
    all.push_back("denies publishes of " + clients_in(one, "sampled client") + topics_in(one));
  if (const Finding one = of(Finding::kWills); one.count > 0)
    all.push_back("denies the will, and so the next login, of " + count_text(one.count, "client") +
                  topics_in(one));
  if (const Finding one = of(Finding::kSubscriptions); one.count > 0)
    all.push_back("stops deliveries to " + count_text(one.count, "subscriber") + topics_in(one));
  if (const Finding one = of(Finding::kQueued); one.count > 0)
    all.push_back("drops " + count_text(one.count, "waiting message") + " of " +
                  clients_in(one, "absent session") + topics_in(one));
  if (const Finding one = of(Finding::kOnlyOld); one.count > 0)
    all.push_back("no longer matches " + count_text(one.count, "sampled message") + topics_in(one));
  return all;
}

/// Names the nodes, ranges and clients on which the changes were not tried. None of them is a loss.
std::vector<std::string> gaps_of(const TryOnTraffic& tried, const Trial& trial,
                                 const ClusterStatus& status) {
  std::set<NodeId> silent(trial.scope.silent.begin(), trial.scope.silent.end());
  for (const NodeInfo& node : status.nodes) {
    if (!node.connected) silent.insert(node.id);
  }
  std::vector<std::string> gaps;
  if (!silent.empty())
    gaps.push_back("the clients of nodes that have not answered: " +
                   names_of(status, {silent.begin(), silent.end()}));
  const auto lacks_leader = [](const RangeInfo& one) {
    return one.store == "inbox" && !one.leader;
  };
  if (!tried.keys.empty() && std::ranges::any_of(status.ranges, lacks_leader))
    gaps.emplace_back("the absent sessions of ranges that have no leader");
  if (trial.more) gaps.emplace_back("all clients and messages, because they are many");
  return gaps;
}

}  // namespace

void Finding::trim() {
  keep_least(clients, kClientsMax);
  keep_least(topics, kTopicsShown + 1);
}

void TryOnTraffic::add(const config::DefinitionId& id,
                       const std::optional<config::Definition>& before,
                       const std::optional<config::Definition>& after) {
  if (!before || before == after) return;
  if (id.kind == config::DefinitionKind::role) {
    keys.push_back(records::key_of(records::Kind::role, id.name));
    values.push_back(after ? absl::StrJoin(after->at("rules"), "\n") : "");
    return;
  }
  if (!after) return;
  const std::string tenant = tenant_in(id, *before), old = filters_in(*before);
  const std::string next = tenant == tenant_in(id, *after) ? filters_in(*after) : "";
  if (old == next) return;
  subjects.push_back(subject_named(id.section(), id.tenant, id.name));
  tenants.push_back(tenant);
  old_filters.push_back(old);
  new_filters.push_back(next);
}

void TryOnTraffic::add(const records::Changes& changes, const auth::Directory& present) {
  for (const records::Change& one : changes) {
    if (!changes_rights(one, present.records()->find(one.key)) &&
        !(keys.empty() && is_first(one.key, present)))
      continue;
    keys.push_back(one.key);
    values.push_back(one.value);
  }
}

Parameters TryOnTraffic::parameters() {
  return {{"keys", derived_list(&keys)},
          {.name = "values", .value = derived_list(&values), .is_secret = true},
          {"subjects", derived_list(&subjects)},
          {"tenants", derived_list(&tenants)},
          {"old_filters", derived_list(&old_filters)},
          {"new_filters", derived_list(&new_filters)}};
}

Status TryOnTraffic::check() const {
  if (!std::ranges::all_of(keys, is_about_rights)) return Error{"keys: only of roles and users"};
  const std::size_t count = subjects.size();
  if (values.size() == keys.size() && tenants.size() == count && old_filters.size() == count &&
      new_filters.size() == count)
    return {};
  return Error{"each key needs a value, and each subject a tenant and two filters"};
}

void TryOnTraffic::merge(Trial& whole, Trial& part) const {
  if (part.findings.empty()) return;
  const auto key = [](const Finding& one) { return std::tie(one.subject, one.kind); };
  join(part.findings, whole.findings, key);
  whole.findings.clear();
  for (Finding& one : part.findings) {
    if (whole.findings.empty() || key(whole.findings.back()) != key(one)) {
      whole.findings.push_back(std::move(one));
      continue;
    }
    Finding& sum = whole.findings.back();
    sum.count += one.count;
    sum.clients.insert(sum.clients.end(), one.clients.begin(), one.clients.end());
    sum.topics.insert(sum.topics.end(), one.topics.begin(), one.topics.end());
    sum.trim();
  }
}

std::string subject_of(std::string_view record_key) {
  const std::string_view name = record_key.substr(1);
  if (record_key.starts_with(records::key_of(records::Kind::role)))
    return subject_named("role", {}, name);
  const std::size_t slash = name.find('/');
  return subject_named("user", name.substr(0, slash), name.substr(slash + 1));
}

void add_findings(const TryOnTraffic& tried, const Trial& trial, const ClusterStatus& status,
                  Differences& plan) {
  for (Difference& effect : plan.differences) {
    const std::string subject = subject_named(effect.kind, effect.tenant, effect.name);
    const auto has = [&](const char* kind) { return finding_in(trial, subject, kind).count > 0; };
    // The first role is meant to shut out the others, so it asks only if that hurts at once.
    const bool only_tells = effect.action == "add" && !has(Finding::kShutOut) &&
                            !has(Finding::kClosed) && !has(Finding::kQueued);
    for (const std::string& loss : losses_in(trial, subject)) {
      if (only_tells) {
        plan.notes.push_back(kMayAffect + ("clients without a role: it " + loss));
        continue;
      }
      effect.add_loss(loss);
      plan.needs_yes = true;
    }
  }
  for (const std::string& subject : tried.subjects) {
    const auto matches = [&](const char* kind) { return finding_in(trial, subject, kind).count; };
    plan.notes.push_back(config::escaped(subject) + ": the old filter matches " +
                         count_text(matches(Finding::kOld), "sampled message") +
                         ", and the new one " + std::to_string(matches(Finding::kNew)));
  }
  plan.notes.emplace_back("tried on a sample of recent publishes, which can lack rare ones");
  for (const std::string& gap : gaps_of(tried, trial, status))
    plan.notes.push_back(kNotTried + gap);
}

std::string gaps_in(const Differences& plan) {
  std::string text;
  for (const std::string& note : plan.notes) {
    if (note.starts_with(kNotTried) || note.starts_with(kMayAffect)) text += "; " + note;
  }
  return text;
}

void hide_nodes(Differences& plan) {
  for (std::string& note : plan.notes) {
    if (note.starts_with(kNotTried)) note = note.substr(0, note.find(':'));
  }
}

}  // namespace skald::admin
