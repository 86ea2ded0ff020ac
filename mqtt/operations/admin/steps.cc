#include "mqtt/operations/admin/steps.h"

#include <absl/strings/str_join.h>

#include <ranges>

#include "config/sinks.h"
#include "mqtt/access/auth/explain.h"
#include "mqtt/connectors/sink/rule_chains.h"
#include "mqtt/operations/admin/bridge_changes.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/operations/catalog.h"

namespace skald::admin {
namespace {

/// After this time it stops counting, or answers `more`, because requests have a time limit.
constexpr std::uint64_t kWorkUs = 3'000'000;

/// The queues of the step's sink or bridge: that of its dead letters, and then the sink's own.
setup::Definitions queues_of(const setup::Step& step) {
  config::Options queues;
  if (step.id.kind == setup::Kind::sink || step.id.kind == setup::Kind::bridge) {
    queues.queues =
        config::all_queues(config::options_with(step.id, step.after ? *step.after : *step.before));
  }
  return config::definitions_of(std::move(queues));
}

/// The queue or stream that has the messages of the step's queue, stream or sink.
setup::Id holder_of(const setup::Step& step) {
  return step.id.holds_messages() ? step.id : queues_of(step).rbegin()->first;
}

bool deletes_tenant(const setup::Step& step) {
  return !step.after && step.id.name != auth::kDefaultTenant;
}

Async<std::string> loss_in_tenant(const setup::Step& step, std::uint64_t until_us,
                                  const Context& context) {
  const std::string& tenant = step.id.name;
  const bool deletes = deletes_tenant(step);
  const std::string closes = deletes ? "closes its clients, and " : "";
  Question count = PurgeTenant{{tenant, true}};
  if (!deletes) {
    const std::uint64_t offline_s = *setup::offline_s_ended_by(step);
    count =
        EndSessions{{tenant, true}, {}, {}, offline_s == 0 ? "" : std::to_string(offline_s) + "s"};
  }
  while (context.node.monotonic_us() < until_us) {
    const Deleted all = co_await expect<Deleted>(co_await context.run(count));
    if (all.more) continue;
    if (!deletes && all.sessions == 0) co_return {};
    co_return closes + "erases up to " + count_text(all.sessions, "session") + " and " +
        count_text(all.messages + all.retained, "message");
  }
  co_return closes + "can erase sessions and messages, which were not counted";
}

/// The steps of a plan, sorted by what their losses depend on.
struct Risks {
  /// Adds the step's effect, with the loss that needs no look-up.
  void add(const setup::Step& step, const Declared& known, const Node& node) {
    constexpr setup::Held kFull{1, UINT64_MAX, UINT32_MAX};
    Difference& effect = plan.differences.emplace_back(effect_of(step));
    tried.add(step.id, step.before, step.after);
    bool is_open = step.id.kind == setup::Kind::bridge && step.before;
    if (step.id.holds_messages() || step.id.kind == setup::Kind::sink) {
      const auto held = known.held.find(holder_of(step));
      if (held != known.held.end()) effect.loss = setup::loss_of(step, held->second);
      is_open = held == known.held.end() && is_routed(holder_of(step), node) &&
                !setup::loss_of(step, kFull).empty();
    } else if (step.id.kind == setup::Kind::tenant) {
      is_open = deletes_tenant(step) || (setup::offline_s_ended_by(step) &&
                                         (step.before || check_tenant_exists(step.id.name, node)));
    } else if (step.id.kind == setup::Kind::role && step.after) {
      for (const auto& warning : auth::rule_warnings(absl::StrJoin(step.after->at("rules"), "\n")))
        plan.notes.push_back(step.id.title() + ": " + warning);
      // No client has a new role yet, so its rules do not matter.
      if (!step.before)
        tried.add({{records::key_of(records::Kind::role, step.id.name), "deny all #"}},
                  *node.users());
    }
    if (is_open) open.emplace_back(&step, plan.differences.size() - 1);
  }

