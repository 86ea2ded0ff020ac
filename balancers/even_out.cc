#include "balancers/even_out.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "balancers/guards.h"

namespace skald::balancers {
namespace {

using landscape::Size;
using range::StoreId;

/// A move for bytes alone must relieve the fuller store of this much, and of an eighth of its data.
constexpr std::uint64_t kLeastReliefBytes = 16 << 20;

struct Holding {
  const StoreInfo* store = nullptr;
  std::int64_t seats = 0;
};
using Holdings = std::map<StoreId, Holding>;

struct Move {
  const range::Descriptor* range = nullptr;
  Holding from;
  Holding to;
  Size size;
  bool moves_leader = false;

  std::int64_t difference() const { return from.seats - to.seats; }
  /// By how many bytes the fuller one of the two stores shrinks. May be negative.
  std::int64_t relief() const {
    return static_cast<std::int64_t>(std::max(from.store->held.disk, to.store->held.disk)) -
           static_cast<std::int64_t>(
               std::max(from.store->held.disk - size.disk, to.store->held.disk + size.disk));
  }
  /// True if the source is more than two thirds full, and the target is less than half full. Then
  /// the counts do not matter.
  bool frees_room() const {
    const auto frees = [this](std::uint64_t Size::* budget) {
      const std::uint64_t free = from.store->free.*budget;
      return size.*budget > 0 && 2 * free < from.store->held.*budget &&
             to.store->free.*budget > free + (has_begun() ? 0 : 2 * size.*budget);
    };
    return (frees(&Size::disk) || frees(&Size::memory)) &&
           to.store->fits_well(has_begun() ? Size{} : size);
  }
  bool has_begun() const { return range->on(to.store->store) != nullptr; }
  auto merit() const { return std::tuple(frees_room(), difference(), !moves_leader, relief()); }
};

Holdings holdings_of(const View& view) {
  Holdings all;
  for (const StoreInfo& seen : view.stores) all[seen.store].store = &seen;
  for (const auto& [id, range] : view.ranges()) {
    for (const StoreId voter : membership_of(range).voters) ++all.at(voter).seats;
  }
  return all;
}

bool takes_replicas(const StoreInfo& seen) {
  return seen.silent_us == 0 && seen.is_willing() && !seen.drains && !seen.starts &&
         (seen.fits({}) || !SKALD_GUARD(Guard::kMoveNeedsRoom));
}

bool helps(const Move& move, std::int64_t difference_max) {
  if (move.frees_room()) return true;
  if (move.difference() != difference_max) return move.difference() > difference_max;
  return std::cmp_greater_equal(move.relief(),
                                std::max(kLeastReliefBytes, move.from.store->held.disk / 8));
}

bool crowds_zone(const Move& move, const std::set<StoreId>& voters, const Holdings& all) {
  const auto others_in = [&](const std::string& zone) {
    return std::ranges::count_if(voters, [&](StoreId voter) {
      return !zone.empty() && voter != move.from.store->store && all.at(voter).store->zone == zone;
    });
  };
  return std::pair(others_in(move.to.store->zone), move.to.store->is_outside_leader_zone) >
         std::pair(others_in(move.from.store->zone), move.from.store->is_outside_leader_zone);
}

/// The fullest store limits all. So afterwards the target must be half empty, or have more room
/// than the source has now. It must never be two thirds full, or the replica would move on.
bool has_room(const Move& move) {
  const auto fits = [&move](std::uint64_t Size::* budget) {
    const std::uint64_t bytes = move.size.*budget, held = move.to.store->held.*budget + bytes;
    return move.to.store->free.*budget >=
           bytes +
               std::clamp(move.from.store->free.*budget, std::max(bytes, held - held / 2), held);
  };
  return (fits(&Size::disk) && fits(&Size::memory)) || !SKALD_GUARD(Guard::kMoveNeedsRoom);
}

/// Replaces `best` if a move of `range` is better, and passes `test`.
void search(const View& view, const Holdings& all, const range::Descriptor& range, auto test,
            std::optional<Move>& best) {
  const std::set<StoreId> voters = membership_of(range).voters;
  // On two nodes, spreading the only copies would make the loss of either one fatal.
  if (voters.size() == 1 && view.settings.voter_count != 1) return;
  for (const auto& [store, to] : all) {
    if (voters.contains(store) || !takes_replicas(*to.store)) continue;
    for (const StoreId from : voters) {
      const Move move{&range, all.at(from), to, view.weight_of(range.id).size,
                      from == view.leader_of(range.id)};
      if (!helps(move, view.settings.difference_max) || crowds_zone(move, voters, all)) continue;
      if (test(move) && (!best || move.merit() > best->merit())) best = move;
    }
  }
}

void add_command(const View& view, const Move& move, std::vector<Command>& commands) {
  Membership next = membership_of(*move.range);
  next.voters.erase(move.from.store->store);
  next.voters.insert(move.to.store->store);
  if (next.learners.erase(move.to.store->store) > 0 && !view.is_moving(*move.range))
    next.learners.insert(move.from.store->store);
  const auto text_of = [&view](const Holding& one) {
    return view.name_of(one.store->store) + " (" + std::to_string(one.seats) + " replicas, " +
           std::to_string(one.store->held.disk >> 20) + " MiB)";
  };
  change_replicas(commands, *move.range, {next.voters, next.learners},
                  "evening out from " + text_of(move.from) + " to " + text_of(move.to));
}

}  // namespace

void begin_move(const View& view, std::vector<Command>& commands) {
  if (!view.spreads || !view.are_settings_current || !view.landscape->routes().gaps().empty())
    return;
  const Holdings all = holdings_of(view);
  for (const auto& [store, one] : all) {
    const StoreInfo& seen = *one.store;
    if (seen.silent_us == 0 ? seen.is_suspect || seen.starts : one.seats > 0) return;
  }
  std::optional<Move> best;
  for (const auto& [id, range] : view.ranges()) {
    if (view.is_moving(range) || !view.leader_of(id)) return;
    search(view, all, range, has_room, best);
  }
  if (best) add_command(view, *best, commands);
}

bool continue_move(const View& view, const range::Descriptor& range,
                   std::vector<Command>& commands) {
  if (!view.spreads || !view.is_moving(range)) return false;
  const auto goes_on = [](const Move& move) {
    return move.has_begun() && move.to.store->fits(move.size, true);
  };
  std::optional<Move> best;
  search(view, holdings_of(view), range, goes_on, best);
  if (best) add_command(view, *best, commands);
  return best.has_value();
}

}  // namespace skald::balancers
