// The open calls that carry frames on one connection to another node, in both directions.
//
// In Cap'n Proto's protocol, a Call is answered by a Return, and that by a Finish. Each separate
// packet would wake the other node. So a Finish waits for our next call, and a Return for the next
// tick, unless the caller is short of room.
//
// A pure value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "gossip/link_flow.h"

namespace skald::gossip {

/// Numbers a call on its connection.
using QuestionId = std::uint32_t;
/// Our calls have this bit. The library takes the lowest free numbers for its own calls, and
/// reserves the highest bit.
inline constexpr QuestionId kOwnQuestion = 1U << 30;

class OpenCalls {
 public:
  /// Beyond this many calls without a Return, frames wait and later share larger calls.
  static constexpr std::size_t kUnderWayMax = 256;
  /// We answer at once when more calls or bytes than this wait, and with our next call from half as
  /// many calls on.
  static constexpr std::size_t kUnansweredCalls = 32;
  static constexpr std::size_t kUnansweredBytes = 128 << 10;

  /// The Returns and Finishes that this node sends with one write to the socket.
  struct Answers {
    std::vector<QuestionId> returns;
    std::vector<QuestionId> finishes;
  };

  bool is_full() const { return under_way_.size() >= kUnderWayMax; }
  bool has_under_way() const { return !under_way_.empty(); }
  /// When the oldest frame of a call without a Return was queued; ~0 if there is none.
  std::uint64_t oldest_us() const;

  QuestionId call(const LinkFlow::Call& flow, std::uint64_t queued_us);
  /// Takes the Return of one of our calls. Returns nullopt if there is no such call.
  std::optional<LinkFlow::Call> returned(QuestionId question);
  /// Takes a call of the other node whose frames have `bytes`. Returns true if it is due at once.
  bool called(QuestionId question, std::size_t bytes, bool is_pressing);
  /// `calls`: the write has a call of ours. `is_due`: it is a tick, or called() has said so.
  Answers take_answers(bool calls, bool is_due);

 private:
  struct Call {
    QuestionId question = 0;
    std::uint64_t queued_us = 0;
    LinkFlow::Call flow;
  };

  std::uint32_t calls_made_ = 0;
  std::vector<Call> under_way_;
  Answers waiting_;
  std::size_t unanswered_bytes_ = 0;
};

}  // namespace skald::gossip
