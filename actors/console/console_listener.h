// The port of `skald console`: accepts a limited number of TLS connections to CAF's middleman.
//
// CAF's own doorman accepts every connection, keeps silent ones open, and makes a TLS context for
// each. This class allows kConnectionsMax connections. A further connection evicts the oldest that
// has not shown a certificate yet, or is refused if all have. New connections are rate-limited.
//
// Runs on the thread of the middleman.
#pragma once

#include <caf/actor_system.hpp>
#include <cstddef>
#include <cstdint>

#include "actors/net/admin_socket.h"
#include "config/base/result.h"

namespace skald::actors {

class ConsoleListener {
 public:
  static constexpr std::size_t kConnectionsMax = 8;
  static constexpr std::uint32_t kStrangersPerSecond = 20;

  /// Requires: `system` has the middleman and the OpenSSL module, with a certificate. `counters`
  /// must outlive this object.
  ConsoleListener(caf::actor_system& system, admin::SocketCounters& counters);
  ~ConsoleListener();
  ConsoleListener(const ConsoleListener&) = delete;
  ConsoleListener& operator=(const ConsoleListener&) = delete;

  /// Publishes `actor` to consoles on a free port of 127.0.0.1, and returns that port.
  Result<std::uint16_t> open(const caf::actor& actor);

 private:
  caf::actor_system& system_;
  caf::strong_actor_ptr middleman_;
};

}  // namespace skald::actors
