// When a balancer's command leaves: one at a time for each range, and not before it has been wanted
// for a while.
//
// A plan rests on what nodes have told each other, which is always a little old. `patience_us` lets
// a passing state pass: a leader that is just being elected, a snapshot that is on its way. What is
// still wanted after it was carried out waits twice as long each time.
//
// Pure. One a balancer and store. Bound: one entry for each range that is led here.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "balancers/view.h"
#include "kv/timing.h"

namespace skald::balancers {

class Pace {
 public:
  explicit Pace(std::uint64_t patience_us) : patience_us_(patience_us) {}

  /// Those of `plan` that are to leave now. Commands for a leader leave only on its node.
  std::vector<Command> due(std::vector<Command> plan, const View& view, std::uint64_t now_us);
  /// The range has answered. Without an answer the command is given up after a while.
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

  std::uint64_t patience_us_;
  std::map<RangeId, Wanted> wanted_;
  std::map<RangeId, Asked> asked_;
};

}  // namespace skald::balancers
