// Paces a balancer's commands: one at a time per range, and only after the command has been in the
// plan for a while.
//
// Plans are based on gossip, which is always slightly stale. So a command is delayed by
// `delay_us`, to let transient states such as an election or a snapshot transfer pass. If the
// balancer keeps proposing a command that was already sent, it is repeated with exponential
// backoff.
//
// Pure. There is one Pace per balancer and store. For each range, it remembers only the command
// that is currently planned and the command that was last sent.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "balancers/view.h"
#include "kv/timing.h"

namespace skald::balancers {

class Pace {
 public:
  explicit Pace(std::uint64_t delay_us) : delay_us_(delay_us) {}

  /// Returns the commands of `plan` that should be sent now. Commands that go to a range's leader
  /// are skipped unless this node leads that range.
  std::vector<Command> due(std::vector<Command> plan, const View& view, std::uint64_t now_us);
  /// Records that the range has answered its last command. A different command may then be sent
  /// without waiting for the last one to time out.
  void answered(RangeId range);

 private:
  struct Wanted {
    Command command;
    std::uint64_t since_us = 0;
  };
  struct Asked {
    Command command;
    std::uint64_t at_us = 0;
    std::uint64_t wait_us = timing::kBalanceAgainUs;
    bool is_answered = false;
  };

  bool may_leave(const Command& command, std::uint64_t now_us);

  std::uint64_t delay_us_;
  std::map<RangeId, Wanted> wanted_;
  std::map<RangeId, Asked> asked_;
};

}  // namespace skald::balancers
