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

  /// The number of descriptors for MQTT clients. `started` gives the options that need a restart,
  /// and `in_force` the present sinks, bridges and login services.
  std::uint64_t clients(std::size_t loops, const config::Options& started,
                        const config::Options& in_force) const;

  std::uint64_t limit = 0;
  std::uint64_t database_files = 0;    ///< that each of the four databases keeps open
  std::uint64_t http_connections = 0;  ///< on `admin.port`
  std::uint64_t guests = 0;  ///< connections to the port for nodes that are still in the handshake
};

}  // namespace skald::actors
