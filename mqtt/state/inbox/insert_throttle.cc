#include "mqtt/state/inbox/insert_throttle.h"

#include <absl/hash/hash.h>

#include <algorithm>

#include "config/base/assert.h"

namespace skald::inbox {

namespace {

constexpr std::uint64_t kPauseMaxUs = 100'000;
/// An idle session stays marked as slow for this long. Without the mark, it would block its
/// publishers again after each pause in traffic.
constexpr std::uint64_t kRememberedUs = 60'000'000;
/// Overhead of a waiting insert beyond its publication: names and table entries.
constexpr std::size_t kItemBytes = 200;

}  // namespace

InsertThrottle::Key InsertThrottle::key_of(const Name& name) {
  return absl::HashOf(name.tenant, name.client_id);
}

bool InsertThrottle::enter(Key key, const Quota& quota, std::size_t bytes) {
  Inbox& inbox = inboxes_[key];
  inbox.window = std::max<std::uint64_t>(1, quota.messages / 4 / shares_);
  inbox.bytes_window = quota.bytes / 4 / shares_;
  if (!inbox.queue.empty() || !inbox.is_open()) return false;
  ++inbox.on_way;
  inbox.bytes_on_way += bytes;
  return true;
}

bool InsertThrottle::keep(Key key, Item item) {
  tenant::Pool::Holder& memory = memory_.of(item.publication->tenant());
  // If another inbox's insert has brought the payload here, its size must not keep this one out.
  const std::size_t bytes = payloads_.add(*item.publication) + kItemBytes;
  const bool has_room = bytes == kItemBytes || memory.room() > 0;
  memory.add(bytes);
  bytes_ += bytes;
  ++waiting_;
  if (item.token != 0) ++tokens_[item.token];
  Inbox& inbox = inboxes_[key];
  inbox.queue.push_back({kNow, std::move(item)});
  watch(key, inbox);
  while (!has_room && !inbox.queue.empty()) let_through(key, inbox);
  return has_room;
}

void InsertThrottle::answered(Key key, Answer answer, std::size_t bytes) {
  const auto found = inboxes_.find(key);
  SKALD_ASSERT(found != inboxes_.end() && found->second.on_way > 0);
  Inbox& inbox = found->second;
  --inbox.on_way;
  inbox.bytes_on_way -= bytes;
  inbox.last_us = kNow;
  if (answer == Answer::pressed) {
    press(inbox);
    watch(key, inbox);
  } else {
    inbox.pressed = false;
    inbox.slow = false;
  }
  release(key, inbox);
  if (is_idle(inbox) && !inbox.is_watched) inboxes_.erase(found);
}

void InsertThrottle::press(Inbox& inbox) {
  if (std::exchange(inbox.pressed, true)) return;
  inbox.since_us = kNow;
  inbox.pause_us = 0;
}

void InsertThrottle::watch(Key key, Inbox& inbox) {
  if (!std::exchange(inbox.is_watched, true)) watched_.push_back(key);
}

void InsertThrottle::let_through(Key key, Inbox& inbox) {
  Item item = std::move(inbox.queue.front().item);
  inbox.queue.pop_front();
  ++inbox.on_way;
  inbox.bytes_on_way += item.publication->size_bytes();
  --waiting_;
  const std::size_t bytes = payloads_.remove(*item.publication) + kItemBytes;
  memory_.of(item.publication->tenant()).remove(bytes);
  bytes_ -= bytes;
  if (const auto token = tokens_.find(item.token); token != tokens_.end() && --token->second == 0) {
    tokens_.erase(token);
  }
  ready_.emplace_back(key, std::move(item));
}

void InsertThrottle::release(Key key, Inbox& inbox) {
  while (!inbox.queue.empty() && inbox.is_open()) let_through(key, inbox);
}

void InsertThrottle::tick(std::uint64_t now_us) {
  now_us_ = now_us;
  std::erase_if(watched_, [this](Key key) {
    const auto found = inboxes_.find(key);
    Inbox& inbox = found->second;
    if (look_after(key, inbox)) return false;
    inbox.is_watched = false;
    if (is_idle(inbox)) inboxes_.erase(found);
    return true;
  });
}

void InsertThrottle::date(Inbox& inbox) const {
  if (inbox.since_us == kNow) inbox.since_us = now_us_;
  if (inbox.last_us == kNow) inbox.last_us = now_us_;
  for (auto one = inbox.queue.rbegin(); one != inbox.queue.rend() && one->since_us == kNow; ++one) {
    one->since_us = now_us_;
  }
}

/// Handles the inbox's timeouts and probes. True if it must still be watched.
bool InsertThrottle::look_after(Key key, Inbox& inbox) {
  date(inbox);
  if (inbox.pressed && !inbox.slow && now_us_ >= inbox.since_us + options_.wait_us) {
    inbox.slow = true;
    ++slow_total_;
  }
  release(key, inbox);
  while (!inbox.queue.empty() && now_us_ >= inbox.queue.front().since_us + options_.wait_us) {
    let_through(key, inbox);
  }
  const bool may_ask = inbox.on_way == 0 && now_us_ >= inbox.last_us + inbox.pause_us;
  if (may_ask && !inbox.queue.empty()) {
    const Insert& next = inbox.queue.front().item.insert;
    probes_.push_back({next.targets.front().name, next.share});
    ++inbox.on_way;
    inbox.last_us = now_us_;
    inbox.pause_us = std::clamp(2 * inbox.pause_us, kTickUs, kPauseMaxUs);
  }
  if (!inbox.queue.empty()) return true;
  return inbox.pressed && now_us_ < inbox.last_us + kRememberedUs;
}

std::vector<const Name*> InsertThrottle::awaited() const {
  std::vector<const Name*> all;
  for (const Key key : watched_) {
    const Inbox& inbox = inboxes_.at(key);
    if (inbox.pressed && !inbox.slow && !inbox.queue.empty())
      all.push_back(&inbox.queue.front().item.insert.targets.front().name);
  }
  return all;
}

bool InsertThrottle::is_idle(const Inbox& inbox) const {
  return inbox.on_way == 0 && inbox.queue.empty();
}

}  // namespace skald::inbox
