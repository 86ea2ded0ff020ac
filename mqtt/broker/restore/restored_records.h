// The records that a restore gives to the new cluster.
#pragma once

#include <vector>

#include "kv/range/state_machine.h"

namespace skald::broker {

struct RestoredRecords {
  std::vector<range::Write> inbox;
  std::vector<range::Write> dist;
  std::vector<std::string> replaced{};  ///< the queues and streams that the file has changed
};

}  // namespace skald::broker
