#include "mqtt/setup/plan.h"

#include <absl/strings/str_join.h>

#include <algorithm>

#include "config/base/release.h"
#include "config/keys.h"
#include "config/limits.h"
#include "config/sinks.h"
#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/role.h"
#include "mqtt/setup/secrets.h"

namespace skald::setup {
namespace {

/// Messages and sessions age while the operator reads the answer.
constexpr std::uint64_t kSoonS = 60;

Id tenant_id(const Id& id, const Definition& definition) {
  const std::string_view named =
      id.holds_messages() ? id.tenant : config::text_in(definition, "tenant");
  return {Kind::tenant, {}, std::string(named.empty() ? auth::kDefaultTenant : named)};
}

/// The queue that gets the dead letters, or its sink.
std::optional<Id> target_of(const Id& id, const Definition& definition) {
  const std::string name(config::text_in(definition, "dead_letters"));
  if (name.starts_with(config::kSinkDeadQueue))
    return Id{Kind::sink, {}, name.substr(config::kSinkDeadQueue.size())};
  return name.empty() ? std::optional<Id>() : Id{Kind::queue, id.tenant, name};
}

class Planner {
 public:
  explicit Planner(const Present& present) : present_(present), after_(present.definitions) {}

  void want(const Id& id, const Definition& definition) {
    const auto found = after_.find(id);
    const State before = found == after_.end() ? State() : found->second;
    Result<Definition> next = valid(id, completed(id, definition, before));
    const State own = present_.has_secrets ? present_.file->own(id) : State();
    if (next) next = admitted(id, *next, before, own);
    note(!next ? next.error() : before ? check_fixed_keys(id, *before, *next) : Status());
    note(check_level(id, definition, present_.level));
    steps_.push_back({id, before, after_[id] = next ? *next : definition});
  }

  void erase(const Id& id) { steps_.push_back({id, after_.extract(id).mapped(), {}}); }

  Result<std::vector<Step>> finish() {
    for (const auto& [id, definition] : after_) check_references(id, definition);
    if (errors_.empty()) check_counts();
    if (errors_.empty()) {
      std::ranges::stable_sort(steps_, {}, [this](const Step& one) { return rank_of(one); });
      check_records();
    }
    if (errors_.empty()) return std::move(steps_);
    std::string text;
    errors_.resize(std::min(errors_.size(), config::kMaxReportedErrors));
    for (const std::string& one : errors_) text += (text.empty() ? "" : "\n") + one;
    return Error{text};
  }

 private:
  static constexpr int kChainMax = 64;

  void note(const Status& status) {
    if (!status) errors_.push_back(status.error().message);
  }

  /// The number of queues that its dead letters can pass.
  static int chain_of(const Id& id, const Definitions& all) {
    int length = 0;
    for (auto at = all.find(id); at != all.end() && length < kChainMax; ++length) {
      const std::optional<Id> target = target_of(at->first, at->second);
      at = target ? all.find(*target) : all.end();
    }
    return length;
  }

  /// Records come first, then queues and streams, then deletions in the opposite order.
  std::tuple<int, int, int> rank_of(const Step& step) const {
    if (!step.after)
      return {2, -static_cast<int>(step.id.kind), -chain_of(step.id, present_.definitions)};
    return {step.id.holds_messages(), 0, chain_of(step.id, after_)};
  }

  /// A reference that was broken before, and is not touched, is no error.
  void check_references(const Id& id, const Definition& definition) {
    const auto before = present_.definitions.find(id);
    const bool changes = before == present_.definitions.end() || before->second != definition;
    const auto is_missing = [&](const Id& other, bool is_implied) {
      return !after_.contains(other) &&
             (present_.definitions.contains(other) || (changes && !is_implied));
    };
    const Id tenant = tenant_id(id, definition);
    const auth::Directory& users = *present_.users;
    const bool may_come = users.has_vouchers() && auth::is_tenant_name(tenant.name) &&
                          users.tenant_state(tenant.name).empty();
    if (tenant.name != auth::kDefaultTenant &&
        is_missing(tenant, may_come || users.has_tenant(tenant.name)))
      note(Error{id.title() + ": tenant: there would be no " + tenant.title()});
    if (const auto target = target_of(id, definition); target && is_missing(*target, false))
      note(Error{id.title() + ": dead_letters: there would be no " + target->title()});
    if (changes && chain_of(id, after_) == kChainMax)
      note(Error{id.title() + ": dead_letters: leads in a circle"});
  }

