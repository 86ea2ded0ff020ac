#include "mqtt/operations/admin/operations/problems.h"

#include <algorithm>

#include "config/base/duration.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/operations/problems/ends.h"
#include "mqtt/operations/problems/watch.h"

namespace skald::admin {

namespace {

Status check_kind(const std::string& kind) {
  if (problem::find_kind(kind) != nullptr) return {};
  return Error{"there is no kind of problem " + config::quoted(kind) + "; `explain` lists them"};
}

std::string listed_text(problem::Threshold threshold) {
  if (threshold.subjects > 1) {
    return "after " + std::to_string(threshold.repeats) + " cases each of " +
           std::to_string(threshold.subjects) + " clients";
  }
  if (threshold.events > 1 && threshold.lasts_s == 0)
    return "after " + std::to_string(threshold.events) + " cases";
  if (threshold.events == 1) return "as soon as it happens";
  return threshold.lasts_s == 0 ? "at once" : "after " + std::to_string(threshold.lasts_s) + " s";
}

}  // namespace

Words problem_kinds() {
  static const auto kNames = names_of(problem::kinds());
  return kNames;
}

Parameters ListProblems::parameters() {
  return {{"tenant", as_name(&tenant), "--tenant", "only those of this tenant"},
          {"kind", one_of(&kind, problem_kinds()), "--kind", "only those of this kind"},
          limit_parameter(limit)};
}

Status ListProblems::check() const { return kind.empty() ? Status() : check_kind(kind); }

Problems ListProblems::answer(const problem::Watch& watch) const {
  Problems found{{}, tenant.empty() && watch.left_out() > 0};
  for (const problem::Problem& one : watch.problems()) {
    const problem::KindInfo& info = one.info();
    if ((!tenant.empty() && one.key.tenant != tenant) || (!kind.empty() && info.name != kind))
      continue;
    if (found.problems.size() == rows_of(limit)) return {std::move(found.problems), true};
    found.problems.push_back({std::string(info.name), problem::name_of(info.severity),
                              one.key.tenant, one.key.subject, one.since_ms, one.detail,
                              info.effect, info.advice, problem::reference_of(info.name), one.count,
                              one.last_ms, one.nodes, one.muted_until_ms});
  }
  return found;
}

std::string line_of(const ProblemInfo& one) {
  return (one.muted_until_ms != 0 ? "muted" : one.severity) + " " +
         problem::title_of(one.kind, one.tenant, one.subject) + ": " + one.detail;
}

/// The problems of one kind share their advice.
std::string ListProblems::view(const Problems& answer, const ClusterStatus& status) {
  std::string text = answer.problems.empty() ? "No known problems.\n" : "";
  for (auto one = answer.problems.begin(); one != answer.problems.end(); ++one) {
    text += line_of(*one) + "\n  since " + time_text(one->since_ms) + " UTC";
    if (one->count > 1)
      text += ", " + std::to_string(one->count) + " cases, the last at " + time_text(one->last_ms);
    if (status.cluster) text += "; seen by " + names_of(status, one->nodes);
    if (one->muted_until_ms != 0) text += "; muted until " + time_text(one->muted_until_ms);
    text += "\n";
    const bool is_last = one + 1 == answer.problems.end();
    if (!is_last && one[1].kind == one->kind) continue;
    text += "  " + one->effect + "\n  " + one->advice + "\n  More: `skald ctl explain " +
            one->kind + "`, or " + one->reference + (is_last ? "\n" : "\n\n");
  }
  return text + (answer.more
                     ? "There are more: see --kind, --tenant and --limit, or ask the other nodes.\n"
                     : "");
}

void add_problems(const problem::Watch& watch, ClusterStatus& status) {
  using problem::Kind;
  Problems first = ListProblems{.limit = 10}.answer(watch);
  status.problems = std::move(first.problems);
  status.more_problems = first.more;
  for (NodeInfo& node : status.nodes) {
    if (!node.connected) continue;
    const auto sees = [&](Kind kind) {
      return std::ranges::any_of(watch.problems(), [&](const problem::Problem& one) {
        return one.key.kind == kind && std::ranges::count(one.nodes, node.id) > 0 &&
               (kind != Kind::certificate_expires || problem::is_of_file(one.key));
      });
    };
    node.reload_failed = sees(Kind::reload_failed);
    node.other_files = watch.has_other_settings(node.id);
    node.denies = sees(Kind::access_denied) || sees(Kind::messages_lost);
    node.certificates = sees(Kind::certificate_expired)   ? "expired"
                        : sees(Kind::certificate_expires) ? "expiring"
                                                          : "valid";
  }
}

Status ExplainProblem::check() const { return kind.empty() ? Status() : check_kind(kind); }

ProblemKinds ExplainProblem::answer() const {
  ProblemKinds found;
  for (const problem::KindInfo& one : problem::kinds()) {
    if (!kind.empty() && one.name != kind) continue;
    found.kinds.push_back({std::string(one.name), problem::name_of(one.severity), one.subject,
                           listed_text(one.threshold), one.effect, one.check, one.advice});
  }
  return found;
}

std::string ExplainProblem::view(const ProblemKinds& answer, const ClusterStatus&) {
  std::string text;
  for (const ProblemKind& one : answer.kinds) {
    text += (text.empty() ? "### " : "\n### ") + one.kind + "\n\n" + one.effect + "\nThis " +
            one.severity + " is listed " + one.listed + ". Its subject is " + one.subject +
            ".\n\n* Confirm: " + one.check + "\n* Do: " + one.advice + "\n";
  }
  return text.empty() ? "There is no such kind.\n" : text;
}

Parameters SomeProblems::parameters() {
  return {{"kind", one_of(&kind, problem_kinds()), "kind", "its kind, as `problems` shows it",
           kRequired},
          {"subject", text_up_to(&subject, 256), "[subject]",
           "its subject; all of that kind if absent"},
          {"tenant", as_name(&tenant), "--tenant", "its tenant; all if absent"}};
}

Status SomeProblems::check() const {
  if (!tenant.empty() && !auth::is_tenant_name(tenant)) return Error{"tenant is not a valid name"};
  return check_kind(kind);
}

Parameters MuteProblem::parameters() {
  Parameters all = SomeProblems::parameters();
  all.push_back(
      {"for", as_word(&duration), "--for", "how long, such as 30m, 12h or 7d; 1h if absent"});
  return all;
}

Status MuteProblem::check() const {
  if (seconds_in(duration).value_or(0) == 0)
    return Error{"for must be a duration such as 30m, 12h or 7d"};
  return SomeProblems::check();
}

}  // namespace skald::admin
