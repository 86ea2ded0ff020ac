// Runs the commands of one case, in a world of its own. Its files are in the working directory.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>

#include "tests/scripts/runner/client.h"
#include "tests/scripts/runner/filters.h"
#include "tests/scripts/runner/nodes.h"
#include "tests/scripts/runner/operators.h"
#include "tests/scripts/runner/plan_check.h"

namespace skald::script {

class Case {
 public:
  explicit Case(std::uint64_t seed) : nodes_(seed) {}

  /// Returns the output of the step. Throws ScriptError.
  Lines run(const Step& step);
  /// What the clients receive after the last step, if that ended with `&`.
  Lines finish();

 private:
  /// Returns nullopt for a command whose output is what the clients receive.
  std::optional<Outcome> execute(Lines words, const std::string& input, bool waits);
  std::optional<Outcome> repeat(Words words, const std::string& input);
  void later(Words words);
  Client& client(const std::string& name);
  void settle();
  Lines received();

  Nodes nodes_;
  std::list<Client> clients_;
  std::map<std::string, Client*> newest_;  // by name
  PlanCheck plans_;
  Variables variables_;
  std::string node_name_;        // of `on NODE`
  std::string late_error_;       // of a command behind `later`
  std::size_t not_yet_due_ = 0;  // commands behind `later`
  bool is_settled_ = true;
};

}  // namespace skald::script
