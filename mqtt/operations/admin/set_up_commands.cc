#include "mqtt/operations/admin/set_up_commands.h"

#include <absl/cleanup/cleanup.h>
#include <absl/strings/str_join.h>

#include "config/load.h"
#include "config/sinks.h"
#include "config/toml_scan.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/steps.h"
#include "mqtt/setup/secrets.h"
#include "mqtt/setup/tuned_limits.h"

namespace skald::admin {
namespace {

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

/// Fails unless the definition has the values that the author of the edit saw.
Status check_seen_in(const setup::State& present, const EditDefinition& edit) {
  if (edit.seen.empty()) return {};
  const setup::Definition shown = setup::concealed(edit.id, present.value_or(setup::Definition{}));
  Values values;
  for (const config::Key* key : config::keys_of(edit.id.kind)) {
    const auto given = shown.find(key->name);
    const config::DefinitionValue value =
        given == shown.end() ? config::default_of(*key) : given->second;
    values.emplace(key->name, present ? absl::StrJoin(value, "\n") : "");
  }
  return check_seen(edit.seen, values);
}

/// Edits a queue or stream as it is now. Fails with setup::kChangedMeanwhile if another command
/// comes between.
Async<Answer> edit_declared(const EditDefinition& edit, Context& context) {
  const setup::Id& id = edit.id;
  const Described present = co_await describe(id, context);
  co_await check_seen_in(present.state, edit);
  if (!present.state && edit.action == edit.set) co_return lack_of(id.section(), id.name);
  // The range refuses to add a stream that exists with other settings.
  const bool adds = edit.action == edit.add;
  const setup::Definition given =
      edit.edited(adds ? setup::Definition() : present.state.value_or({}));
  config::Options alone;
  co_await config::add_table(alone, id, given);
  const setup::Definition wanted = config::definitions_of(std::move(alone)).begin()->second;
  const WriteDeclared write{{id, present.state, given}, adds ? 0 : present.version};
  co_await context.check_by(kFirstLoop, write);
  const setup::Step step{id, present.state, setup::completed(id, wanted, present.state)};
  if (adds && step.before && step.changes() && context.is_dry_run())
    co_return Error{"the " + id.title() + " exists with other settings"};
  Differences plan;
  if (!adds && step.before) co_await setup::check_fixed_keys(id, *step.before, *step.after);
  if (!adds || !step.before) plan = co_await plan_steps({step}, context);
  co_return co_await context.carry_out(std::move(plan),
                                       [&] { return context.call(kFirstLoop, write); });
}

/// One operation on the whole set-up, from reading the cluster to its answer.
class SetUpRun {
 public:
  explicit SetUpRun(Context& context) : context_(context) {}

  Async<Answer> run(const ExportSetUp&) {
    co_await read(true);
    Exported all;
    co_await context_.compute([&]() -> Status {
      all.toml = exported();
      if (all.toml.size() > config::kMaxSetUpBytes || config::scan_toml(all.toml).has_too_many)
        return too_large(present_.definitions);
      return {};
    });
    co_return std::move(all);
  }

  Async<Answer> run(const ListDefinitions&) {
    DefinitionList found;
    co_await context_.compute([&] {
      for (const auto& [id, one] : setup::all_in(*node_.records())) {
        if (id.kind != setup::Kind::sink && id.kind != setup::Kind::bridge) continue;
        found.definitions.push_back({std::string(id.section()), id.name});
        for (const auto& [key, value] : setup::concealed(id, one)) {
          KeyValue& row = found.definitions.back().keys.emplace_back(KeyValue{key, value});
          if (const config::Key* known = config::find_key(id.section(), key))
            row.type = config::type_name(*known);
        }
      }
      return Status();
    });
    co_return std::move(found);
  }

  Async<Answer> run(const DiffSetUp& diff) {
    co_await compare(diff);
    for (const auto& [tenant, line] : kept_limits_)
      answer_.differences.push_back({"tenant", {}, tenant, "keep", {line}});
    if (!wanted_->own_changes.empty()) {
      answer_.differences.push_back(effect_of(wanted_->own_changes, node_));
      if (!diff.compares_secrets) answer_.differences.back().keys.clear();
    }
    co_return std::move(answer_);
  }

