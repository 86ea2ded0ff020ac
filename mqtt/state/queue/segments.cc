#include "mqtt/state/queue/segments.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/guards.h"

namespace skald::queue {
namespace {

// Segment::marks has two bytes for each message: these flags, then the hash of its topic.
constexpr unsigned kQosBits = 3;
// The message was never claimed. Ignored below Header::head, because a purge only advances the head
// and does not clear this flag.
constexpr unsigned kFresh = 4;
constexpr unsigned kBeginsBlock = 8;
// The message is parked. In a record, the first flag is ignored below Header::swept, so a purge
// need not rewrite each segment. A message that was claimed during the purge gets the second one.
constexpr unsigned kParkedAhead = 16;
constexpr unsigned kParkedBehind = 32;
constexpr unsigned kParked = kParkedAhead | kParkedBehind;

/// A new segment is started when the current one would cover more than 1 / kPartsOfLimit of the
/// queue's byte or age limit. Sizes and ages are only tracked per segment, so this determines how
/// precisely the limits are enforced.
constexpr std::uint64_t kPartsOfLimit = 16;

// The values of Segment::expiries.
constexpr std::uint32_t kNoExpiry = 0;
constexpr std::uint32_t kSwept = 1;   // a sweep has dropped the message
constexpr std::uint32_t kSpared = 2;  // it was claimed or gone when it expired
// Segment::first_ms, rounded down to Segments::unit_ms(). Higher values are the units after it.
constexpr std::uint32_t kFirstUnit = 3;

std::uint32_t earliest_of(const Segment& segment) {
  std::uint32_t earliest = kNoExpiry;
  for (const std::uint32_t value : segment.expiries) {
    if (value >= kFirstUnit && (earliest == kNoExpiry || value < earliest)) earliest = value;
  }
  return earliest;
}

std::size_t count_of(const Segment& segment) { return segment.marks.size() / 2; }

unsigned flags_at(const Segment& segment, std::size_t i) {
  return static_cast<unsigned char>(segment.marks[2 * i]);
}

void change_flags(Segment& segment, std::size_t i, unsigned cleared, unsigned set = 0) {
  segment.marks[2 * i] = static_cast<char>((flags_at(segment, i) & ~cleared) | set);
}

std::uint8_t hash_at(const Segment& segment, std::size_t i) {
  return static_cast<std::uint8_t>(segment.marks[2 * i + 1]);
}

std::uint64_t present_bytes(const Segment& segment) {
  if (segment.present == 0) return 0;
  return segment.sizes.empty() ? segment.bytes * segment.present / count_of(segment)
                               : segment.bytes;
}

}  // namespace

std::uint32_t Segments::expiry_value(const Segment& segment, std::uint64_t expiry_ms) const {
  if (expiry_ms <= segment.first_ms) return kFirstUnit;
  const std::uint64_t units = (expiry_ms - 1) / unit_ms() + 1 - segment.first_ms / unit_ms();
  return units > UINT32_MAX - kFirstUnit ? kNoExpiry
                                         : static_cast<std::uint32_t>(units + kFirstUnit);
}

std::uint64_t Segments::expiry_time_ms(const Segment& segment, std::uint32_t value) const {
  return (segment.first_ms / unit_ms() + (value - kFirstUnit)) * unit_ms();
}

bool Segments::fits_in_last(std::size_t count, std::uint64_t bytes, std::uint64_t now_ms) const {
  if (segments_.empty()) return false;
  const auto& [first, last] = *segments_.rbegin();
  const Settings& settings = header_.settings;
  const std::uint64_t age_ms = std::uint64_t{1000} * settings.max_age_s;
  const std::uint64_t span_ms = age_ms == 0 ? kSpanMs : std::min(kSpanMs, age_ms / kPartsOfLimit);
  return last.present > 0 && first + count_of(last) == header_.next &&
         count_of(last) + count <= kMessages && now_ms <= last.first_ms + span_ms &&
         last.bytes + bytes <= std::min(kBytes, settings.max_bytes / kPartsOfLimit);
}

void Segments::append(std::span<const Append::Head> heads, std::uint64_t now_ms) {
  SKALD_ASSERT(!heads.empty() && heads.size() <= kMessages);
  std::uint64_t bytes = 0;
  for (const Append::Head& head : heads) bytes += head.bytes;
  if (!fits_in_last(heads.size(), bytes, now_ms)) {
    if (!segments_.empty()) segments_.rbegin()->second.marks.shrink_to_fit();
    segments_[header_.next].first_ms = now_ms;
  }
  const auto at = std::prev(segments_.end());
  Segment& segment = at->second;
  bytes_ -= present_bytes(segment);
  unsigned flags = kFresh | kBeginsBlock;
  segment.marks.reserve(segment.marks.size() + 2 * heads.size());
  for (const Append::Head& head : heads) {
    segment.marks.push_back(static_cast<char>(flags | static_cast<unsigned>(head.qos)));
    segment.marks.push_back(static_cast<char>(head.hash));
    if (!delays_) flags = kFresh;
    if (delays_ && segment.sizes.size() + 1 == count_of(segment))
      segment.sizes.push_back(head.bytes);
    if (head.line != 0 && !segment.sizes.empty()) {
      segment.places.resize(count_of(segment));
      segment.places.back() = DueOrder::place_of(head);
    }
    if (head.author != 0 && !segment.sizes.empty()) {
      segment.authors.resize(count_of(segment));
      segment.authors.back() = head.author;
      ++by_author_[head.author];
    }
    ++segment.fresh;
    ++segment.present;
    if (head.expiry_ms == 0) continue;
    segment.expiries.resize(count_of(segment), kNoExpiry);
    segment.expiries.back() = expiry_value(segment, head.expiry_ms);
  }
  if (!segment.expiries.empty()) set_earliest(at, earliest_of(segment));
  segment.bytes += bytes;
  segment.last_ms = now_ms;
  bytes_ += present_bytes(segment);
  fresh_ += heads.size();
  present_ += heads.size();
  header_.next += heads.size();
  note_change(at);
}

void Segments::offer(absl::FunctionRef<Choice(Offset, std::uint8_t)> choose,
                     std::size_t look_ahead) {
  if (fresh_ == 0) return;
  std::size_t passed = 0;  // offsets passed over, counting from the first skipped message
  Choice choice = Choice::take;
  for (auto at = find(header_.head); at != segments_.end() && choice != Choice::stop; ++at) {
    auto& [first, segment] = *at;
    const std::uint16_t before = segment.fresh;
    for (std::size_t i = std::max(header_.head, first) - first;
         i < count_of(segment) && segment.fresh > 0 && choice != Choice::stop; ++i) {
      const bool is_fresh = (flags_at(segment, i) & kFresh) != 0;
      if (is_fresh) choice = choose(first + i, hash_at(segment, i));
      if (is_fresh && choice == Choice::take) {
        change_flags(segment, i, kFresh);
        --segment.fresh;
      } else if ((is_fresh || passed > 0) && ++passed > look_ahead) {
        choice = Choice::stop;
      }
    }
    if (segment.fresh != before) note_change(at);
    fresh_ -= before - segment.fresh;
  }
  advance_head();
}

bool Segments::take_fresh(Offset offset) {
  if (fresh_ == 0 || offset < header_.head) return false;
  const auto at = find(offset);
  auto& [first, segment] = *at;
  if (offset - first >= count_of(segment) || (flags_at(segment, offset - first) & kFresh) == 0)
    return false;
  change_flags(segment, offset - first, kFresh);
  --segment.fresh;
  --fresh_;
  note_change(at);
  if (offset == header_.head) advance_head();
  return true;
}

std::vector<Offset> Segments::take_due(std::size_t most) {
  const auto at = segments_.find(sweeps_.begin()->second);
  auto& [first, segment] = *at;
  std::vector<Offset> due;
  for (std::size_t i = 0; i < segment.expiries.size() && due.size() < most; ++i) {
    if (segment.expiries[i] != segment.earliest) continue;
    segment.expiries[i] = kSpared;
    if (take_fresh(first + i)) due.push_back(first + i);
  }
  set_earliest(at, earliest_of(segment));
  note_change(at);
  return due;
}

DueOrder::Place Segments::place_of(Offset offset) const {
  if (!delays_) return 0;
  const auto& [first, segment] = *find(offset);
  return offset - first < segment.places.size() ? segment.places[offset - first] : 0;
}

std::uint64_t Segments::due_ms(Offset offset) const {
  const auto& [first, segment] = *find(offset);
  const std::size_t i = offset - first;
  const bool waits = i < segment.expiries.size() && segment.expiries[i] >= kFirstUnit;
  return waits ? expiry_time_ms(segment, segment.expiries[i]) : 0;
}

void Segments::advance_head() {
  header_.head = fresh_ == 0 ? header_.next : first_fresh(1).front();
}

std::vector<Offset> Segments::first_fresh(std::size_t count, Offset from) const {
  std::vector<Offset> found;
  if (fresh_ == 0) return found;
  from = std::max(from, header_.head);
  for (auto at = find(from); at != segments_.end() && found.size() < count; ++at) {
    const auto& [first, segment] = *at;
    for (std::size_t i = std::max(from, first) - first;
         i < count_of(segment) && segment.fresh > 0 && found.size() < count; ++i) {
      if ((flags_at(segment, i) & kFresh) != 0) found.push_back(first + i);
    }
  }
  return found;
}

void Segments::note_change(Map::iterator at) {
  if (!std::exchange(at->second.is_changed, true)) changed_.push_back(at->first);
}

void Segments::set_present(Map::iterator at, std::size_t present) {
  Segment& segment = at->second;
  if (segment.present == 0) garbage_.erase(at->first);
  if (present == 0) garbage_.insert(at->first);
  bytes_ -= present_bytes(segment);
  present_ += present - segment.present;
  segment.present = static_cast<std::uint16_t>(present);
  bytes_ += present_bytes(segment);
}

void Segments::count_author(const Segment& segment, std::size_t i, int more) {
  if (i >= segment.authors.size() || segment.authors[i] == 0) return;
  if ((by_author_[segment.authors[i]] += static_cast<std::uint64_t>(more)) == 0)
    by_author_.erase(segment.authors[i]);
}

void Segments::count_fresh_authors(Map::iterator at, int more) {
  const auto& [first, segment] = *at;
  for (std::size_t i = std::max(header_.head, first) - first; i < segment.authors.size(); ++i) {
    if ((flags_at(segment, i) & kFresh) != 0) count_author(segment, i, more);
  }
}

void Segments::release(Offset offset) {
  const auto at = find(offset);
  SKALD_ASSERT(at->second.present > at->second.fresh + at->second.parked);
  set_present(at, at->second.present - 1U);
  if (!delays_) return;
  released_.push_back(offset);
  Segment& segment = at->second;
  count_author(segment, offset - at->first, -1);
  if (offset - at->first >= segment.sizes.size()) return;
  bytes_ -= present_bytes(segment);
  segment.bytes -=
      std::min<std::uint64_t>(segment.bytes, std::exchange(segment.sizes[offset - at->first], 0));
  bytes_ += present_bytes(segment);
  note_change(at);
}

std::uint64_t Segments::drop_fresh(Offset end) {
  if (fresh_ == 0) return 0;
  const std::uint64_t before = fresh_;
  for (auto at = find(header_.head); at != segments_.end() && at->first < end; ++at) {
    count_fresh_authors(at, -1);
    const std::size_t fresh = std::exchange(at->second.fresh, 0);
    fresh_ -= fresh;
    set_present(at, at->second.present - fresh);
  }
  advance_head();
  return before - fresh_;
}

void Segments::count_parked(Map::iterator at, std::size_t parked) {
  if (at->second.parked == 0 && parked != 0) parking_.insert(at->first);
  if (parked == 0) parking_.erase(at->first);
  parked_ += parked - at->second.parked;
  at->second.parked = static_cast<std::uint16_t>(parked);
}

void Segments::set_parked(Offset offset, bool parks) {
  if (is_parked(offset) == parks) return;
  const auto at = find(offset);
  const unsigned flag = offset < header_.swept ? kParkedBehind : kParkedAhead;
  change_flags(at->second, offset - at->first, kParked, parks ? flag : 0);
  count_parked(at, parks ? at->second.parked + 1U : at->second.parked - 1U);
  note_change(at);
}

bool Segments::is_parked(Offset offset) const {
  if (parked_ == 0 || offset < *parking_.begin()) return false;
  const auto& [first, segment] = *find(offset);
  return offset - first < count_of(segment) && (flags_at(segment, offset - first) & kParked) != 0;
}

Offset Segments::next_parked(Offset from) const {
  auto at = parking_.upper_bound(from);
  if (at != parking_.begin()) --at;
  for (; at != parking_.end(); ++at) {
    const Segment& segment = segments_.at(*at);
    for (Offset i = std::max(from, *at) - *at; i < count_of(segment); ++i) {
      if ((flags_at(segment, i) & kParked) != 0) return *at + i;
    }
  }
  return kNoOffset;
}

bool Segments::has_waiting(Offset from, Offset to) const {
  auto at = segments_.upper_bound(from);
  if (at != segments_.begin()) --at;
  for (; at != segments_.end() && at->first < to; ++at) {
    const auto& [first, segment] = *at;
    if (segment.fresh == 0 && segment.parked == 0) continue;
    for (Offset one = std::max(from, first); one < std::min(to, first + count_of(segment)); ++one) {
      const unsigned waiting = one < header_.head ? kParked : kParked | kFresh;
      if ((flags_at(segment, one - first) & waiting) != 0) return true;
    }
  }
  return false;
}

std::uint64_t Segments::drop_parked(Offset end) {
  const std::uint64_t before = parked_;
  while (!parking_.empty() && *parking_.begin() < end) {
    const auto at = segments_.find(*parking_.begin());
    auto& [first, segment] = *at;
    for (std::size_t i = 0; i < count_of(segment); ++i) change_flags(segment, i, kParked);
    if (first < header_.swept) note_change(at);
    set_present(at, std::size_t{segment.present} - segment.parked);
    count_parked(at, 0);
  }
  if (parked_ != before) header_.swept = std::max(header_.swept, end);
  return before - parked_;
}

void Segments::set_earliest(Map::iterator at, std::uint32_t earliest) {
  auto& [first, segment] = *at;
  const std::uint32_t before = std::exchange(segment.earliest, earliest);
  if (before == earliest || !SKALD_GUARD(Guard::kExpiredLeave)) return;
  if (before != kNoExpiry) sweeps_.erase({expiry_time_ms(segment, before), first});
  if (earliest != kNoExpiry) sweeps_.insert({expiry_time_ms(segment, earliest), first});
}

std::uint64_t Segments::sweep(std::uint64_t now_ms, absl::FunctionRef<bool(Offset)> drop,
                              std::string_view prefix, Writes& writes) {
  const auto at = segments_.find(sweeps_.begin()->second);
  auto& [first, segment] = *at;
  const std::uint64_t fresh_before = fresh_;
  std::vector<Offset> emptied;       // blocks
  std::size_t block = 0, swept = 0;  // where the current block begins, and how much of it is gone
  bool has_changed = false;
  for (std::size_t i = 0; i < segment.expiries.size(); ++i) {
    std::uint32_t& value = segment.expiries[i];
    if (value >= kFirstUnit && expiry_time_ms(segment, value) <= now_ms) {
      const bool is_fresh = first + i >= header_.head && (flags_at(segment, i) & kFresh) != 0;
      if (is_fresh) {
        change_flags(segment, i, kFresh);
        --segment.fresh;
        --fresh_;
        set_present(at, segment.present - 1U);
      }
      value = is_fresh || drop(first + i) ? kSwept : kSpared;
      has_changed = true;
    }
    if (value == kSwept) ++swept;
    if (i + 1 < count_of(segment) && (flags_at(segment, i + 1) & kBeginsBlock) == 0) continue;
    if (std::exchange(has_changed, false) && swept == i + 1 - block)
      emptied.push_back(first + block);
    block = i + 1;
    swept = 0;
  }
  if (segment.present > 0) {  // otherwise write() erases all blocks
    for (const Offset one : emptied) erase(writes, key_of(prefix, Tag::block, one));
  }
  set_earliest(at, earliest_of(segment));
  note_change(at);
  advance_head();
  return fresh_before - fresh_;
}

void Segments::unclaimed(Offset offset) {
  const auto at = find(offset);
  std::vector<std::uint32_t>& expiries = at->second.expiries;
  const std::size_t i = offset - at->first;
  if (delays_ || i >= expiries.size() || expiries[i] != kSpared ||
      !SKALD_GUARD(Guard::kOverdueLeave))
    return;
  expiries[i] = kFirstUnit;
  set_earliest(at, kFirstUnit);
  note_change(at);
}

codec::QoS Segments::qos_of(Offset offset) const {
  const auto at = find(offset);
  return static_cast<codec::QoS>(flags_at(at->second, offset - at->first) & kQosBits);
}

std::uint8_t Segments::hash_of(Offset offset) const {
  const auto at = find(offset);
  return hash_at(at->second, offset - at->first);
}

bool Segments::has_block(Offset offset) const {
  if (segments_.empty() || offset < segments_.begin()->first) return false;
  const auto& [first, segment] = *find(offset);
  return offset - first < count_of(segment) &&
         (flags_at(segment, offset - first) & kBeginsBlock) != 0;
}

Offset Segments::block_of(Offset offset) const {
  const auto& [first, segment] = *find(offset);
  while (offset > first && (flags_at(segment, offset - first) & kBeginsBlock) == 0) --offset;
  return offset;
}

std::uint64_t Segments::appended_ms(Offset offset) const {
  const auto& [first, segment] = *find(offset);
  const std::size_t steps = std::max<std::size_t>(count_of(segment) - 1, 1);
  return segment.first_ms + (segment.last_ms - segment.first_ms) * (offset - first) / steps;
}

Offset Segments::end_at(std::uint64_t until_ms) const {
  for (const auto& [first, segment] : segments_) {
    if (segment.last_ms > until_ms) return first;
  }
  return header_.next;
}

void Segments::write(std::string_view prefix, Writes& writes, std::size_t writes_max,
                     std::uint32_t level) {
  for (const Offset offset : std::exchange(released_, {}))
    erase(writes, key_of(prefix, Tag::block, offset));
  while (!garbage_.empty() && writes.size() < writes_max) {
    const auto at = segments_.find(*garbage_.begin());
    const auto& [first, segment] = *at;
    for (std::size_t i = 0; i < count_of(segment); ++i) {
      if ((flags_at(segment, i) & kBeginsBlock) == 0) continue;
      erase(writes, key_of(prefix, Tag::block, first + i));
    }
    erase(writes, key_of(prefix, Tag::segment, first));
    garbage_.erase(garbage_.begin());
    set_earliest(at, kNoExpiry);
    segments_.erase(at);
  }
  std::ranges::sort(changed_);
  for (const Offset first : changed_) {
    const auto at = segments_.find(first);
    if (at == segments_.end()) continue;  // just erased
    Segment& segment = at->second;
    segment.is_changed = false;
    put(writes, key_of(prefix, Tag::segment, first), encoded(segment, level, segment.marks.size()),
        /*is_new=*/!std::exchange(segment.is_stored, true));
  }
  changed_.clear();
}

bool Segments::load(Offset first, Segment segment) {
  const std::size_t count = count_of(segment);
  if (count == 0 || count > kMessages || first + count > header_.next) return false;
  if (segment.expiries.size() > count || segment.sizes.size() > count ||
      segment.authors.size() > count)
    return false;
  for (std::size_t i = std::max(header_.head, first) - first; i < count; ++i) {
    if ((flags_at(segment, i) & kFresh) != 0) ++segment.fresh;
  }
  std::size_t parked = 0;
  for (std::size_t i = 0; i < count; ++i) {
    if (first + i < header_.swept) change_flags(segment, i, kParkedAhead);
    if ((flags_at(segment, i) & kParked) == 0) continue;
    if ((flags_at(segment, i) & kFresh) != 0) return false;
    ++parked;
  }
  segment.is_stored = true;
  const auto at = segments_.emplace_hint(segments_.end(), first, std::move(segment));
  fresh_ += at->second.fresh;
  count_fresh_authors(at, 1);
  set_earliest(at, earliest_of(at->second));
  count_parked(at, parked);
  set_present(at, at->second.fresh + parked);
  return fresh_ == 0 || segments_.begin()->first <= header_.head;
}

bool Segments::keep(Offset offset) {
  if (segments_.empty() || offset < segments_.begin()->first) return false;
  const auto at = find(offset);
  const std::size_t count = count_of(at->second);
  if (offset - at->first >= count || at->second.present == count || is_parked(offset)) return false;
  set_present(at, at->second.present + 1U);
  count_author(at->second, offset - at->first, 1);
  return true;
}

}  // namespace skald::queue
