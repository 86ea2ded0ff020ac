// Descriptor: an operation (operation.h) without its type, for code that treats all alike.
//
// Descriptors are immutable, so any thread may read them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/plan.h"

namespace skald::admin {

struct DiffSetUp;

/// The part of the asked node that makes an operation's plan.
enum class PlannedBy : std::uint8_t {
  nobody,    ///< it changes nothing
  planning,  ///< make_plan()
  records,   ///< it follows from the changes of the records
  set_up,    ///< run_set_up(), from the steps of its definitions
  itself,    ///< it counts in pages, and has effects()
};

template <class Q>
constexpr PlannedBy planned_by() {
  if (!Q::kInfo.is_command() || std::is_same_v<Q, DiffSetUp>) return PlannedBy::nobody;
  if (requires { &Q::effects; }) return PlannedBy::itself;
  if (Q::kInfo.handler.way == Handler::records) return PlannedBy::records;
  return Q::kInfo.handler.way == Handler::set_up ? PlannedBy::set_up : PlannedBy::planning;
}

/// Its functions require values of the same types as `question` and `answer`.
struct Descriptor : OperationInfo {
  const char* task;   ///< the title of its Task
  Question question;  ///< a question with default parameters
  Answer answer{};    ///< an empty answer
  PlannedBy planned_by = PlannedBy::nobody;
  /// With those of Consent, if it has a plan.
  Parameters (*parameters)(Question&) = nullptr;
  Status (*check)(Question&) = [](Question&) { return Status(); };
  /// Restricts the question to `tenant`, or fails if it names another. Null if the operation is
  /// forbidden to a tenant's token.
  Status (*confine)(Question&, const std::string& tenant) = nullptr;
  /// Null if a single actor gives the whole answer.
  void (*merge)(Answer& whole, Answer& part, const Question&) = nullptr;
  void (*finish)(Answer& whole, const Question&) = nullptr;
  /// Null if the answer does not say which nodes gave it.
  void (*set_scope)(Answer&, Scope) = nullptr;
  /// Null unless it is planned by itself.
  std::vector<Difference> (*effects)(const Answer&, const Question&) = nullptr;
  /// Null if the answer is Done, or is never shown; see text_of().
  std::string (*view)(const Answer&, const ClusterStatus&) = nullptr;

  /// Formats the answer for people. It may also be Done, or a plan.
  std::string text_of(const Answer& answer, const ClusterStatus& status) const;
};

/// All operations, in the order of catalog.h.
const std::vector<Descriptor>& descriptors();
const Descriptor& descriptor_of(const Question& question);
/// Returns null if no descriptor has this name.
const Descriptor* find_descriptor(std::string_view name);

/// True if the command is only to tell what it would do.
bool is_dry_run(const Question& question);

/// Gives empty parameters their defaults (Parameter::if_empty), and validates the question,
/// its bounds first. The error is worded for the operator.
Status prepare(Question& question);

}  // namespace skald::admin
