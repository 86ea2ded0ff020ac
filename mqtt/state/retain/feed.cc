#include "mqtt/state/retain/feed.h"

#include <algorithm>
#include <utility>

namespace skald::retain {

void Feed::add(Wanted wanted, const SnapshotRef& from, std::uint64_t place, bool pins) {
  // This subscription replaces any waiting one with the same filter. If the old one still needed
  // its QoS 1 and 2 retained messages, the new one inherits that.
  for (const Waiting& one : line_) {
    if (one.wanted.filter == wanted.filter) wanted.only_qos_0 &= one.wanted.only_qos_0;
  }
  cancel(wanted.filter);
  const auto first = line_.begin() + (walk_ || position_ ? 1 : 0);
  line_.insert(std::ranges::upper_bound(first, line_.end(), place, {}, &Waiting::place),
               {std::move(wanted), from->number(), place, pins ? from : nullptr});
}

void Feed::unpin() {
  for (Waiting& one : line_) one.pinned.reset();
}

void Feed::cancel(std::string_view filter) {
  if (line_.empty()) return;
  if (line_.front().wanted.filter == filter) {
    finish_head();
    return;  // each filter waits in line at most once
  }
  std::erase_if(line_, [filter](const Waiting& one) { return one.wanted.filter == filter; });
}

void Feed::finish_head() {
  line_.pop_front();
  walk_.reset();
  position_.reset();
  back_.clear();
}

void Feed::rest() {
  if (walk_) position_ = walk_->position();
  walk_.reset();
}

Feed Feed::scout(std::size_t filters) const {
  Feed copy;
  std::copy_n(line_.begin(), std::min(filters, line_.size()), std::back_inserter(copy.line_));
  copy.position_ = walk_ ? walk_->position() : position_;
  copy.back_ = back_;
  return copy;
}

bool Feed::is_owed(const Entry& message, mqtt::TimeMs now_ms) {
  if (message.number() > line_.front().number) {
    if (message.since() <= line_.front().number)
      changed_.push_back({head(), std::string(message->topic())});
    return false;
  }
  return (head().until_ms == 0 || message->info().stamp_ms <= head().until_ms) &&
         (!message.expires() || message->info().expiry_ms > now_ms);
}

const Entry* Feed::next(const SnapshotRef& now, std::string_view tenant, mqtt::TimeMs now_ms,
                        std::size_t& steps) {
  while (!is_stopped()) {
    const SnapshotRef& in = line_.front().pinned ? line_.front().pinned : now;
    if (walk_ && !walk_->is_in(*in)) rest();
    if (!walk_) walk_.emplace(in, tenant, head().filter, position_);
    bool more = true;
    while (more) {
      last_ = back_.empty() ? nullptr : in->find(tenant, std::exchange(back_, {}));
      const bool again = last_ != nullptr;
      if (!again) last_ = walk_->next(steps);
      if (last_ == nullptr) break;
      // The disk has only the newest payload.
      if (in != now && last_->is_on_disk() && !in->shares(tenant, *now))
        last_ = now->find(tenant, (*last_)->topic());
      if (last_ == nullptr || !is_owed(*last_, now_ms)) continue;
      Waiting& head = line_.front();
      more = again || head.wanted.limit == 0 || head.given++ < head.wanted.limit;
      if (more) return last_;
    }
    if (more && !walk_->done()) return nullptr;
    finished_.push_back(std::move(line_.front().wanted.filter));
    finish_head();
    if (steps == 0) return nullptr;
  }
  return nullptr;
}

}  // namespace skald::retain
