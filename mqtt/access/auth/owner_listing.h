// Brings the names of one node's files into the records of their owners (owners.h).
//
// Pure. A pass compares the files with the records, in slices. A slice is repeated until it needs
// no change, so a write that fails needs no further care.
#pragma once

#include <string>

#include "config/base/ids.h"
#include "mqtt/access/auth/directory.h"

namespace skald::auth {

using IsFormerNode = absl::FunctionRef<bool(NodeId)>;

/// Lets the record of this name follow the files of `node`.
void follow_files(const Directory& users, std::string_view name, NodeId node,
                  IsFormerNode is_former, Owners& owners);

class OwnerListing {
 public:
  /// Begins a pass that also finds the names that this node, or a former one, no longer lists.
  void begin() { *this = {}; }
  /// Begins a pass over this node's names if another node may have dropped one of them. Returns
  /// true if a pass is under way.
  bool is_due(const records::Table& table);
  /// Appends the changes of the next slice. Returns true at the end of the pass.
  bool step(const Directory& users, NodeId node, IsFormerNode is_former, records::Changes& changes);

 private:
  enum class Phase : std::uint8_t { records, files, done };

  Phase phase_ = Phase::records;
  std::string from_;
  std::string news_;  // owners_news() when the pass over the files began
};

}  // namespace skald::auth
