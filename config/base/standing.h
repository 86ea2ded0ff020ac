// How a node's data directory stands to those of its cluster, after disks were reset to snapshots
// (docs/internals/damage.md#rollbacks).
#pragma once

#include <cstdint>
#include <string>

namespace skald {

/// Unless it is `current`, the node is *apart*: it neither votes, acks nor serves.
enum class Standing : std::uint8_t {
  current,
  outdated,  ///< it has forgotten votes and acks, and asks for a rebuild
  ahead,     ///< it has committed what its leader lacks, and waits for a person
};

struct Finding {
  Standing standing = Standing::current;
  std::string proof{};  ///< worded for operators

  /// Continues a sentence that begins with the directory. Requires: it is not `current`.
  std::string describe() const {
    return standing == Standing::outdated
               ? "is an outdated data directory: " + proof
               : "has acknowledged changes that the other nodes have lost: " + proof +
                     ". Choices: to keep them, stop all other nodes, run `skald ctl recover` "
                     "here, and empty the others; or, to keep what the others have taken since, "
                     "stop this node and empty its data directory";
  }
};

}  // namespace skald
