#include "gossip/open_calls.h"

#include <algorithm>

namespace skald::gossip {

std::uint64_t OpenCalls::oldest_us() const {
  if (under_way_.empty()) return ~std::uint64_t{0};
  return std::ranges::min_element(under_way_, {}, &Call::queued_us)->queued_us;
}

QuestionId OpenCalls::call(const LinkFlow::Call& flow, std::uint64_t queued_us) {
  under_way_.push_back({kOwnQuestion | calls_made_++ % kOwnQuestion, queued_us, flow});
  return under_way_.back().question;
}

std::optional<LinkFlow::Call> OpenCalls::returned(QuestionId question) {
  const auto found = std::ranges::find(under_way_, question, &Call::question);
  if (found == under_way_.end()) return std::nullopt;
  const LinkFlow::Call flow = found->flow;
  under_way_.erase(found);
  waiting_.finishes.push_back(question);
  return flow;
}

bool OpenCalls::called(QuestionId question, std::size_t bytes, bool is_pressing) {
  waiting_.returns.push_back(question);
  unanswered_bytes_ += bytes;
  return is_pressing || waiting_.returns.size() > kUnansweredCalls ||
         unanswered_bytes_ >= kUnansweredBytes;
}

/// Only a Return adds a Finish, so no more of them wait than calls can be under way.
OpenCalls::Answers OpenCalls::take_answers(bool calls, bool is_due) {
  Answers answers;
  if (is_due || (calls && 2 * waiting_.returns.size() >= kUnansweredCalls)) {
    answers.returns.swap(waiting_.returns);
    unanswered_bytes_ = 0;
  }
  if (calls || !answers.returns.empty()) answers.finishes.swap(waiting_.finishes);
  return answers;
}

}  // namespace skald::gossip
