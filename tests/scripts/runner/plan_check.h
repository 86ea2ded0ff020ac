// The commands `plan` and `unplanned` of a script, which check P18 for one command of `skald ctl`.
#pragma once

#include <set>
#include <string>

#include "tests/scripts/runner/operators.h"

namespace skald::script {

class PlanCheck {
 public:
  /// Gives the command with --dry-run, and then with --yes. The outcome has the plan, the new
  /// entries of the journal, and the rows of operators' lists that have come or gone. Throws
  /// ScriptError if the dry run has changed any row or record.
  Outcome run(Nodes& nodes, sim::MqttNode& node, const Lines& words);
  /// The operations with a plan that run() has not seen.
  Lines unplanned() const;

 private:
  std::set<std::string> seen_;
};

}  // namespace skald::script
