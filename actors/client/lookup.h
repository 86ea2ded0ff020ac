// Finds the addresses of a host without blocking the thread.
//
// The system's resolver may take half a minute when the network is down. It runs in threads of the
// C library, which need no shutdown.
#pragma once

#include <netdb.h>
#include <sys/socket.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/endpoint.h"

namespace skald::actors {

struct SocketAddress {
  sockaddr_storage address{};
  socklen_t size = 0;
};

class Lookup {
 public:
  using Answer = Result<std::vector<SocketAddress>>;

  Lookup();
  ~Lookup();
  Lookup(const Lookup&) = delete;
  Lookup& operator=(const Lookup&) = delete;

  /// Starts a lookup, replacing any earlier one.
  void start(const config::Endpoint& to);
  bool running() const { return question_ != nullptr; }
  /// Returns the answer if it has arrived. Each answer is returned only once.
  std::optional<Answer> take();
  void abandon();

 private:
  struct Question;

  std::unique_ptr<Question> question_;
};

}  // namespace skald::actors
