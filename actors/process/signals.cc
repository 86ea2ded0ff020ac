#include "actors/process/signals.h"

#include <csignal>

namespace skald::actors {

namespace {

sigset_t held() {
  sigset_t signals;
  sigemptyset(&signals);
  // Also block SIGRTMIN, SIGUSR1 and SIGUSR2, which kill the process by default. Operators may send
  // them out of habit, because other brokers use them.
  for (const int signal : {SIGTERM, SIGINT, SIGHUP,  //
                           SIGRTMIN, SIGUSR1, SIGUSR2}) {
    sigaddset(&signals, signal);
  }
  return signals;
}

}  // namespace

void hold_signals() {
  const sigset_t signals = held();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
}

int next_signal(std::chrono::milliseconds timeout) {
  const sigset_t signals = held();
  const auto ms = timeout.count();
  const timespec wait{ms / 1000, ms % 1000 * 1'000'000};
  const int signal = sigtimedwait(&signals, nullptr, &wait);
  return signal > 0 ? signal : 0;
}

bool told_to_end() {
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

}  // namespace skald::actors
