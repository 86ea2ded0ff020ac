#include "mqtt/operations/admin/set_up_commands.h"

#include <absl/strings/str_join.h>

#include "config/load.h"
#include "config/sinks.h"
#include "config/toml_scan.h"
#include "mqtt/access/auth/explain.h"
#include "mqtt/access/records/state.h"
#include "mqtt/connectors/sink/rule_chains.h"
#include "mqtt/operations/admin/bridge_changes.h"
#include "mqtt/operations/admin/declared_lists.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/planning.h"
#include "mqtt/setup/secrets.h"

namespace skald::admin {
namespace {

/// The command of an operator that takes the step. Requires: it is about a queue or stream.
Question command_for(const setup::Step& step) {
  const OneStream name{step.id.tenant, step.id.name};
  const bool is_queue = step.id.kind == setup::Kind::queue;
  if (!step.after && is_queue) return UndeclareQueue{name.tenant, name.name};
  if (!step.after) return DeleteStream{name};
  const config::Options alone = config::options_with(step.id, *step.after);
  if (is_queue) return declaration_of(alone.queues.front());
  const config::StreamOptions& one = alone.streams.front();
  if (!step.before) {
    return AddStream{name,           one.filter,    one.max_bytes, one.max_age_s, one.replay_rate,
                     one.partitions, one.key_levels};
  }
  return SetStream{name, std::to_string(one.max_bytes), std::to_string(one.max_age_s),
                   std::to_string(one.replay_rate), one.filter};
}

/// The queues of the step's sink or bridge: that of its dead letters, and then the sink's own.
setup::Definitions queues_of(const setup::Step& step) {
  config::Options queues;
  if (step.id.kind == setup::Kind::sink || step.id.kind == setup::Kind::bridge) {
    queues.queues =
        config::all_queues(config::options_with(step.id, step.after ? *step.after : *step.before));
  }
  return config::definitions_of(std::move(queues));
}

/// The refusal of an export that `apply` would not take.
Error too_large(const setup::Definitions& all) {
  std::map<std::string_view, std::size_t> bytes{{auth::kDefaultTenant, 0}};
  for (const auto& [id, one] : all) {
    if (id.holds_messages())
      bytes[id.tenant] += id.name.size() + config::text_in(one, "filter").size();
  }
  const auto most = std::ranges::max_element(bytes, {}, [](const auto& one) { return one.second; });
  return {
      "the set-up has more than 64 MiB, or more than a million keys and values; the queues and "
      "streams of the tenant " +
      std::string(most->first) + " take the most room, and its TotalQueues limits them"};
}

/// A text takes several times its bytes in memory, and up to a kilobyte for each key or table.
bool is_far_larger(std::string_view text, std::string_view present) {
  const auto signs = [](std::string_view all) {
    return std::ranges::count_if(all, [](char one) {
      return one == '=' || one == ',' || one == '.' || one == '[' || one == '{';
    });
  };
  return text.size() > present.size() + (4 << 20) || signs(text) > signs(present) + 50'000;
}

/// One command, from reading the cluster to its answer.
class SetUpRun {
 public:
  SetUpRun(const Node& node, BlockingCalls& calls, Consent consent)
      : node_(node), calls_(calls), consent_(std::move(consent)) {}

  /// The steps that are taken, also if the command has failed later.
  const std::vector<Difference>& effects() const { return effects_; }

  Result<Answer> run(const TryStep& trial) {
    steps_ = {trial.step};
    return answer_after(describe_steps());
  }

  Result<Answer> run(const ExportSetUp&) {
    if (const Status known = read(false); !known) return known.error();
    Exported all{exported()};
    if (all.toml.size() > config::kMaxSetUpBytes || config::scan_toml(all.toml).has_too_many)
      return too_large(present_.definitions);
    return Answer(std::move(all));
  }

