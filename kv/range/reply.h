// The reply to a request to a range.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kv/range/descriptor.h"

namespace skald::range {

enum class Outcome : std::uint8_t {
  kDone,  ///< success; Reply::bytes holds the state machine's reply, if any
  /// The command may or may not be applied, because leadership was lost. The sender must resend its
  /// commands in order, with the same sequence numbers.
  kUnknown,
  kNotLeader,  ///< this replica is not the leader; send the request to Reply::leader
  /// Not applied, because the sender's view of the range is outdated. The sender must update its
  /// routing from `descriptors`, and ask the range for the channel's next sequence number.
  kStaleEpoch,
  kNewerEpoch,  ///< refused: the request has a newer range epoch than this replica; retry
  kGap,         ///< not applied: the command numbered Reply::next_seq must come first
  kTooOld,      ///< applied so long ago that its reply is gone
  kEnded,       ///< the liveness epoch has ended
  kTooMany,     ///< the liveness epoch has too many command channels
  /// Refused for now, so retry later. The range is overloaded, or is changing its leader or
  /// members.
  kBusy,
  kLevel,     ///< the range does not allow the command's format level yet
  kInvalid,   ///< the request makes no sense for this range
  kTimedOut,  ///< a new voter did not catch up or write the trial entry in time; it stays a learner
  kNoRange,   ///< this store has no such range
  /// The command is too large ever to be accepted. The sender must use up its sequence number by
  /// sending an empty command instead.
  kTooLarge,
};

struct Reply {
  Outcome outcome = Outcome::kDone;
  std::string bytes;
  std::uint64_t next_seq = 0;
  StoreId leader;  ///< the store of the range's leader, or 0 if unknown
  /// Routing information in some replies: the range's descriptor, possibly followed by that of the
  /// range most recently split from it.
  std::vector<Descriptor> descriptors;
};

const char* describe(Outcome outcome);

}  // namespace skald::range
