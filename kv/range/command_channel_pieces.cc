// Stores command channels as records of two kinds:
// * ('l', node, liveness epoch, channel number, reply slot) -> sequence number and reply
// * ('e', node) -> the node's newest liveness epoch that has ended
#include <algorithm>
#include <utility>

#include "config/base/fields.h"
#include "config/base/reuse.h"
#include "kv/range/command_channels.h"

namespace skald::range {
namespace {

constexpr Format kChannelFormat{1, "command channels"};

static_assert(kChannelWindow <= 256);  // the index of a kept reply takes one byte of the key

std::string slot_key(const CommandChannelId& channel, std::size_t slot) {
  std::string key = "l";
  put_be64(key, channel.epoch.node.value);
  put_be64(key, channel.epoch.number.value);
  put_be32(key, channel.number);
  put_u8(key, static_cast<std::uint8_t>(slot));
  return key;
}

std::string end_key(NodeId node) {
  std::string key = "e";
  put_be64(key, node.value);
  return key;
}

std::string end_value(EpochNumber number) { return kChannelFormat.encode(kNoLevel, number); }

struct KeptReply {
  std::uint64_t seq = 0;
  std::string_view reply;

  void fields(auto& f) {
    f(seq);
    f.rest(reply);
  }
};

std::string slot_value(std::uint64_t seq, const std::string& reply) {
  return kChannelFormat.encode(kNoLevel, KeptReply{seq, reply});
}

}  // namespace

void CommandChannels::take_changes(store::Space space, store::DataBatch& batch) {
  for (const auto& [channel, changed] : changed_channels_) {
    const auto at = channels_.find(channel);
    if (at == channels_.end()) {
      for (std::size_t slot = 0; slot < changed.slots_gone; ++slot) {
        batch.erase(space, slot_key(channel, slot));
      }
      continue;
    }
    const Last& last = at->second;
    const std::uint64_t kept = last.seq - last.replies.size();
    for (std::uint64_t seq = std::max(changed.since, kept) + 1; seq <= last.seq; ++seq) {
      const std::size_t slot = (seq - 1) % kChannelWindow;
      batch.put(space, slot_key(channel, slot), slot_value(seq, last.replies[slot]));
    }
  }
  reuse<kFewReusedBytes>(changed_channels_);
  for (const NodeId node : changed_ends_)
    batch.put(space, end_key(node), end_value(ended_.at(node)));
  changed_ends_.clear();
}

std::vector<std::pair<std::string, std::string>> CommandChannels::pieces() const {
  std::vector<std::pair<std::string, std::string>> all;
  for (const auto& [node, number] : ended_) all.emplace_back(end_key(node), end_value(number));
  for (const auto& [channel, last] : channels_) {
    for (std::size_t slot = 0; slot < last.replies.size(); ++slot) {
      const std::size_t newest = (last.seq - 1) % kChannelWindow;
      const std::uint64_t back = (newest + kChannelWindow - slot) % kChannelWindow;
      all.emplace_back(slot_key(channel, slot), slot_value(last.seq - back, last.replies[slot]));
    }
  }
  return all;
}

Status CommandChannels::load(const CommandChannelId& channel, std::size_t slot, std::uint64_t seq,
                             std::string_view reply) {
  Last& last = channels_[channel];
  const std::uint64_t apart = std::max(seq, last.seq) - std::min(seq, last.seq);
  const bool fits = seq > 0 && (seq - 1) % kChannelWindow == slot && slot == last.replies.size();
  if (!fits || (slot > 0 && apart >= kChannelWindow))
    return Error{"command channels: pieces do not fit together"};
  last.seq = std::max(last.seq, seq);
  last.replies.emplace_back(reply);
  return {};
}

Status CommandChannels::load(std::string_view key, std::string_view value) {
  Reader k(key);
  const std::uint8_t tag = k.u8();
  const NodeId node{k.be64()};
  if (tag == 'e' && k.done()) return kChannelFormat.read(value, ended_[node]);
  const CommandChannelId channel{{node, EpochNumber{k.be64()}}, k.be32()};
  const std::size_t slot = k.u8();
  if (tag != 'l' || !k.done()) return kChannelFormat.error("a key cannot be read");
  const Result<KeptReply> kept = kChannelFormat.decode<KeptReply>(value);
  return kept ? load(channel, slot, kept->seq, kept->reply) : kept.error();
}

}  // namespace skald::range
