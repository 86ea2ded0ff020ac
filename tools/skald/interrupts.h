// While an Interrupts exists, Ctrl-C only asks the command to stop. So the command can end in
// order, and the console keeps running.
#pragma once

#include <signal.h>

namespace skald::tools {

class Interrupts {
 public:
  Interrupts() {
    has_come_ = 0;
    struct sigaction action{};
    action.sa_handler = [](int) { has_come_ = 1; };
    sigaction(SIGINT, &action, &before_);
  }
  ~Interrupts() { sigaction(SIGINT, &before_, nullptr); }
  Interrupts(const Interrupts&) = delete;
  Interrupts& operator=(const Interrupts&) = delete;

  bool has_come() const { return has_come_ != 0; }

 private:
  static inline volatile sig_atomic_t has_come_ = 0;
  struct sigaction before_{};
};

}  // namespace skald::tools
