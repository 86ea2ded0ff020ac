// Records operators' requests in the journal, and makes their lines for the log. Use it only on the
// control loop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/setup/edits.h"
#include "mqtt/state/journal/buffer.h"

namespace skald::admin {

class AuditLog {
 public:
  /// All three must outlive this object. The caller logs `lines`, and empties it.
  AuditLog(const Node& node, journal::Buffer& entries, std::vector<std::string>& lines)
      : node_(node), entries_(entries), lines_(lines) {}

  /// Call it before the request runs, so that it is logged even if it is never answered. `tenant`
  /// is that of the token. If it returns an event, pass that to outcome().
  std::optional<journal::Event> request(const Question& question, const std::string& by,
                                        const std::string& tenant);
  /// A command with effects is recorded by those, and any other request by its parameters.
  void outcome(journal::Event request, const Answer& answer);
  /// Records the edits of the node's files that have taken effect.
  void edits(const setup::Edits& edits);

 private:
  void add(const journal::Event& request, const std::vector<Difference>& effects);

  const Node& node_;
  journal::Buffer& entries_;
  std::vector<std::string>& lines_;
  int reloads_ = 0;               // the commands that are under way
  std::vector<Difference> held_;  // the edits of that time, which their plans may have, too
};

}  // namespace skald::admin
