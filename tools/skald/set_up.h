// `skald ctl diff` and `apply`, and the question before a command that would lose something.
#pragma once

#include "mqtt/admin/operations/set_up.h"
#include "tools/skald/operator.h"

namespace skald::tools {

/// Prints `what`, and asks for confirmation on the terminal. Fails if there is none.
Status confirm_at_terminal(const std::string& what);
/// With --yes, it only prints.
inline Status confirm(bool yes, const std::string& what) {
  if (!yes) return confirm_at_terminal(what);
  std::fputs(what.c_str(), stderr);
  return {};
}
/// Asks the node. If it needs `yes` (admin::Refused::kNeedsYes), so does this, and sets it.
Result<admin::Answer> ask_with_consent(admin::Question& question, const Invocation& call);

/// Both read the command's `file`. `apply` is repeated until it is complete.
Result<admin::Differences> ask_about_file(admin::DiffSetUp diff, const Invocation& call);
Result<admin::Differences> ask_about_file(admin::ApplySetUp apply, const Invocation& call);

}  // namespace skald::tools
