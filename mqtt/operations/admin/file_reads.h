// Asks Executor::process to read and check the node's files, as a reload would, and to take none.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/setup/merge.h"

namespace skald::admin {

/// Only the node itself asks it.
struct ReadFiles {
  static constexpr OperationInfo kInfo{.name = "read_files"};

  /// If false, a broken file counts as a failed reload.
  bool is_dry_run = false;
};

struct FilesRead {
  config::Options options;
  auth::DirectoryRef users;
  setup::Author author;
  std::map<std::string, std::string> digests{}, old_digests{};  ///< see ReloadOutcome

  std::vector<FieldRef> fields() { return {}; }
};

}  // namespace skald::admin
