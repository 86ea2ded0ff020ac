#include "actors/node/start_wait.h"

#include <chrono>
#include <cstdlib>
#include <thread>

#include "actors/client/lookup.h"
#include "actors/process/log.h"
#include "actors/process/logging.h"
#include "actors/process/signals.h"
#include "kv/timing.h"
#include "mqtt/node/lifecycle.h"

namespace skald::actors {

void StartWait::go_on() {
  const std::string reason = reason_.get();
  if (told_to_end()) {
    log_warning("asked to stop before this node began to serve; {}", reason);
    write_last_lines();
    std::_Exit(0);
  }
  manager_.alive();
  if (reason.empty()) return;
  const std::uint64_t now_us = Clock::monotonic_us();
  if (reason != told_) {
    manager_.waits(told_ = reason);
    told_us_ = now_us;
  } else if (now_us - told_us_ >= timing::kRemindOfStartUs) {
    log_warning("this node does not serve yet: {}", reason);
    told_us_ = now_us;
  }
}

void StartWait::pause(std::uint64_t ms) {
  go_on();
  meanwhile_();
  std::this_thread::sleep_for(std::chrono::milliseconds(ms));
}

void StartWait::wait_after(const char* what, const Error& error, std::string& reason) {
  const std::string now =
      fmt::format("waiting for {}: {}; trying again every second", what, error.message);
  if (std::exchange(reason, now) != now) log_warning("{}", reason);
  reason_.set(reason);
  const std::uint64_t again_us = Clock::monotonic_us() + timing::kStartAgainUs;
  while (Clock::monotonic_us() < again_us) pause(timing::kClusterTickMs);
}

/// A silent name server takes long, so the question must not block this thread.
void StartWait::resolve(const std::string& host) {
  if (config::is_address(host)) return;
  const auto ask = [&]() -> Status {
    Lookup lookup;
    for (lookup.start({host, 0});; pause(node::kStartPollMs)) {
      if (const auto answer = lookup.take())
        return *answer ? Status() : Error{"[cluster] " + answer->error().message};
    }
  };
  static_cast<void>(retry(ask, [](const Error&) { return true; }));
}

}  // namespace skald::actors
