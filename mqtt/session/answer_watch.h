// Tells an answer that the broker has owed a client for too long. It compares what it sees at each
// look, so that no packet pays for a time stamp.
//
// Pure. One for each connection and kind of answer.
#pragma once

#include <cstdint>
#include <optional>

namespace skald::session {

class AnswerWatch {
 public:
  /// `owed`: a number that changes with each answer; absent: none is owed. `now`: in any unit.
  /// Returns how long the same answer has been owed at least.
  std::uint32_t look(std::optional<std::uint32_t> owed, std::uint32_t now) {
    if (!owed || owed != owed_) since_ = now;
    owed_ = owed;
    return now - since_;
  }

 private:
  std::optional<std::uint32_t> owed_;
  std::uint32_t since_ = 0;
};

}  // namespace skald::session
