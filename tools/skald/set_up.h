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

/// When a command whose purpose is a loss asks first.
enum class Asks : std::uint8_t {
  always,
  at_terminal,           ///< so that scripts need no --yes
  at_terminal_for_loss,  ///< and only if its plan has one
};
/// Shows the plan of the command, and asks for confirmation. Then it calls `go_on` with the consent
/// to that very plan. With --yes or --dry-run, it goes on at once.
int after_asking(Asks asks, const admin::Question& command, Invocation call,
                 const std::function<int(const Invocation&)>& go_on);

/// Both read the command's `file`. `apply` is repeated until it is complete.
Result<admin::Differences> ask_about_file(admin::DiffSetUp diff, const Invocation& call);
Result<admin::Differences> ask_about_file(admin::ApplySetUp apply, Invocation call);

}  // namespace skald::tools