  void check_counts() {
    std::map<Id, std::size_t> counts;  // by kind; for queues and streams, by tenant
    const auto group_of = [](const Id& id) {
      return id.holds_messages() ? tenant_id(id, {}) : Id{id.kind};
    };
    for (const auto& [id, definition] : after_) ++counts[group_of(id)];
    for (const Step& step : steps_) {
      if (step.before) continue;
      const Id group = group_of(step.id);
      const std::size_t count = std::exchange(counts[group], 1);
      if ((group.kind == Kind::sink && count > config::kMaxSinks) ||
          (group.kind == Kind::bridge && count > config::kMaxBridges) ||
          (step.id.kind == Kind::tenant && count > config::kMaxTenants + 1))
        note(Error{step.id.title() + ": a cluster cannot have " + std::to_string(count)});
      const std::string tuned = records::key_of(records::Kind::limit, group.name + "/TotalQueues");
      if (step.id.holds_messages() && after_.contains(group) &&
          present_.users->records()->find(tuned).empty() &&
          config::is_at_total_queues(config::options_with(group, after_[group]), group.name,
                                     count - 1))
        note(Error{group.title() + ": would have more queues and streams than its TotalQueues"});
    }
  }

  /// Tries the steps of tenants and roles on a copy of the records.
  void check_records() {
    const auto table = std::make_shared<records::Table>(*present_.users->records());
    const auth::DirectoryRef users = present_.users->with(table);
    for (const Step& step : steps_) {
      if (!step.changes() || step.id.kind > Kind::role) continue;
      records::Changes changes;
      note(record(step, false, *users, *present_.file, /*wall_ms=*/0, changes));
      for (const records::Change& one : changes) table->set(one.key, one.value);
    }
  }