  Result<Answer> run(const ListDefinitions&) {
    DefinitionList found;
    for (const auto& [id, one] : setup::all_in(*node_.records())) {
      if (id.kind != setup::Kind::sink && id.kind != setup::Kind::bridge) continue;
      found.definitions.push_back({std::string(id.section()), id.name});
      for (const auto& [key, value] : setup::concealed(id, one)) {
        KeyValue& row = found.definitions.back().keys.emplace_back(KeyValue{key, value});
        if (const config::Key* known = config::find_key(id.section(), key))
          row.type = config::type_name(*known);
      }
    }
    return Answer(std::move(found));
  }

  Result<Answer> run(const DiffSetUp& diff) { return answer_after(compare(diff)); }

  Result<Answer> run(const ApplySetUp& apply) {
    const Status planned = compare(apply);
    return planned ? carry_out(true) : planned.error();
  }

  Result<Answer> run(const EditDefinition& edit) {
    if (const Status known = read(true); !known) return known.error();
    const auto found = present_.definitions.find(edit.id);
    const bool exists = found != present_.definitions.end(), adds = edit.action == edit.add;
    if (exists == adds) {
      return Error{adds ? "the " + edit.id.title() + " exists already; `set` changes it"
                        : "there is no " + edit.id.title()};
    }
    const setup::Definition shown =
        adds ? setup::Definition() : setup::concealed(edit.id, found->second);
    const Status planned = edit.action == edit.remove ? plan({}, {edit.id})
                                                      : plan({{edit.id, edit.edited(shown)}}, {});
    return planned ? carry_out(adds) : planned.error();
  }

 private:
  static constexpr std::uint64_t kPollMs = 50;
  static constexpr std::uint64_t kAwaitUs = 5'000'000;
  /// After this time it stops counting, or answers `more`, because requests have a time limit.
  static constexpr std::uint64_t kWorkUs = 3'000'000;

  Result<Answer> answer_after(const Status& done) {
    if (!done) return done.error();
    return Answer(std::move(answer_));
  }

  Result<Answer> carry_out(bool is_whole) {
    if (auto answer = answer_instead(answer_, consent_)) return std::move(*answer);
    return answer_after(take_steps(is_whole));
  }

  /// Returns false if `is_done` has not become true in time.
  bool await(const std::function<bool()>& is_done) const {
    const std::uint64_t until_us = node_.monotonic_us() + kAwaitUs;
    while (!is_done()) {
      if (node_.monotonic_us() >= until_us || !calls_.pause(kPollMs)) return false;
    }
    return true;
  }

  Status read_declared(bool only_of_sinks) {
    Result<Declared> found = Error{};
    await([&] { return (found = list_declared(node_, calls_, only_of_sinks)).ok(); });
    if (!found) return found.error();
    declared_ = std::move(*found);
    return {};
  }

  Status read(bool only_of_sinks) {
    if (!await([this] { return node_.has_lease() && node_.file_outcome(); }))
      return Error{"this node does not reach all ranges of its cluster; `status` tells why"};
    if (const Status known = read_declared(only_of_sinks); !known) return known;
    const auto rules = node_.rules();
    const records::TableRef table = node_.records();
    present_ = {setup::all_in(*table), rules->users->with(table), rules->file};
    present_.level = node_.level();
    for (const auto& one : declared_.definitions) {
      if (!config::is_of_a_sink(one.first.name)) present_.definitions.insert(one);
    }
    return {};
  }

  /// Requires: read() has succeeded.
  std::string exported() const {
    setup::Definitions shown;
    for (const auto& [id, one] : present_.definitions) shown[id] = setup::concealed(id, one);
    return config::toml_of(shown);
  }

  /// Like read(), but fails if a token without `operate` may not have this text parsed.
  Status read_for_reader(std::string_view text) {
    if (const Status known = read(false); !known) return known;
    if (!is_far_larger(text, exported())) return {};
    return Error{
        "without the role operate, toml may exceed the present set-up by at most 4 MiB, and by "
        "50000 of the signs = , . [ and {"};
  }

