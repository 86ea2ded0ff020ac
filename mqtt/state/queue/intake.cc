#include "mqtt/state/queue/intake.h"

#include <algorithm>

#include "mqtt/state/queue/guards.h"

namespace skald::queue {

bool is_valid(const Append& append) {
  std::uint64_t bytes = 0;
  for (const Append::Head& head : append.heads) bytes += head.bytes;
  return append.heads.size() <= kMaxBlockMessages && bytes == append.block.size();
}

bool enters_whole(const Append& append, Intake::Room room) {
  return append.once.empty() && append.block.size() <= std::min(room.bytes, room.largest) &&
         std::ranges::none_of(append.heads, [](const Append::Head& one) { return one.most != 0; });
}

Intake take_in(const Append& append, Intake::Room room, RecentNumbers& recent,
               const std::string& recent_prefix, std::uint64_t now_ms, const ByAuthor& held) {
  Intake intake;
  intake.heads.reserve(append.heads.size());
  intake.block.reserve(append.block.size());
  ByAuthor taken;
  const auto is_over_limit = [&](const Append::Head& head) {
    const auto found = held.find(head.author);
    return (found == held.end() ? 0 : found->second) + taken[head.author] >= head.most;
  };
  auto next_once = append.once.begin();
  std::size_t at = 0;
  for (std::uint32_t i = 0; i < append.heads.size(); at += append.heads[i++].bytes) {
    const Append::Head& head = append.heads[i];
    const bool is_named = next_once != append.once.end() && next_once->message == i;
    const Append::Once* once = is_named ? &*next_once++ : nullptr;
    std::string key;
    if (is_named) key = with_id(recent_prefix, once->publisher.epoch, once->publisher.session);
    if (is_named && recent.has(key, once->sequence) && SKALD_GUARD(Guard::kAppendOnce)) {
      ++intake.repeated;
    } else if (head.bytes > std::min(room.bytes, room.largest) ||
               (head.most != 0 && is_over_limit(head))) {
      intake.left_out.push_back(i);
    } else {
      intake.heads.push_back(head);
      intake.block.append(append.block, at, head.bytes);
      room.bytes -= head.bytes;
      if (head.author != 0) ++taken[head.author];
      if (is_named) recent.add(key, once->sequence, once->done_below, now_ms);
    }
  }
  return intake;
}

}  // namespace skald::queue