  /// Tries all steps together, because a right may move from one role of a client to another.
  Async<> look_up(const Context& context) {
    const std::uint64_t until_us = context.node.monotonic_us() + kWorkUs;
    for (const auto& [step, index] : open) {
      std::string& loss = plan.differences[index].loss;
      if (step->id.kind == setup::Kind::tenant) {
        loss = co_await loss_in_tenant(*step, until_us, context);
      } else if (step->id.kind == setup::Kind::bridge) {
        loss = co_await loss_in_bridge(*step, context);
      } else {
        loss = setup::loss_of(*step, co_await held_by(holder_of(*step), context));
      }
    }
    plan.needs_yes = std::ranges::any_of(plan.differences,
                                         [](const Difference& one) { return !one.loss.empty(); });
    co_return co_await try_on_traffic(tried, plan, context);
  }

  Differences plan;
  TryOnTraffic tried;
  std::vector<std::pair<const setup::Step*, std::size_t>> open;  // with the index of the effect
};

/// Takes the steps of one command.
class StepTaker {
 public:
  StepTaker(Differences& plan, Context& context) : plan_(plan), context_(context) {}

  Async<> take_all(const std::vector<setup::Step>& steps, bool is_whole,
                   const setup::Present& present) {
    const std::uint64_t until_us = node_.monotonic_us() + kWorkUs;
    auto at = steps.begin();
    // The steps that change nothing may be many, so they share the job of the one before them.
    const auto record = [&]() -> Status {
      const auth::DirectoryRef users = present.users->with(node_.records());
      do {
        SKALD_RETURN_IF_ERROR(
            setup::record(*at, is_whole, *users, *present.file, node_.wall_ms(), changes_));
        if (at->changes()) note_taken(*at);
        ++at;
      } while (at != steps.end() && !at->changes() && !is_batch_full());
      return {};
    };
    while (at != steps.end()) {
      plan_.more = taken_ > 0 && at->changes() && node_.monotonic_us() > until_us;
      if (plan_.more) break;
      auto done = co_await attempt(prepare(*at));
      if (done) done = co_await attempt(context_.compute(record));
      if (done) continue;
      std::ignore = co_await attempt(commit());
      co_return Error{at->id.title() + ": " + done.error().message +
                      (taken_ == 0 ? "" : "; `diff` shows what is still to do")};
    }
    plan_.differences.resize(taken_);
    co_await commit();
    co_await await_nodes();
    for (const setup::Step* step : followed_) {
      const auto done = co_await attempt(follow_up(*step));
      if (!done) note(*step, done.error().message);
    }
    co_return {};
  }

 private:
  bool is_batch_full() const { return setup::bytes_of(changes_) >= setup::kBatchBytes; }

  void note(const setup::Step& step, const std::string& text) {
    plan_.notes.push_back(step.id.title() + ": " + text);
  }

  void note_taken(const setup::Step& step) {
    const bool is_in_range = step.id.holds_messages();
    (is_in_range ? effects_ : uncommitted_).push_back(plan_.differences[taken_++]);
    is_news_ |= !is_in_range;
    if (step.id.kind >= setup::Kind::sink) followed_.push_back(&step);
  }

  /// Does all that precedes the step's records. A queue or stream goes to its range first.
  Async<> prepare(const setup::Step& step) {
    const bool is_in_range = step.id.holds_messages() && step.changes();
    if (is_batch_full() || (is_in_range && is_news_)) co_await commit();
    if (!is_in_range) co_return {};
    co_await await_nodes();
    Described present;
    if (step.before && step.after) {
      present = co_await describe(step.id, context_);
      if (present.state != step.before) co_return Error{setup::kChangedMeanwhile};
    }
    co_await context_.call(kFirstLoop, WriteDeclared{step, present.version});
    co_return {};
  }

  Async<> commit() {
    const std::vector<Difference> effects = std::exchange(uncommitted_, {});
    if (!changes_.empty()) co_await context_.commit(std::exchange(changes_, {}));
    effects_.append_range(effects);
    co_return {};
  }

  Async<> await_nodes() {
    if (std::exchange(is_news_, false) && !co_await context_.await_nodes())
      plan_.notes.emplace_back(kNotObeyedYet);
    co_return {};
  }