  Status compare(const DiffSetUp& diff) {
    const bool reads_first = !diff.compares_secrets && is_far_larger(diff.toml, "");
    if (const Status fits = reads_first ? read_for_reader(diff.toml) : Status(); !fits) return fits;
    auto wanted = config::load_definitions({diff.file, diff.toml});
    if (!wanted) return wanted.error();
    if (const Status known = reads_first ? Status() : read(false); !known) return known;
    if (!wanted->left_out.empty())
      answer_.notes.push_back("left out, because each node has its own: " + wanted->left_out);
    std::set<std::string_view> spared;
    for (const auto& [id, one] : present_.definitions) {
      if (diff.prune && !wanted->sections.contains(id.section())) spared.insert(id.section());
    }
    if (!spared.empty())
      answer_.notes.push_back(
          "not pruned, because the file has none: " +
          absl::StrJoin(std::vector<std::string>(spared.begin(), spared.end()), ", "));
    if (!diff.compares_secrets) setup::hide_secrets(present_, wanted->definitions, answer_.notes);
    setup::keep_pauses(wanted->definitions, present_.definitions, answer_.notes);
    return plan(wanted->definitions, diff.prune ? setup::pruned_by(*wanted, present_.definitions)
                                                : std::vector<setup::Id>());
  }

  Status plan(const setup::Definitions& wanted, const std::vector<setup::Id>& deleted) {
    auto steps = setup::plan(wanted, deleted, present_);
    if (!steps) return steps.error();
    steps_ = std::move(*steps);
    return describe_steps();
  }

  Status describe_steps() {
    planned_us_ = node_.monotonic_us();
    for (const setup::Step& step : steps_) {
      if (!step.changes()) continue;
      const Result<std::string> loss = loss_of(step);
      if (!loss) return loss.error();
      answer_.differences.push_back(effect_of(step));
      answer_.differences.back().loss = *loss;
      answer_.needs_yes |= !loss->empty();
    }
    return try_on_traffic();
  }

  /// Tries all steps together, because a right may move from one role of a client to another.
  Status try_on_traffic() {
    TryOnTraffic tried;
    for (const setup::Step& step : steps_) {
      tried.add(step.id, step.before, step.after);
      // No client has a new role yet, so its rules do not matter.
      if (step.id.kind == setup::Kind::role && !step.before)
        tried.add({{records::key_of(records::Kind::role, step.id.name), "deny all #"}},
                  *node_.users());
    }
    if (tried.empty()) return {};
    const auto trial = expect<Trial>(calls_.ask(tried));
    if (!trial) return trial.error();
    const auto status = expect<ClusterStatus>(calls_.ask(ShowStatus{}));
    if (!status) return status.error();
    add_findings(tried, *trial, *status, answer_);
    return {};
  }

  Result<std::string> loss_of(const setup::Step& step) {
    if (step.id.holds_messages()) return setup::loss_of(step, declared_.held[step.id]);
    if (step.id.kind == setup::Kind::sink)
      return setup::loss_of(step, declared_.held[queues_of(step).rbegin()->first]);
    if (step.id.kind == setup::Kind::tenant) return loss_in_tenant(step);
    if (step.id.kind == setup::Kind::bridge) return loss_in_bridge(step, calls_);
    if (step.id.kind != setup::Kind::role || !step.after) return std::string();
    const std::string rules = absl::StrJoin(step.after->at("rules"), "\n");
    for (const std::string& warning : auth::rule_warnings(rules))
      answer_.notes.push_back(step.id.title() + ": " + warning);
    return std::string();
  }

