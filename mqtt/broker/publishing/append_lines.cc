#include "mqtt/broker/publishing/append_lines.h"

namespace skald::broker {

void AppendLines::call(const std::string& tenant, std::string id, queue::Append append,
                       QueueCalls::Answered answered) {
  const auto at = lines_.try_emplace(tenant).first;
  std::deque<Waiting>& waiting = at->second.waiting;
  auto block = std::make_shared<std::string>(std::exchange(append.block, {}));
  if (!waiting.empty() && *waiting.back().block == *block) block = waiting.back().block;
  waiting.push_back({std::move(id), std::move(append), std::move(block), std::move(answered)});
  go_on(at);
}

void AppendLines::go_on(Lines::iterator at) {
  Line& line = at->second;
  for (; !line.waiting.empty() && line.unanswered_bytes < kWindowBytes; line.waiting.pop_front()) {
    Waiting& first = line.waiting.front();
    first.append.block = first.block.use_count() == 1 ? std::move(*first.block) : *first.block;
    const std::size_t bytes = first.append.block.size() + first.id.size();
    line.unanswered_bytes += bytes;
    calls_.call(
        at->first, first.id, std::move(first.append),
        [this, at, bytes, answered = std::move(first.answered)](const queue::Answer& answer) {
          at->second.unanswered_bytes -= bytes;
          go_on(at);
          answered(answer);
        });
  }
  if (line.unanswered_bytes == 0) lines_.erase(at);
}

}  // namespace skald::broker
