#include "tools/skald/set_up.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "config/file.h"
#include "config/keys.h"
#include "config/toml_scan.h"

namespace skald::tools {
namespace {

Status read_set_up(admin::DiffSetUp& command) {
  const auto file = config::read_config_file(command.file == "-" ? "/dev/stdin" : command.file,
                                             config::kMaxSetUpBytes);
  SKALD_RETURN_IF_ERROR(file);
  command.toml = file->text;
  return {};
}

Result<admin::Differences> plan_of(admin::Question command, const Invocation& call) {
  command.consent = {.dry_run = true};
  return admin::expect<admin::Differences>(call.ask(std::move(command)));
}

/// Leaves the consent to the plan in `call`.
Status consent_to(const admin::Differences& plan, Invocation& call) {
  SKALD_RETURN_IF_ERROR(confirm_at_terminal(config::escaped_lines(plan.text())));
  call.consent = {.yes = true, .plan = plan.id};
  return {};
}

}  // namespace

Status confirm_at_terminal(const std::string& what) {
  std::fputs(what.c_str(), stderr);
  if (isatty(STDIN_FILENO) == 0) return Error{admin::Refused::kNeedsYes};
  std::fputs("Type yes to go on: ", stderr);
  char answer[8] = {};
  const bool is_yes =
      std::fgets(answer, sizeof answer, stdin) != nullptr && std::string_view(answer) == "yes\n";
  return is_yes ? Status{} : Status(Error{"nothing was done"});
}

Result<admin::Answer> ask_with_consent(admin::Question question, Invocation& call) {
  const admin::PlannedBy planner = admin::descriptor_of(question).planned_by;
  if (planner == admin::PlannedBy::nobody) return call.ask(question);
  question.consent = call.consent;
  Result<admin::Answer> answer = call.ask(question);
  const auto* refused = answer ? answer->get_if<admin::Refused>() : nullptr;
  if (refused == nullptr || !refused->reason.ends_with(admin::Refused::kNeedsYes)) return answer;
  if (planner != admin::PlannedBy::itself && isatty(STDIN_FILENO) != 0) {
    const Result<admin::Differences> plan = plan_of(question, call);
    SKALD_RETURN_IF_ERROR(plan ? consent_to(*plan, call) : plan.error());
  } else if (!call.consent.yes) {
    const std::string losses = refused->reason.substr(0, refused->reason.rfind('\n') + 1);
    SKALD_RETURN_IF_ERROR(confirm_at_terminal(config::escaped_lines(losses)));
    call.consent.yes = true;
  }
  question.consent = call.consent;
  return call.ask(question);
}

int after_asking(Asks asks, const admin::Question& command, Invocation call,
                 const std::function<int(const Invocation&)>& go_on) {
  if (call.consent.yes || call.consent.dry_run || (asks != Asks::always && !isatty(STDIN_FILENO)))
    return go_on(call);
  const Result<admin::Differences> plan = plan_of(command, call);
  if (!plan) return call.fail(plan.error().message);
  const auto loses = [](const admin::Difference& one) { return !one.loss.empty(); };
  if (asks == Asks::at_terminal_for_loss && std::ranges::none_of(plan->differences, loses))
    return go_on(call);
  const Status sure = consent_to(*plan, call);
  return sure ? go_on(call) : call.fail(sure.error().message);
}

Result<admin::Differences> ask_about_file(admin::DiffSetUp diff, const Invocation& call) {
  SKALD_RETURN_IF_ERROR(read_set_up(diff));
  return admin::expect<admin::Differences>(call.ask(diff));
}

Result<admin::Differences> ask_about_file(admin::ApplySetUp apply, Invocation call) {
  SKALD_RETURN_IF_ERROR(read_set_up(apply));
  admin::Differences all;
  for (;; call.consent.plan.clear()) {  // the rest has another plan
    const auto part = admin::expect<admin::Differences>(ask_with_consent(apply, call));
    if (!part || call.consent.dry_run) return part;
    all.differences.insert(all.differences.end(), part->differences.begin(),
                           part->differences.end());
    all.notes = part->notes;
    if (!part->more) return all;
    std::fprintf(stderr, "%zu changes so far\n", all.differences.size());
  }
}

}  // namespace skald::tools
