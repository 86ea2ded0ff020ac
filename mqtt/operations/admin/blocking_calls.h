// The calls of an operation that takes many steps, on a thread of its own. Each blocks until it
// has its answer, a minute has passed, or the node stops.
#pragma once

#include <cstdint>

#include "mqtt/access/records/command.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::admin {

class BlockingCalls {
 public:
  /// Asks the node as `skald ctl` does.
  virtual Result<Answer> ask(const Question& question) = 0;
  /// Returns when the changes are in effect on all nodes.
  virtual Status commit(records::Changes changes) = 0;
  /// Returns false if the node stops.
  virtual bool pause(std::uint64_t ms) = 0;

 protected:
  ~BlockingCalls() = default;
};

}  // namespace skald::admin