  /// Waits until a sink or bridge gets the messages that follow the answer, and tidies up.
  Async<> follow_up(const setup::Step& step) {
    const auto options = node_.rules()->options;
    const auto lacks = setup::lacking_in(*options);
    if (lacks.contains(step.id)) note(step, "this node cannot run it: " + lacks.at(step.id));
    if (step.id.kind == setup::Kind::bridge) co_await follow_bridge(step);
    const setup::Definitions queues = queues_of(step);
    Result<Declared> declared = Error{};
    const bool is_known = co_await context_.until([&]() -> Async<bool> {
      declared = co_await attempt(list_declared(true, context_));
      co_return declared && (!step.after || std::ranges::includes(declared->definitions, queues));
    });
    if (!is_known) co_return Error{"its queue has not followed yet; `status` tells why"};
    for (const std::string& warning : sink::warnings_of_chains(*options)) {
      if (std::ranges::count(plan_.notes, warning) == 0) plan_.notes.push_back(warning);
    }
    if (step.after) co_return {};
    // The queue for dead letters can only go after the one that names it.
    for (const auto& [id, definition] : queues | std::views::reverse) {
      const std::uint64_t left = declared->held[id].messages;
      if (left > 0) note(step, "the " + id.title() + " keeps " + count_text(left, "message"));
      if (left > 0 || !declared->definitions.contains(id)) continue;
      const auto done = co_await attempt(context_.run(UndeclareQueue{id.tenant, id.name}));
      if (!done) note(step, "the " + id.title() + " stays: " + done.error().message);
    }
    co_return {};
  }

  Async<> follow_bridge(const setup::Step& step) {
    if (const auto ended = session_ended_by(step))
      std::ignore = co_await attempt(context_.run(EndSession{*ended}));
    if (!step.after) co_return {};
    const bool collects = co_await await_bridge([&] { return is_collecting(step, node_); });
    // The empty commit ends when all other nodes have the routes, too.
    if (!collects || !co_await attempt(context_.commit({})))
      co_return Error{"it does not collect by its topics yet; `bridges` tells why"};
    const auto is_up = [&]() -> Async<bool> {
      const Result<Bridges> all = co_await attempt(context_.ask(ListBridges{}));
      co_return all&& std::ranges::any_of(
          all->bridges, [&](const BridgeInfo& one) { return one.name == step.id.name && one.up; });
    };
    if (!step.after->contains("paused") && !co_await await_bridge(is_up))
      note(step, "it is not connected yet; `bridges` tells why");
    co_return {};
  }

  /// All bridges start at once, so one wait in vain is enough.
  Async<bool> await_bridge(auto is_done) {
    const bool has_come = co_await context_.until(is_done, bridge_timeout_us_);
    if (!has_come) bridge_timeout_us_ = 0;
    co_return has_come;
  }

  Differences& plan_;
  Context& context_;
  const Node& node_ = context_.node;
  std::vector<Difference>& effects_ = context_.effects.emplace();
  records::Changes changes_;
  std::vector<Difference> uncommitted_;       // the effects of `changes_`
  std::vector<const setup::Step*> followed_;  // those that need follow_up()
  std::size_t taken_ = 0;
  bool is_news_ = false;  // records have changed since await_nodes()
  std::uint64_t bridge_timeout_us_ = Context::kTimeoutUs;
};

}  // namespace

Difference effect_of(const setup::Step& step) {
  const char* action = !step.before ? "add" : step.after ? "change" : "delete";
  return {std::string(step.id.section()), step.id.tenant, step.id.name, action, step.lines()};
}

Difference effect_of(std::vector<std::string> own, const Node& node) {
  return {"node", {}, node.options().node.name, "reload", std::move(own)};
}

Async<Differences> plan_steps(const std::vector<setup::Step>& steps, const Context& context,
                              const Declared& known) {
  Risks risks;
  co_await context.compute([&] {
    for (const setup::Step& step : steps) {
      if (step.changes()) risks.add(step, known, context.node);
    }
    return Status();
  });
  const auto found = co_await attempt(risks.look_up(context));
  // A confirmed command does not depend on its trial.
  if (!found && !context.command.consent.yes) co_return found.error();
  co_return std::move(risks.plan);
}

Async<> try_on_traffic(const TryOnTraffic& tried, Differences& plan, const Context& context) {
  if (tried.empty()) co_return {};
  const Trial trial = co_await context.ask(tried);
  const ClusterStatus status = co_await context.ask(ShowStatus{});
  co_return co_await context.compute([&] {
    add_findings(tried, trial, status, plan);
    return Status();
  });
}

Async<> take_steps(const std::vector<setup::Step>& steps, bool is_whole,
                   const setup::Present& present, Differences& plan, Context& context) {
  co_return co_await StepTaker(plan, context).take_all(steps, is_whole, present);
}

}  // namespace skald::admin
