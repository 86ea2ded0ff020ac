// The calls by which the admin actor reads and writes one queue or stream through the first loop.
// They never leave the node.
#pragma once

#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/setup/plan.h"

namespace skald::admin {

struct Described {
  setup::State state;
  std::uint64_t version = 0;  ///< 0 if it does not exist

  std::vector<FieldRef> fields() { return {}; }
};

struct DescribeDeclared {
  static constexpr OperationInfo kInfo{.name = "describe_declared"};

  setup::Id id;
};

/// Takes the step. Unless that deletes, it fails with setup::kChangedMeanwhile if the definition
/// has another version. A dry run is only checked.
struct WriteDeclared {
  static constexpr OperationInfo kInfo{.name = "write_declared"};

  setup::Step step;
  std::uint64_t version = 0;
};

}  // namespace skald::admin
