#include "mqtt/state/queue/passes.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "mqtt/state/queue/guards.h"

namespace skald::queue {
namespace {

std::vector<Offset> claimed_offsets(const Consumers& consumers) {
  std::vector<Offset> all;
  for (const auto& [id, consumer] : consumers) {
    for (const Claim& claim : consumer.claims) all.push_back(claim.offset);
  }
  std::ranges::sort(all);
  return all;
}

}  // namespace

void Passes::compact() {
  std::optional<std::vector<Offset>> claimed;  // sorted; gathered on first use
  const auto has_message = [&](Offset from, Offset to) {
    if (backlog_.has_waiting(from, to)) return true;
    if (!claimed) claimed = claimed_offsets(consumers_);
    const auto first = std::ranges::lower_bound(*claimed, from);
    return first != claimed->end() && *first < to;
  };
  for (auto& [id, consumer] : consumers_) {
    if (std::exchange(consumer.has_passed_more, false) || consumer.passed.is_full())
      consumer.changed |= consumer.passed.compact(has_message);
  }
}

std::vector<const Passed*> Passes::of_each_member() const {
  if (backlog_.segments().parked() == 0) return {};
  if (header_.route.declared && header_.settings.dead_letters.empty()) return {};
  if (!header_.route.filter.empty()) return {};  // members with the other filter may come
  std::vector<const Passed*> by_each;
  std::set<std::pair<std::string, std::uint64_t>> connected;
  for (const auto& [id, consumer] : consumers_) {
    if (consumer.stage != Stage::active) continue;
    if (consumer.passed.empty()) return {};
    by_each.push_back(&consumer.passed);
    connected.emplace(rest_of(consumer.member), consumer.member.incarnation);
  }
  const bool needs_room = backlog_.segments().bytes() > paced_bytes(header_.settings.max_bytes) / 2;
  for (const auto& [rest, membership] : members_) {
    if ((membership.is_barred && needs_room) ||
        connected.contains({rest, membership.incarnation}) || !SKALD_GUARD(Guard::kAbsentCounts))
      continue;
    if (membership.passed.empty()) return {};
    by_each.push_back(&membership.passed);
  }
  return by_each;
}

Offset Passes::next_unreadable(const std::vector<const Passed*>& by_each, Offset from) const {
  if (by_each.empty()) return kNoOffset;
  for (;;) {
    const Offset offset = from = backlog_.segments().next_parked(from);
    for (const Passed* passed : by_each) from = passed->next_inside(from);
    if (from == offset) return offset;
  }
}

void Passes::drop_unreadable(std::size_t most) {
  const std::vector<const Passed*> by_each = of_each_member();
  Offset offset = 0;
  for (std::size_t left = most; left > 0; --left) {
    offset = next_unreadable(by_each, offset);
    if (offset == kNoOffset) return;
    // A member of a declared queue may read its whole filter, so only the size can be in the way.
    header_.route.declared ? backlog_.give_up(offset, Reason::too_large)
                           : backlog_.finish(offset, &Counters::dropped_passed);
  }
}

std::uint64_t Passes::bytes_for_absent() const {
  const Segments& segments = backlog_.segments();
  if (segments.parked() == 0 || !SKALD_GUARD(Guard::kParkedAdmitted)) return 0;
  const Offset oldest = segments.next_parked(0);
  for (const auto& [id, consumer] : consumers_) {
    if (consumer.stage == Stage::active && !consumer.passed.contains(oldest)) return 0;
  }
  return (segments.bytes() / segments.present() + 1) * segments.parked();
}

}  // namespace skald::queue