  Result<std::string> loss_in_tenant(const setup::Step& step) {
    const std::string& tenant = step.id.name;
    const bool deletes = !step.after && tenant != auth::kDefaultTenant;
    const auto offline_s = setup::offline_s_ended_by(step);
    if (!deletes && (!offline_s || (!step.before && !check_tenant_exists(tenant, node_))))
      return std::string();
    const std::string closes = deletes ? "closes its clients, and " : "";
    Question count = PurgeTenant{{tenant, true}};
    if (!deletes)
      count = EndSessions{
          {tenant, true}, {}, {}, *offline_s == 0 ? "" : std::to_string(*offline_s) + "s"};
    while (has_time_to_count()) {
      const auto all = expect<Deleted>(calls_.ask(count));
      if (!all) return all.error();
      if (all->more) continue;
      if (!deletes && all->sessions == 0) return std::string();
      return closes + "erases up to " + count_text(all->sessions, "session") + " and " +
             count_text(all->messages + all->retained, "message");
    }
    return closes + "can erase sessions and messages, which were not counted";
  }

  bool has_time_to_count() const { return node_.monotonic_us() < planned_us_ + kWorkUs; }

  Status take_steps(bool is_whole) {
    std::size_t taken = 0;
    const std::uint64_t until_us = node_.monotonic_us() + kWorkUs;
    for (const setup::Step& step : steps_) {
      answer_.more = taken > 0 && step.changes() && node_.monotonic_us() > until_us;
      if (answer_.more) break;
      if (const Status done = take(step, is_whole); !done) {
        std::ignore = commit();
        return Error{step.id.title() + ": " + done.error().message +
                     (taken == 0 ? "" : "; `diff` shows what is still to do")};
      }
      if (!step.changes()) continue;
      const Difference& effect = answer_.differences[taken++];
      (step.id.holds_messages() ? effects_ : uncommitted_).push_back(effect);
    }
    answer_.differences.resize(taken);
    if (const Status stored = commit(); !stored) return stored;
    await_nodes();
    for (const setup::Step& step : steps_) {
      if (step.changes() && taken-- == 0) break;
      if (step.changes() && step.id.kind >= setup::Kind::sink) follow_up(step);
    }
    return {};
  }

  Status take(const setup::Step& step, bool is_whole) {
    const bool is_in_range = step.id.holds_messages() && step.changes();
    if (setup::bytes_of(changes_) >= setup::kBatchBytes || (is_in_range && is_news_)) {
      if (const Status stored = commit(); !stored) return stored;
    }
    if (is_in_range) {
      await_nodes();
      const auto done = expect<Done>(calls_.ask(command_for(step)));
      if (!done) return done.error();
    }
    is_news_ |= step.changes() && !is_in_range;
    return setup::record(step, is_whole, *present_.users->with(node_.records()), *present_.file,
                         node_.wall_ms(), changes_);
  }

  Status commit() {
    const Status done = changes_.empty() ? Status() : calls_.commit(std::exchange(changes_, {}));
    if (done) effects_.insert(effects_.end(), uncommitted_.begin(), uncommitted_.end());
    uncommitted_.clear();
    return done;
  }

  /// Waits until all nodes obey the limits, sinks and bridges that were committed.
  void await_nodes() {
    if (!std::exchange(is_news_, false)) return;
    const CountBehind question{records::revision_of(*node_.records())};
    await([&] {
      const auto behind = expect<Count>(calls_.ask(question));
      return behind && behind->count == 0;
    });
  }

