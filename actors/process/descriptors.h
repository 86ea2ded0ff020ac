// Divides the process's file descriptors. Every other user has a fixed part, and clients get the
// rest, so that no number of clients can keep a database from opening its files.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skald::config {
struct Options;
}

namespace skald::actors {

struct DescriptorBudget {
  /// Raises the process's limit as far as the system allows, and divides it.
  static DescriptorBudget of_process();

  /// What remains for clients. Of `started`, the options count that need a restart; of `in_force`,
  /// the sinks, bridges and services.
  std::uint64_t clients(std::size_t loops, const config::Options& started,
                        const config::Options& in_force) const;

  std::uint64_t limit = 0;
  std::uint64_t database_files = 0;    ///< that each of the four databases keeps open
  std::uint64_t http_connections = 0;  ///< on `admin.port`
  std::uint64_t guests = 0;  ///< connections to the port for nodes that are still in the handshake
};

}  // namespace skald::actors
