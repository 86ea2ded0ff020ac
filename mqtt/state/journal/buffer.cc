#include "mqtt/state/journal/buffer.h"

#include <algorithm>
#include <utility>

#include "config/base/utf8.h"

namespace skald::journal {

static std::string operation_of(const Event& event) {
  return event.text.substr(0, event.text.find_first_of(" :"));
}

/// A refused stranger has only an address, and all of those are one author.
static std::string author_of(const Event& event) {
  const std::size_t address = event.by.rfind(" from ");
  return address == std::string::npos && event.kind == Kind::refusal ? ""
                                                                     : event.by.substr(0, address);
}

Buffer::Tally& Buffer::tally_of(const Event& event) {
  const std::string which = event.kind == Kind::command ? " of " + operation_of(event) : "";
  const std::string text = event.kind == Kind::read ? operation_of(event) + " ..."
                           : event.kind == Kind::refusal
                               ? "further ones"
                               : "further ones" + which + "; the log has them all";
  const Event rest{event.kind, text, author_of(event), event.tenant, 0};
  if (Tally* const known = tallies_.find(rest)) return *known;
  for (Tally& gone : tallies_.put(rest, {rest.tenant, rest.by}, {0, rest}, 1))
    push(std::move(gone.rest));
  return *tallies_.find(rest);
}

void Buffer::add_to_rest(const Event& event) {
  Event& rest = tally_of(event).rest;
  if (rest.count == 0) rest.at_ms = event.at_ms;
  rest.count += event.count;
}

void Buffer::add(Event event, std::uint64_t now_ms) {
  event.at_ms = now_ms;
  ++tally_of(event).events > kEventsPerMinute ? add_to_rest(event) : push(std::move(event));
}

Buffer::Summed Buffer::sum(Event event, std::uint64_t now_ms) {
  Event key = event;
  key.count = 0;
  Sums& sums =
      sums_.try_emplace({event.kind, !event.tenant.empty()}, tenant::GivesWay::newest, kSumsMax)
          .first->second;
  if (Event* const known = sums.find(key)) {
    known->count += event.count;
    return Summed::again;
  }
  event.at_ms = now_ms;
  for (const Event& gone : sums.put(key, {key.tenant, author_of(key)}, std::move(event), 1))
    add_to_rest(gone);
  return sums.find(key) ? Summed::first : Summed::with_others;
}

void Buffer::end_sums() {
  for (const auto& [kind, sums] : std::exchange(sums_, {})) {
    for (const auto& [key, sum] : sums.entries()) push(sum.item);
  }
  for (Tally& one : tallies_.shrink(0)) push(std::move(one.rest));
}

void Buffer::tick(Minute now, std::uint64_t now_ms) {
  const std::uint64_t before = std::exchange(minute_, now_ms / kMinuteMs);
  if (before == minute_ || before == 0) return;
  end_sums();
  const Counts start = std::exchange(counted_, now.counts);
  for (const auto count : kCounts) {  // those of loops start again with each liveness epoch
    if (now.counts.*count >= start.*count) now.counts.*count -= start.*count;
  }
  now.end_ms = minute_ * kMinuteMs;
  minutes_.size() < kMinutesMax ? minutes_.push_back(now) : drop(now_ms);
}

void Buffer::push(Event event) {
  if (event.count == 0) return;
  if (event.text.size() > kTextBytes)
    event.text = std::string(whole_characters(event.text, kTextBytes)) + "...";
  event.node = name_;
  const std::string_view kind = kKindNames[static_cast<std::size_t>(event.kind)];
  const std::size_t bytes =
      tenant::kHolderBytes + sizeof event + event.text.size() + event.by.size();
  for (const Event& gone :
       events_.put(++last_number_, {event.tenant, author_of(event), kind}, event, bytes))
    drop(gone.at_ms);
}

void Buffer::drop(std::uint64_t at_ms) {
  if (!gap_) {
    gap_ =
        Event{.kind = Kind::gap,
              .text = "entries are missing from here on, because the journal could not be written",
              .count = 0,
              .at_ms = at_ms};
  }
  gap_->at_ms = std::min(gap_->at_ms, at_ms);
  ++gap_->count;
  ++dropped_;
}

Batch Buffer::take() {
  if (is_under_way_) return {};
  while (batch_.events.size() < kBatchMax && !events_.entries().empty())
    batch_.events.push_back(*events_.take(events_.entries().begin()->first));
  for (; batch_.minutes.size() < kBatchMax && !minutes_.empty(); minutes_.pop_front())
    batch_.minutes.push_back(minutes_.front());
  is_under_way_ = !batch_.empty();
  return batch_;
}

void Buffer::written(bool is_stored) {
  if (!std::exchange(is_under_way_, false) || !is_stored) return;
  batch_ = {};
  if (gap_) push(*std::exchange(gap_, std::nullopt));
}

}  // namespace skald::journal