  /// Waits until a sink or bridge gets the messages that follow the answer, and tidies up.
  void follow_up(const setup::Step& step) {
    const auto note = [&](const std::string& text) {
      answer_.notes.push_back(step.id.title() + ": " + text);
    };
    const auto options = node_.rules()->options;
    const auto lacks = setup::lacking_in(*options);
    if (lacks.contains(step.id)) note("this node cannot run it: " + lacks.at(step.id));
    if (step.id.kind == setup::Kind::bridge) {
      if (const auto ended = session_ended_by(step)) std::ignore = calls_.ask(EndSession{*ended});
    }
    if (step.id.kind == setup::Kind::bridge && step.after) {
      // The empty commit returns when all other nodes have the routes, too.
      if (!await_bridge([&] { return is_collecting(step, node_); }) || !calls_.commit({}))
        return note("it does not collect by its topics yet; `bridges` tells why");
      if (!step.after->contains("paused") && !await_bridge([&] { return is_up(step.id.name); }))
        note("it is not connected yet; `bridges` tells why");
    }
    const setup::Definitions queues = queues_of(step);
    const bool is_known = await([&] {
      return read_declared(true) &&
             (!step.after || std::ranges::includes(declared_.definitions, queues));
    });
    if (!is_known) return note("its queue has not followed yet; `status` tells why");
    for (const std::string& warning : sink::warnings_of_chains(*options)) {
      if (std::ranges::count(answer_.notes, warning) == 0) answer_.notes.push_back(warning);
    }
    if (step.after) return;
    for (const auto& [id, definition] : queues) {
      const std::uint64_t left = declared_.held[id].messages;
      if (left == 0) std::ignore = calls_.ask(UndeclareQueue{id.tenant, id.name});
      if (left > 0) note("the " + id.title() + " keeps " + count_text(left, "message"));
    }
  }

  bool is_up(const std::string& bridge) {
    const auto all = expect<Bridges>(calls_.ask(ListBridges{}));
    return all && std::ranges::any_of(all->bridges, [&](const BridgeInfo& one) {
             return one.name == bridge && one.up;
           });
  }

  /// All bridges start at once, so one wait in vain is enough.
  bool await_bridge(const std::function<bool()>& is_done) {
    if (!awaits_bridges_) return is_done();
    awaits_bridges_ = await(is_done);
    return awaits_bridges_;
  }

  const Node& node_;
  BlockingCalls& calls_;
  const Consent consent_;
  Declared declared_;
  setup::Present present_;
  std::vector<setup::Step> steps_;
  records::Changes changes_;
  std::vector<Difference> uncommitted_;  // the effects of `changes_`
  std::vector<Difference> effects_;
  Differences answer_;
  std::uint64_t planned_us_ = 0;
  bool is_news_ = false;  // records have changed since await_nodes()
  bool awaits_bridges_ = true;
};

}  // namespace

Difference effect_of(const setup::Step& step) {
  const char* action = !step.before ? "add" : step.after ? "change" : "delete";
  return {std::string(step.id.section()), step.id.tenant, step.id.name, action, step.lines()};
}

Answer run_set_up(const Question& command, const Node& node, BlockingCalls& calls) {
  SetUpRun run(node, calls, command.consent);
  Result<Answer> outcome = Error{"this is no command about the set-up"};
  if (const auto* trial = command.get_if<TryStep>()) outcome = run.run(*trial);
  with_operation(command, [&]<class Q>(const Q& one) {
    if constexpr (Q::kInfo.handler.way == Handler::set_up) outcome = run.run(one);
  });
  Answer answer = outcome ? std::move(*outcome) : Refused{outcome.error().message};
  answer.effects = std::make_shared<std::vector<Difference>>(run.effects());
  return answer;
}

Status check_is_tenants_own(const Question& command, const Node& node) {
  std::optional<setup::Id> id;
  const auto take = [&id](setup::Kind kind, const auto* one) {
    if (one != nullptr) id = {kind, one->tenant, one->name.substr(one->name.rfind('/') + 1)};
  };
  take(setup::Kind::queue, command.get_if<DeclareQueue>());
  take(setup::Kind::queue, command.get_if<UndeclareQueue>());
  take(setup::Kind::stream, command.get_if<SetStream>());
  take(setup::Kind::stream, command.get_if<DeleteStream>());
  const setup::Origin origin = id ? setup::origin_in(*node.records(), *id) : setup::Origin();
  if (!origin.is_applied && !origin.is_in_a_file()) return {};
  const dispatch::ReceiverTries tries = node.receivers();
  const bool is_queue = id->kind == setup::Kind::queue;
  if (tries.routes.find(
          id->tenant, is_queue ? queue::alias_of(id->name) : stream::alias_of(id->name)) == nullptr)
    return {};
  return Error{"the operator's configuration declares the " + id->title()};
}

}  // namespace skald::admin
