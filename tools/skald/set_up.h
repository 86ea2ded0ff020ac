// `skald ctl diff` and `apply`, and the question before a command that would lose something.
#pragma once

#include "mqtt/operations/admin/operations/set_up.h"
#include "tools/skald/operator.h"

namespace skald::tools {

/// Prints `what`, and asks for confirmation on the terminal. Fails if there is none.
Status confirm_at_terminal(const std::string& what);
/// With --yes or --dry-run, it only prints.
inline Status confirm(const admin::Consent& consent, const std::string& what) {
  if (!consent.yes && !consent.dry_run) return confirm_at_terminal(what);
  std::fputs(what.c_str(), stderr);
  return {};
}
/// Asks the node, with the consent of `call`. If the node needs a yes (admin::Refused::kNeedsYes),
/// this asks for it on the terminal, and keeps it in `call`.
Result<admin::Answer> ask_with_consent(admin::Question question, Invocation& call);

/// When a command asks first.
enum class Asks : std::uint8_t {
  always,                ///< its purpose is to erase data, so a script needs --yes
  at_terminal_for_loss,  ///< it erases nothing, but its plan may have a risk
};
/// Shows the plan of the command, and asks for confirmation. Then it calls `go_on` with the consent
/// to that very plan. With --yes or --dry-run, it goes on at once.
int after_asking(Asks asks, const admin::Question& command, Invocation call,
                 const std::function<int(const Invocation&)>& go_on);

/// The same for a command that erases in pages, and counts in place of a plan.
template <class Question>
Result<typename Question::Answer> erase_after_asking(const Question& question,
                                                     const Invocation& call) {
  if (Question trial = question; !call.consent.yes && !std::exchange(trial.dry_run, true)) {
    const auto found = call.ask_to_the_end(trial);
    SKALD_RETURN_IF_ERROR(found ? confirm_at_terminal("This " + Question::view(*found, call.status))
                                : found.error());
  }
  return call.ask_to_the_end(question);
}

/// Both read the command's `file`. `apply` is repeated until it is complete.
Result<admin::Differences> ask_about_file(admin::DiffSetUp diff, const Invocation& call);
Result<admin::Differences> ask_about_file(admin::ApplySetUp apply, Invocation call);

}  // namespace skald::tools
