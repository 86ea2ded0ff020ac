// Deduplicates and orders the commands that a range receives. For each command channel (the stream
// of commands from one event loop), it remembers the latest sequence numbers and replies (design.md
// section 5, "Command channels").
//
// This is part of a range's replicated state. Every replica calls check() before it applies a
// command, and record() afterwards. The rules are:
// * A retried command gets its original reply, and is not applied again.
// * A command is refused while an earlier command of its channel is missing.
// * Once the sender's liveness epoch has ended, its commands are always refused.
//
// A channel is pipelined: up to kChannelWindow of its commands may be unanswered. That many replies
// are kept, because a change of leader can lose all of them.
//
// Bounds: kMaxChannelsPerEpoch channels for each epoch that has not ended, kChannelWindow replies
// for each channel, and one number for each node that ever had an epoch here. The state machine
// limits the size of a reply.
#pragma once

#include <cstdint>
#include <flat_map>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "config/base/result.h"
#include "kv/range/state_machine.h"
#include "kv/store/data_types.h"

namespace skald::range {

inline constexpr std::size_t kMaxChannelsPerEpoch = 4096;
inline constexpr std::size_t kChannelWindow = 64;

class CommandChannels {
 public:
  enum class Verdict : std::uint8_t {
    apply,     // the next command of its channel
    answered,  // repeats one of the last kChannelWindow commands; Check::reply has its reply
    stale,     // a duplicate so old that its reply is gone; the sender should already have it
    gap,       // an earlier command is missing: refused, must be proposed again in order
    ended,     // the sender's liveness epoch has ended
    too_many,  // the epoch already has kMaxChannelsPerEpoch channels
  };
  struct Check {
    Verdict verdict = Verdict::apply;
    // The original reply, if the verdict is `answered`. Valid until the next record() or
    // end_epoch().
    std::string_view reply;
  };

  /// Decides what to do with command `seq` of `channel`. The first command of a channel is 1.
  Check check(const CommandChannelId& channel, std::uint64_t seq) const;

  /// Remembers that the command was applied. Requires: check(channel, seq) returned apply.
  void record(const CommandChannelId& channel, std::uint64_t seq, std::string_view reply);

  /// Forgets the channels of the epoch. Refuses this epoch and all earlier ones of its node from
  /// now on.
  void end_epoch(LivenessEpoch epoch);

  bool has_ended(LivenessEpoch epoch) const;
  /// Returns the node's most recently ended liveness epoch, or 0 if none has ended.
  EpochNumber ended(NodeId node) const;
  const std::map<NodeId, EpochNumber>& ended() const { return ended_; }
  /// The epochs that have channels here.
  std::vector<LivenessEpoch> epochs() const;
  /// The sequence number that the channel's next command must have.
  std::uint64_t next(const CommandChannelId& channel) const;
  std::size_t size() const { return channels_.size(); }

  /// Adds the records that have changed since the last call to `batch`. Each reply has a record of
  /// its own, so a command rewrites only one small record.
  void take_changes(store::Space space, store::DataBatch& batch);
  /// Returns the whole state as records to store, sorted by key. The child of a split starts with
  /// them.
  std::vector<std::pair<std::string, std::string>> pieces() const;
  /// Loads one stored record. Requires: records are loaded in key order.
  Status load(std::string_view key, std::string_view value);

  bool operator==(const CommandChannels& other) const {
    return channels_ == other.channels_ && ended_ == other.ended_;
  }

 private:
  /// A channel's last applied sequence number and its most recent replies. The reply to command n
  /// is in replies[(n - 1) % kChannelWindow].
  struct Last {
    std::uint64_t seq = 0;
    std::vector<std::string> replies;

    bool operator==(const Last&) const = default;
  };
  struct Changed {
    std::uint64_t since = 0;     ///< commands after this sequence number are not stored yet
    std::size_t slots_gone = 0;  ///< number of reply slots to erase, if the channel was deleted
  };

  std::size_t channels_of(LivenessEpoch epoch) const;
  Status load(const CommandChannelId& channel, std::size_t slot, std::uint64_t seq,
              std::string_view reply);

  std::map<CommandChannelId, Last> channels_;
  std::map<NodeId, EpochNumber> ended_;  // each node's newest epoch that has ended
  std::flat_map<CommandChannelId, Changed>
      changed_channels_;  // changed since the last take_changes()
  std::set<NodeId> changed_ends_;
};

}  // namespace skald::range
