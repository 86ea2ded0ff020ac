// Reports the node's state to a service manager (systemd), by its datagram protocol, sd_notify(3).
//
// Owned by the node's main thread. Without a socket, all functions do nothing, so the node behaves
// the same whether it is started by hand or as a service.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

namespace skald::actors {

/// The settings that the service manager passes in environment variables. The code in tools/ reads
/// them.
struct Supervision {
  std::string socket;             // NOTIFY_SOCKET: a path, or '@' and an abstract name; empty: none
  std::uint64_t watchdog_us = 0;  // WATCHDOG_USEC, when it is for this process; 0: none
};

class ServiceManager {
 public:
  /// It starts the node again after the exit code 75. Set before any thread exists.
  static inline bool restarts = false;
  /// The exit code after an orderly stop. Any thread may set it.
  static inline std::atomic<int> exit_code = 0;

  explicit ServiceManager(const Supervision& supervision);
  ~ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  void ready() { tell("READY=1\nSTATUS=serving"); }
  /// Shows `reason` in `systemctl status`, until the next ready().
  void waits(const std::string& reason) { tell("STATUS=" + reason); }
  void reloading();
  void stopping() { tell("STOPPING=1\nSTATUS=stopping"); }
  /// Reports that the node is alive, at most three times per watchdog interval.
  void alive();

 private:
  void tell(std::string_view state);

  std::string socket_;
  std::uint64_t every_us_;  // minimum time between watchdog notifications; 0: no watchdog
  std::uint64_t told_us_ = 0;
  int fd_ = -1;
};

}  // namespace skald::actors
