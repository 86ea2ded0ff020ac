// The operations (operation.h) on the list of problems.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/operation.h"

namespace skald::problem {
class Watch;
}

namespace skald::admin {

struct Problems {
  std::vector<ProblemInfo> problems;  ///< the problems, the errors first, and muted ones last
  bool more = false;                  ///< there are more rows
  SKALD_RECORD(problems, more)
};

struct ListProblems {
  using Answer = Problems;
  static constexpr OperationInfo kInfo{
      .name = "problems",
      .help = "what is wrong in the cluster, and what to do; with an error, the exit code is 1",
      .details = "It needs no quorum. A tenant's token gets only the problems of its tenant.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {.needs = Handler::nothing}};

  std::string tenant{};
  std::string kind{};
  std::uint64_t limit = kRowsUsual;

  Parameters parameters();
  Status check() const;
  Problems answer(const problem::Watch& watch) const;
  static std::string view(const Problems& answer, const ClusterStatus& status);
};

/// One line: severity, kind, subject and detail.
std::string line_of(const ProblemInfo& problem);
/// Adds the first problems to the status, and sets the flags of its nodes that follow from them.
void add_problems(const problem::Watch& watch, ClusterStatus& status);

struct ProblemKind {
  std::string kind;      ///< its name. One of problem_kinds()
  std::string severity;  ///< one of "error" or "warning"
  std::string subject;   ///< the things that can have this problem
  std::string listed;    ///< when it is listed
  std::string effect;    ///< its effect on users
  std::string check;     ///< how to confirm it
  std::string advice;    ///< how to mend it
  SKALD_RECORD(kind, severity, subject, listed, effect, check, advice)
};

struct ProblemKinds {
  std::vector<ProblemKind> kinds;  ///< the kinds of problems
  SKALD_RECORD(kinds)
};

struct ExplainProblem {
  using Answer = ProblemKinds;
  static constexpr OperationInfo kInfo{
      .name = "explain",
      .help = "a kind of problem: what users notice, how to confirm it, and what to do",
      .role = config::Role::read,
      .confinement = Confinement::by_function,
      .handler = {.needs = Handler::nothing}};

  std::string kind{};

  Parameters parameters() {
    return {{"kind", one_of(&kind, problem_kinds()), "[kind]", "all kinds if absent"}};
  }
  Status check() const;
  static Status confine(const std::string&) { return {}; }
  ProblemKinds answer() const;
  /// The entries of docs/reference/problems.md.
  static std::string view(const ProblemKinds& answer, const ClusterStatus& status);
};

/// Names the problems of a mute.
struct SomeProblems {
  std::string kind{};
  std::string subject{};
  std::string tenant{};

  Parameters parameters();
  Status check() const;
};

struct MuteProblem : SomeProblems {
  static constexpr OperationInfo kInfo{.name = "mute",
                                       .help = "keep a problem from alarming anybody, for a time",
                                       .details = "It stays in the list and in the journal.",
                                       .role = config::Role::operate};

  std::string duration = "1h";

  Parameters parameters();
  Status check() const;
};

struct UnmuteProblem : SomeProblems {
  static constexpr OperationInfo kInfo{
      .name = "unmute", .help = "end a mute", .role = config::Role::operate};
};

}  // namespace skald::admin
