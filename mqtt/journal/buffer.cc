#include "mqtt/journal/buffer.h"

#include <algorithm>
#include <utility>

#include "config/base/utf8.h"

namespace skald::journal {

static std::string operation_of(const Event& event) {
  return event.text.substr(0, event.text.find_first_of(" :"));
}

void Buffer::add(Event event, std::uint64_t now_ms) {
  const std::string which = event.kind == Kind::command ? " of " + operation_of(event) : "";
  const Event rest{event.kind, "further ones" + which + "; the log has them all", event.by,
                   event.tenant};
  const bool has_place = added_.size() < kWaitingMax || added_.contains(rest);
  if (!has_place || ++added_[rest] > kEventsPerMinute) return void(sum(rest, now_ms));
  event.at_ms = now_ms;
  push(std::move(event));
}

Buffer::Summed Buffer::sum(Event event, std::uint64_t now_ms) {
  const std::uint64_t count = std::exchange(event.count, 0);
  const auto is_alike = [&event](const auto& one) {
    return one.first.kind == event.kind && one.first.tenant.empty() == event.tenant.empty();
  };
  const auto fits = [&](std::size_t most) {
    return sums_.contains(event) || std::cmp_less(std::ranges::count_if(sums_, is_alike), most);
  };
  const bool has_place = fits(event.kind == Kind::read ? kSumsMax / 2 : kSumsMax);
  if (!has_place && event.kind == Kind::read) event.text = operation_of(event) + " ...";
  if (!fits(kSumsMax))
    event = {event.kind, "further ones", {}, event.tenant.empty() ? "" : "(others)", 0};
  const auto [at, is_new] = sums_.try_emplace(event, event);
  if (is_new) at->second.at_ms = now_ms;
  at->second.count += count;
  return !has_place ? Summed::with_others : is_new ? Summed::first : Summed::again;
}

void Buffer::end_sums() {
  for (auto& [key, sum] : std::exchange(sums_, {})) push(std::move(sum));
}

void Buffer::tick(Minute now, std::uint64_t now_ms) {
  const std::uint64_t before = std::exchange(minute_, now_ms / kMinuteMs);
  if (before == minute_ || before == 0) return;
  added_.clear();
  end_sums();
  const Counts start = std::exchange(counted_, now.counts);
  for (const auto count : kCounts) {  // those of loops start again with each liveness epoch
    if (now.counts.*count >= start.*count) now.counts.*count -= start.*count;
  }
  now.end_ms = minute_ * kMinuteMs;
  waiting_.minutes.size() < kWaitingMax ? waiting_.minutes.push_back(now) : drop(now_ms);
}

void Buffer::push(Event event) {
  if (waiting_.events.size() >= kWaitingMax) return drop(event.at_ms);
  if (event.text.size() > kTextBytes)
    event.text = std::string(whole_characters(event.text, kTextBytes)) + "...";
  event.node = name_;
  waiting_.events.push_back(std::move(event));
}

void Buffer::drop(std::uint64_t at_ms) {
  if (!gap_) {
    gap_ =
        Event{.kind = Kind::gap,
              .text = "entries are missing from here on, because the journal could not be written",
              .count = 0,
              .at_ms = at_ms};
  }
  ++gap_->count;
  ++dropped_;
}

Batch Buffer::take() {
  if (events_under_way_ + minutes_under_way_ > 0) return {};
  const auto first = [](const auto& all, std::size_t& count) {
    count = std::min(all.size(), kBatchMax);
    return std::vector(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(count));
  };
  return {first(waiting_.events, events_under_way_), first(waiting_.minutes, minutes_under_way_)};
}

void Buffer::written(bool is_stored) {
  const auto end = [is_stored](auto& all, std::size_t& count) {
    if (is_stored) all.erase(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(count));
    count = 0;
  };
  end(waiting_.events, events_under_way_);
  end(waiting_.minutes, minutes_under_way_);
  if (is_stored && gap_ && waiting_.events.size() < kWaitingMax)
    push(*std::exchange(gap_, std::nullopt));
}

}  // namespace skald::journal
