#include "kv/range/command_channels.h"

#include "config/base/assert.h"

namespace skald::range {
EpochNumber CommandChannels::ended(NodeId node) const {
  const auto found = ended_.find(node);
  return found == ended_.end() ? EpochNumber{} : found->second;
}

bool CommandChannels::has_ended(LivenessEpoch epoch) const {
  const auto ended = ended_.find(epoch.node);
  return ended != ended_.end() && epoch.number <= ended->second;
}

std::vector<LivenessEpoch> CommandChannels::epochs() const {
  std::vector<LivenessEpoch> epochs;
  for (const auto& [channel, last] : channels_) {
    if (epochs.empty() || epochs.back() != channel.epoch) epochs.push_back(channel.epoch);
  }
  return epochs;
}

std::size_t CommandChannels::channels_of(LivenessEpoch epoch) const {
  std::size_t count = 0;
  for (auto at = channels_.lower_bound({epoch, 0});
       at != channels_.end() && at->first.epoch == epoch; ++at) {
    ++count;
  }
  return count;
}

CommandChannels::Check CommandChannels::check(const CommandChannelId& channel,
                                              std::uint64_t seq) const {
  if (has_ended(channel.epoch)) return {.verdict = Verdict::ended, .reply = {}};
  const auto at = channels_.find(channel);
  if (at == channels_.end()) {
    if (seq != 1) return {.verdict = Verdict::gap, .reply = {}};
    const bool room = channels_of(channel.epoch) < kMaxChannelsPerEpoch;
    return {.verdict = room ? Verdict::apply : Verdict::too_many, .reply = {}};
  }
  const Last& last = at->second;
  if (seq <= last.seq) {
    const std::uint64_t back = last.seq - seq;
    const std::size_t slot = (seq - 1) % kChannelWindow;
    if (seq == 0 || back >= kChannelWindow || slot >= last.replies.size()) {
      return {.verdict = Verdict::stale, .reply = {}};
    }
    return {.verdict = Verdict::answered, .reply = last.replies[slot]};
  }
  return {.verdict = seq == last.seq + 1 ? Verdict::apply : Verdict::gap, .reply = {}};
}

void CommandChannels::record(const CommandChannelId& channel, std::uint64_t seq,
                             std::string_view reply) {
  SKALD_ASSERT(check(channel, seq).verdict == Verdict::apply);
  if (!changed_channels_.contains(channel)) changed_channels_[channel].since = seq - 1;
  Last& last = channels_[channel];
  last.seq = seq;
  const std::size_t slot = (seq - 1) % kChannelWindow;
  std::string& kept =
      slot == last.replies.size() ? last.replies.emplace_back() : last.replies[slot];
  kept = reply;
  if (kept.capacity() > 2 * kept.size() + sizeof kept) kept.shrink_to_fit();
}

void CommandChannels::end_epoch(LivenessEpoch epoch) {
  EpochNumber& newest = ended_[epoch.node];
  if (epoch.number > newest) newest = epoch.number;
  changed_ends_.insert(epoch.node);
  // Command channels are sorted by node, then liveness epoch, so the ended ones are adjacent.
  auto at = channels_.lower_bound({LivenessEpoch{epoch.node, EpochNumber{0}}, 0});
  while (at != channels_.end() && at->first.epoch.node == epoch.node &&
         at->first.epoch.number <= newest) {
    changed_channels_[at->first].slots_gone = at->second.replies.size();
    at = channels_.erase(at);
  }
}

std::uint64_t CommandChannels::next(const CommandChannelId& channel) const {
  const auto at = channels_.find(channel);
  return at == channels_.end() ? 1 : at->second.seq + 1;
}

}  // namespace skald::range