  Async<Answer> run(const ApplySetUp& apply) {
    co_await compare(apply);
    for (const auto& [tenant, line] : kept_limits_)
      answer_.notes.push_back("tenant " + tenant + ": keeps " + line);
    co_return co_await carry_out(true);
  }

  Async<Answer> run(const EditDefinition& edit) {
    co_await read(false);
    const setup::State present = setup::find(*present_.users->records(), edit.id);
    co_await check_seen_in(present, edit);
    const bool adds = edit.action == edit.add;
    if (present.has_value() == adds) {
      co_return Error{adds ? "the " + edit.id.title() + " exists already; `set` changes it"
                           : "there is no " + edit.id.title()};
    }
    if (edit.action == edit.remove) {
      co_await plan({}, {edit.id});
    } else {
      setup::Definitions wanted;
      wanted[edit.id] = edit.edited(setup::concealed(edit.id, present.value_or({})));
      co_await plan(wanted, {});
    }
    co_return co_await carry_out(adds);
  }

 private:
  Async<Answer> carry_out(bool is_whole) {
    std::optional<Answer> instead;
    co_await context_.compute([&] {
      instead = answer_instead(answer_, context_.command.consent);
      return Status();
    });
    if (instead) co_return std::move(*instead);
    co_await take_steps(steps_, is_whole, present_, answer_, context_);
    co_return std::move(answer_);
  }

  /// `with_declared`: also the queues and streams, for which it asks their ranges.
  Async<> read(bool with_declared) {
    if (!co_await context_.until([this] { return node_.has_lease() && node_.file_outcome(); }))
      co_return Error{"this node does not reach all ranges of its cluster; `status` tells why"};
    if (with_declared) {
      Result<Declared> found = Error{};
      co_await context_.until([&]() -> Async<bool> {
        found = co_await attempt(list_declared(false, context_));
        co_return found.ok();
      });
      declared_ = co_await std::move(found);
    }
    co_return co_await context_.compute([this] {
      const auto rules = node_.rules();
      const records::TableRef table = node_.records();
      present_ = {setup::all_in(*table), rules->users->with(table), rules->file};
      present_.level = node_.level();
      for (const auto& one : declared_.definitions) {
        if (!config::is_of_a_sink(one.first.name)) present_.definitions.insert(one);
      }
      return Status();
    });
  }

  /// Requires: read() has succeeded.
  std::string exported() const {
    setup::Definitions shown;
    for (const auto& [id, one] : present_.definitions) shown[id] = setup::concealed(id, one);
    setup::add_tuned_limits(shown, *present_.users->records());
    return config::toml_of(shown);
  }

  Async<> compare(const DiffSetUp& diff) {
    // A token without `operate` may have a large text parsed only if the set-up is large, too.
    const bool reads_first = !diff.compares_secrets;
    if (reads_first) co_await read(true);
    co_await context_.compute([&]() -> Status {
      if (reads_first && is_far_larger(diff.toml, "") && is_far_larger(diff.toml, exported())) {
        return Error{
            "without the role operate, toml may exceed the present set-up by at most 4 MiB, and by "
            "50000 of the signs = , . [ and {"};
      }
      wanted_ = config::load_definitions(
          {diff.file, diff.toml},
          {node_.options(), node_.rules()->file->options, diff.compares_secrets});
      return wanted_ ? Status() : wanted_.error();
    });
    if (!reads_first) co_await read(true);
    std::vector<setup::Id> pruned;
    co_await context_.compute([&] {
      note_spared(diff);
      setup::Definitions& wanted = wanted_->definitions;
      if (!diff.compares_secrets) setup::hide_secrets(present_, wanted, answer_.notes);
      setup::keep_pauses(wanted, present_.definitions, answer_.notes);
      kept_limits_ = setup::compare_tuned_limits(wanted, present_, answer_.notes);
      if (diff.prune) pruned = setup::pruned_by(*wanted_, present_.definitions);
      return Status();
    });
    co_return co_await plan(wanted_->definitions, pruned);
  }

