// Models the retained message of each tenant and topic as a register. A retained publish writes the
// register, and a SUBSCRIBE reads it.
//
// A read returns the first retained delivery of the topic after the SUBSCRIBE. It returns "empty"
// if the history reaches `readend` without a retained or live message of the topic on that
// subscription. The read lasts from sending the SUBSCRIBE to that delivery or `readend`.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/chaos/checker/model.h"

namespace skald::checker {

struct Write {
  std::uint32_t message = kNone;
  std::uint64_t invoke = 0;
  std::uint64_t end = kForever;  // time of the ack, or kForever if the outcome is unknown
  bool empty = false;
};

struct Read {
  std::uint32_t message = kNone;  // kNone: nothing was retained
  std::uint64_t start = 0;
  std::uint64_t end = 0;
  std::uint32_t sub = kNone;    // index of the `sub` event that began the read
  std::uint32_t event = kNone;  // index of the `deliver` or `readend` event that ended it
};

struct Register {
  std::uint32_t topic = kNone;
  std::vector<Write> writes;  // sorted by invoke
  std::vector<Read> reads;
  bool expires = false;  // true if any of the written messages has an expiry
};

/// One register for each topic that got a publish with the retain flag.
std::vector<Register> collect_registers(const Model& model, Report& report);

/// Compares the last delivery of each register to each connection with its last read.
void check_last_values(const Model& model, const std::vector<Register>& registers, Report& report);

/// Checks that no read returns a will that a newer client's message has outdated (I8, wills.cc).
void check_outdated_wills(const Model& model, const Register& r, Report& report);

}  // namespace skald::checker
