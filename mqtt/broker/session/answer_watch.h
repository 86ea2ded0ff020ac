// Detects an answer that the broker has owed a client for too long. It compares periodic samples,
// so that no packet needs a time stamp.
//
// It does no I/O. Each connection has one watch for each kind of answer.
#pragma once

#include <cstdint>
#include <optional>

namespace skald::session {

class AnswerWatch {
 public:
  /// Takes a sample, and returns how long (at least) the client has been waiting for the same
  /// answer. `owed` identifies the pending answer, if there is one. `now` may be in any unit.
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
