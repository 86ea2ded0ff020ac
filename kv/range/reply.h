// The reply to a request to a range.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kv/range/descriptor.h"

namespace skald::range {

enum class Outcome : std::uint8_t {
  kDone,       ///< `bytes` is the machine's reply
  kUnknown,    ///< leadership was lost: resend in order, with the same sequence numbers
  kNotLeader,  ///< refused; ask `leader`
  /// Not applied, because the sender's view of the range is outdated. The sender must update its
  /// routing from `descriptors`, and ask the range for the channel's next sequence number.
  kStaleEpoch,
  kNewerEpoch,  ///< refused: the request has a newer range epoch than this replica; retry
  kGap,         ///< not applied: `next_seq` must come first
  kTooOld,      ///< applied so long ago that its reply is gone
  kEnded,       ///< the liveness epoch has ended
  kTooMany,     ///< the liveness epoch has too many command channels
  kBusy,        ///< refused, retry later: overloaded, transferring, or a change in progress
  kLevel,       ///< the range does not allow the command's format level yet
  kInvalid,     ///< the request makes no sense for this range
  kTimedOut,  ///< a new voter did not catch up or write the trial entry in time; it stays a learner
  kNoRange,   ///< this store has no such range
  kTooLarge,  ///< refused for good; send an empty command instead, to use up the sequence number
};

struct Reply {
  Outcome outcome = Outcome::kDone;
  std::string bytes;
  std::uint64_t next_seq = 0;
  StoreId leader;                       ///< 0: not known
  std::vector<Descriptor> descriptors;  ///< the range, and ranges that were just split from it
};

const char* describe(Outcome outcome);

}  // namespace skald::range
