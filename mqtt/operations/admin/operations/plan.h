// The plan of a command: its effects on named objects (P18; docs/internals/plans.md).
//
// Pure. A dry run answers it, the question before a loss shows it, and the journal records it.
// It never holds a secret.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/question.h"

namespace skald::admin {

struct Difference {
  std::string kind;                 ///< the kind of the object, such as "queue"
  std::string tenant;               ///< its tenant; empty if it belongs to the whole cluster
  std::string name;                 ///< its name
  std::string action;               ///< a verb, such as "add", "change", "delete" or "purge"
  std::vector<std::string> keys{};  ///< the changed values, such as "max_age_s = 60, was 5"
  std::string loss{};               ///< the messages that it erases, or the clients that it closes
  SKALD_RECORD(kind, tenant, name, action, keys, loss)

  /// Such as "change queue acme/jobs", escaped.
  std::string title() const;
  void add_loss(const std::string& more) { loss += (loss.empty() ? "" : "; ") + more; }
};

struct Differences {
  std::vector<Difference> differences{};  ///< the effects, one for each object
  std::vector<std::string> notes{};       ///< warnings and findings for the operator
  bool more = false;                      ///< repeat the request to go on
  bool needs_yes = false;  ///< the command would lose something, so it is refused without `yes`
  std::string id{};        ///< of a dry run: pass it as `plan` to confirm only this plan
  SKALD_RECORD(differences, notes, more, needs_yes, id)

  /// For people.
  std::string text() const;
};

/// An object's values by their keys, as people read them. A key that is absent has no value.
using Values = std::map<std::string, std::string>;
/// Gives `effect` the action and the keys that lead from `before` to `after`; nullopt means that
/// the object does not exist. Returns false if they are equal.
bool compare(const std::optional<Values>& before, const std::optional<Values>& after,
             Difference& effect);

/// Fails unless each "KEY=VALUE" that the author of an edit has seen is among the present values.
Status check_seen(const std::vector<std::string>& seen, const Values& present);

/// Returns the answer that takes the place of the execution, if any: the plan for a dry run, or a
/// refusal because the consent does not cover it.
std::optional<Answer> answer_instead(Differences plan, const Consent& consent);

/// One line for each effect. Objects with equal effects share a line of up to `most` bytes, and a
/// longer effect takes several.
std::vector<std::string> lines_of(const std::vector<Difference>& effects, std::size_t most);

/// The error for a queue or stream that does not exist.
Error lack_of(std::string_view kind, const std::string& name);
inline constexpr const char* kNotObeyedYet = "not all nodes obey it yet; `status` tells why";

/// "1 message", "2 messages".
std::string count_text(std::uint64_t count, const char* noun);

}  // namespace skald::admin
