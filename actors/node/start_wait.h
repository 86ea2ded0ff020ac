// Lets a start wait for what may still come: a name, an address, a peer, a disk that accepts writes
// (design.md, P17). Only what a person must change ends a start, since systemd does not repeat it.
//
// Owned by the node's main thread. No client is served meanwhile, so a stop signal ends the process
// at once, with exit code 0.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "actors/net/listening_socket.h"
#include "actors/process/service_manager.h"
#include "actors/state/node_state.h"
#include "config/base/result.h"

namespace skald::actors {

class StartWait {
 public:
  /// `meanwhile` is called several times a second during retry().
  StartWait(WaitsFor& reason, ServiceManager& manager, std::function<void()> meanwhile)
      : reason_(reason), manager_(manager), meanwhile_(std::move(meanwhile)) {}

  /// Tells the service manager the present reason, and rarely the log. Call it several times a
  /// second while the node waits.
  void go_on();
  /// The node waits no longer.
  void end() { reason_.set(told_ = {}); }
  /// Repeats `attempt` each second while `may_pass` holds for its error. Returns the last outcome.
  /// `what` completes "waiting for".
  auto retry(auto attempt, bool (*may_pass)(const Error&) = net::lacks_address,
             const char* what = "an address") {
    for (std::string reason;;) {
      auto result = attempt();
      if (result && !reason.empty()) end();
      if (result || !may_pass(result.error())) return result;
      wait_after(what, result.error(), reason);
    }
  }
  /// Returns once the cluster port's `host` is an address, or a name that has one.
  void resolve(const std::string& host);

 private:
  void pause(std::uint64_t ms);
  /// `reason` is that of the attempt before, and becomes the present one.
  void wait_after(const char* what, const Error& error, std::string& reason);

  WaitsFor& reason_;
  ServiceManager& manager_;
  const std::function<void()> meanwhile_;
  std::string told_;
  std::uint64_t told_us_ = 0;
};

}  // namespace skald::actors
