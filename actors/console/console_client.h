// The client with which `skald console` sends questions to a node's ConsoleGateway.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "config/base/result.h"
#include "mqtt/operations/admin/operations/debugging.h"

namespace skald::actors {

class ConsoleClient {
 public:
  /// Connects to the gateway that the node has opened. Times out after a few seconds.
  static Result<std::unique_ptr<ConsoleClient>> connect(const admin::ConsoleOpen& to);
  virtual ~ConsoleClient() = default;
  ConsoleClient(const ConsoleClient&) = delete;
  ConsoleClient& operator=(const ConsoleClient&) = delete;

  /// Fails if the node has exited or does not answer in time.
  virtual Result<admin::Answer> ask(admin::Question question) = 0;
  /// True if the gateway is gone, and the caller must reconnect.
  virtual bool lost() const = 0;

 protected:
  ConsoleClient() = default;
};

}  // namespace skald::actors