  const Present& present_;
  Definitions after_;
  std::vector<Step> steps_;
  std::vector<std::string> errors_;
};

/// Tenants and roles also obey the rules of `tenant add`, `role delete` and their kind.
Status edit_account(const Step& step, auth::AccountEditor& editor) {
  const std::string& name = step.id.name;
  if (step.id.kind == Kind::role) {
    if (!step.before && name == auth::kRoleAll) return Error{"the role all is built in"};
    return step.after ? Status() : editor.delete_role(name);
  }
  if (step.id.kind != Kind::tenant || name == auth::kDefaultTenant) return {};
  return step.after ? editor.keep_tenant(name) : editor.delete_tenant(name);
}

}  // namespace

std::vector<std::string> Step::lines() const {
  const Definition old = before.value_or(Definition{}), next = after.value_or(Definition{});
  std::vector<std::string> all;
  for (const std::string& key : config::differing_keys(old, next)) {
    const std::string now = config::value_text(id, concealed(id, next), key);
    const std::string was = config::value_text(id, concealed(id, old), key);
    const std::string old_text = !before ? "" : was == now ? ", a new one" : ", was " + was;
    all.push_back(after ? key + " = " + now + old_text : key + " was " + was);
  }
  return all;
}

Result<std::vector<Step>> plan(const Definitions& wanted, const std::vector<Id>& deleted,
                               const Present& present) {
  Planner planner(present);
  for (const auto& [id, definition] : wanted) planner.want(id, definition);
  for (const Id& id : deleted) planner.erase(id);
  return planner.finish();
}

void keep_pauses(Definitions& wanted, const Definitions& present, std::vector<std::string>& notes) {
  for (auto& [id, definition] : wanted) {
    const auto found = present.find(id);
    if (found == present.end() || !found->second.contains("paused")) continue;
    if (definition.insert(*found->second.find("paused")).second)
      notes.push_back(id.title() + ": stays paused; `paused = false` in the file resumes it");
  }
}

void hide_secrets(Present& present, const Definitions& wanted, std::vector<std::string>& notes) {
  present.has_secrets = false;
  for (auto& [id, definition] : present.definitions) {
    const auto found = wanted.find(id);
    const Keys keys =
        assume_secrets(id, definition, found == wanted.end() ? Definition() : found->second);
    if (keys.empty()) continue;
    notes.push_back(id.title() +
                    ": not compared without the role operate: the secrets or paths in " +
                    absl::StrJoin(keys, ", "));
  }
}

std::vector<Id> pruned_by(const config::DefinitionsFile& wanted, const Definitions& present) {
  std::vector<Id> all;
  for (const auto& [id, definition] : present) {
    if (wanted.sections.contains(id.section()) && !wanted.definitions.contains(id))
      all.push_back(id);
  }
  return all;
}

Status record(const Step& step, bool is_whole, const auth::Directory& users, const File& file,
              std::uint64_t wall_ms, records::Changes& changes) {
  const records::Table& table = *users.records();
  if (step.id.kind >= Kind::sink && find(table, step.id) != step.before)
    return Error{kChangedMeanwhile};
  auth::AccountEditor editor(users, file.options, kOldestLevel);
  editor.set_time(wall_ms, {});
  SKALD_RETURN_IF_ERROR(edit_account(step, editor));
  std::ranges::move(editor.take_changes(), std::back_inserter(changes));
  Origin origin = origin_in(table, step.id);
  const Digests after = digests_of(step.after);
  origin.add_edits(edited_keys(digests_of(step.before), after), after);
  origin.is_applied = step.after && (origin.is_applied || is_whole);
  store(table, step.id, step.after, std::move(origin), changes);
  return {};
}

std::optional<std::uint64_t> offline_s_ended_by(const Step& step) {
  const auto limit = [&step](const State& state) -> std::uint64_t {
    return config::options_with(step.id, state.value_or(Definition{}))
        .tenants.front()
        .settings.get(config::TenantKey::max_session_expiry_seconds);
  };
  if (limit(step.after) >= limit(step.before)) return std::nullopt;
  return std::max(limit(step.after), kSoonS) - kSoonS;
}

std::string loss_of(const Step& step, const Held& held) {
  if (held.messages == 0) return {};
  const std::string count =
      std::to_string(held.messages) + (held.messages == 1 ? " message" : " messages");
  if (!step.after && step.id.kind == Kind::sink)
    return "leaves " + count + " unsent in the queue sink:" + step.id.name;
  if (!step.after) return "erases " + count;
  const auto limits_of = [&step](const Definition& definition) {
    const config::Options alone = config::options_with(step.id, definition);
    config::QueueSettings one{.when_full = config::WhenFull::drop_oldest};
    if (step.id.kind == Kind::stream) {
      one.max_bytes = alone.streams.front().max_bytes;
      one.max_age_s = alone.streams.front().max_age_s;
    } else {
      one = config::all_queues(alone).back();
    }
    return std::pair(one.when_full == config::WhenFull::drop_oldest ? one.max_bytes : UINT64_MAX,
                     one.max_age_s == 0 ? UINT32_MAX : one.max_age_s);
  };
  const auto [old_bytes, old_age_s] = limits_of(step.before.value_or(Definition{}));
  const auto [bytes, age_s] = limits_of(*step.after);
  const bool erases = (bytes < old_bytes && bytes < held.bytes) ||
                      (age_s < old_age_s && age_s < held.oldest_age_s + kSoonS);
  return erases ? "erases up to " + count : "";
}

}  // namespace skald::setup