  void note_spared(const DiffSetUp& diff) {
    if (!wanted_->left_out.empty())
      answer_.notes.push_back("left out, because each node has its own: " + wanted_->left_out);
    if (!wanted_->left_out.empty() && !diff.compares_secrets)
      answer_.notes.emplace_back("not compared without the role operate: the node's own secrets");
    std::vector<std::string> keys;
    for (const std::string& line : wanted_->own_changes)
      keys.push_back(line.substr(0, line.find(" = ")));
    if (!keys.empty())
      answer_.notes.push_back("differs from this node, and was not tried: " +
                              absl::StrJoin(keys, ", "));
    std::set<std::string_view> spared;
    for (const auto& [id, one] : present_.definitions) {
      if (diff.prune && !wanted_->sections.contains(id.section())) spared.insert(id.section());
    }
    if (!spared.empty())
      answer_.notes.push_back(
          "not pruned, because the file has none: " +
          absl::StrJoin(std::vector<std::string>(spared.begin(), spared.end()), ", "));
  }

  Async<> plan(const setup::Definitions& wanted, const std::vector<setup::Id>& deleted) {
    co_await context_.compute([&]() -> Status {
      auto steps = setup::plan(wanted, deleted, present_);
      SKALD_RETURN_IF_ERROR(steps);
      steps_ = std::move(*steps);
      return {};
    });
    const std::vector<std::string> notes = std::move(answer_.notes);
    answer_ = co_await plan_steps(steps_, context_, declared_);
    answer_.notes.insert_range(answer_.notes.begin(), notes);
    co_return {};
  }

  Context& context_;
  const Node& node_ = context_.node;
  Declared declared_;
  setup::Present present_;
  Result<config::DefinitionsFile> wanted_ = Error{};
  std::vector<setup::KeptLimit> kept_limits_;
  std::vector<setup::Step> steps_;
  Differences answer_;
};

Async<Answer> run_in_turn(Context& context) {
  constexpr std::size_t kWaitingMax = 8;
  constexpr std::uint64_t kWaitUs = 10'000'000;  // later, its requester might miss the answer
  context.thread =
      descriptor_of(context.command).is_command() ? Executor::set_up : Executor::set_up_reader;
  std::list<const Context*>& line = context.shared.turns[*context.thread];
  if (line.size() == kWaitingMax)
    co_return Error{"too many commands about the set-up wait; try again"};
  line.push_back(&context);
  const absl::Cleanup leave = [&] { line.remove(&context); };
  if (!co_await context.until([&] { return line.front() == &context; }, kWaitUs))
    co_return Error{"other commands about the set-up took too long; try again"};
  std::optional<SetUpRun> run(context);
  std::optional<Async<Answer>> running;
  with_operation(context.command, [&]<class Q>(const Q& one) {
    if constexpr (Q::kInfo.handler.way == Handler::set_up) running.emplace(run->run(one));
  });
  Result<Answer> answer = co_await attempt(std::move(*running));
  co_await context.compute([&run] {  // even freeing a large set-up takes long
    run.reset();
    return Status();
  });
  co_return co_await std::move(answer);
}

}  // namespace

Async<Answer> run_set_up(Context& context) {
  const EditDefinition* const edit = edit_in(context.command);
  if (edit == nullptr || !edit->id.holds_messages()) co_return co_await run_in_turn(context);
  // An edit names only what it changes, so it can follow a command that came between.
  for (int tries = 3;; --tries) {
    Result<Answer> answer = co_await attempt(edit_declared(*edit, context));
    if (answer || tries == 1 || answer.error().message != setup::kChangedMeanwhile)
      co_return co_await std::move(answer);
  }
}

Status check_is_tenants_own(const Question& command, const Node& node) {
  std::optional<setup::Id> id;
  const auto take = [&id](setup::Kind kind, const auto* one) {
    if (one != nullptr) id = {kind, one->tenant, one->name.substr(one->name.rfind('/') + 1)};
  };
  take(setup::Kind::queue, command.get_if<UndeclareQueue>());
  take(setup::Kind::stream, command.get_if<DeleteStream>());
  if (const EditDefinition* edit = edit_in(command); edit && edit->action != edit->add)
    id = edit->id;
  const setup::Origin origin = id ? setup::origin_in(*node.records(), *id) : setup::Origin();
  if ((!origin.is_applied && !origin.is_in_a_file()) || !is_routed(*id, node)) return {};
  return Error{"the operator's configuration declares the " + id->title()};
}

}  // namespace skald::admin
