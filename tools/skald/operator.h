// The commands that `skald ctl` and `skald console` share. Each turns its arguments into an
// admin::Question for the node, and prints the answer. They are generated from the table in
// mqtt/operations/admin/operations/descriptor.h.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdio>
#include <functional>
#include <string>

#include "config/base/result.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "tools/skald/node_link.h"

namespace skald::tools {

/// Prints `text` with control characters escaped. On a terminal, table titles are printed in bold.
/// A title is a line in capitals that comes first or follows an empty line.
int print(const std::string& text);

/// The context of a running command. Its functions return the exit code.
struct Invocation {
  const AskFunction& ask;
  const Timer& timer;
  std::string program;  ///< prefix of error messages
  bool json = false;
  admin::ClusterStatus status{};  ///< the cluster's status, used to name nodes and ranges
  admin::Consent consent{};       ///< from the command line
  int error_code = 1;             ///< the exit code of fail()

  /// Sends the question to the node with `consent`, and prints the answer.
  int show(admin::Question question) const;
  int print_answer(const admin::Question& question, const admin::Answer& answer) const;
  int fail(const std::string& reason) const;
  /// Repeats a bulk deletion until it is complete. Its progress goes to standard error.
  template <class Question>
  Result<typename Question::Answer> ask_to_the_end(const Question& question) const {
    for (;;) {
      auto done = fetch(ask, question);
      if (!done || !done->more) return done;
      std::fputs(Question::view(*done, status).c_str(), stderr);
    }
  }
};

struct OperatorArguments {
  bool json = false;
  std::function<int(const Invocation&)> run;  ///< runs the parsed command; empty if there is none
  int error_code = 1;                         ///< the exit code of that command for any error
};

/// As for diff(1), whose exit code 1 means a difference.
inline constexpr int kErrorOfDiff = 2;

/// Adds the commands as subcommands of `to`. Each sets OperatorArguments::run when it is parsed.
/// Adding all takes 15 ms, so if `typed` is the first word of some, it adds only those.
void add_operator_commands(CLI::App& to, OperatorArguments& arguments,
                           const std::string& typed = {});

/// Runs the parsed command, prints its answer, and returns the exit code. `program` is the prefix
/// of error messages.
int run_operator(const OperatorArguments& arguments, const AskFunction& ask,
                 const std::string& program, const Timer& timer = {});

}  // namespace skald::tools
