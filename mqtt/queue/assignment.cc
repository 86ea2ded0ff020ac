#include "mqtt/queue/assignment.h"

#include <algorithm>
#include <array>
#include <bitset>
#include <queue>
#include <tuple>

#include "mqtt/queue/guards.h"

namespace skald::queue {
namespace {

using Choice = Segments::Choice;

bool has_passed(const Returned& history, const ConsumerId& consumer) {
  return std::ranges::find(history.passed_by, consumer) != history.passed_by.end() &&
         SKALD_GUARD(Guard::kPassedStays);
}

/// One run of assign().
class Assignment {
 public:
  Assignment(Header& header, Backlog& backlog, Consumers& consumers)
      : header_(header), settings_(header.settings), backlog_(backlog), consumers_(consumers) {}

  void run() {
    find_takers();
    if (settings_.ordered && SKALD_GUARD(Guard::kOneHolder)) find_holders();
    for_returned([this](Offset offset) { assign_returned(offset); });
    if (backlog_.returned().size() >= kMaxReturned) return;
    for (Taker* taker : with_room_) line_.push({taker->rank(), taker});
    backlog_.segments().offer(
        [this](Offset offset, std::uint8_t hash) { return assign_fresh(offset, hash); },
        kLookAhead);
  }

 private:
  // A consumer's rank is the pair of its number of open claims and its Consumer::turn. The consumer
  // with the lowest rank is served next. No two ranks are equal.
  using Rank = std::pair<std::size_t, std::uint64_t>;
  struct Taker {
    ConsumerId id;
    Consumer* consumer = nullptr;
    std::size_t room = 0;

    Rank rank() const { return {consumer->claims.size(), consumer->turn}; }
  };

  /// Visits the requeued messages in order, and stops once kMaxReturned of them could not be
  /// assigned. This bounds the work per command, because the list can be very long after many
  /// consumers have died.
  void for_returned(absl::FunctionRef<void(Offset)> visit) {
    const auto& returned = backlog_.returned();
    std::size_t stayed = 0;
    for (auto at = returned.begin(); at != returned.end() && stayed < kMaxReturned;) {
      const Offset offset = *at;
      const std::size_t before = returned.size();
      visit(offset);
      const bool stays = returned.size() == before;
      if (stays) ++stayed;
      at = stays ? std::next(at) : returned.upper_bound(offset);
    }
  }

  bool all_have_passed(const Returned& history) const {
    const auto passed = std::ranges::count_if(history.passed_by, [this](const ConsumerId& id) {
      const auto found = consumers_.find(id);
      return found != consumers_.end() && found->second.stage == Stage::active;
    });
    return passed > 0 && passed == active_ && SKALD_GUARD(Guard::kPassedStays);
  }

  bool goes_alone(const Returned* history) const {
    return history != nullptr && history->is_suspect && SKALD_GUARD(Guard::kSuspectAlone) &&
           (history->tries >= kAloneFrom || history->tries + 1 == settings_.max_deliveries);
  }

  /// Returns the maximum number of open claims per consumer, which falls as the average message
  /// gets larger. Without this limit, one hung consumer could hold half of the group's byte limit,
  /// which would block the publishers.
  std::size_t credit_by_bytes() const {
    const Segments& segments = backlog_.segments();
    const std::uint64_t mean = segments.bytes() / segments.present() + 1;
    return std::max(settings_.max_bytes / 16, Segments::kBytes) / mean + 1;
  }

  std::size_t room_of(const Consumer& consumer) const {
    const std::size_t credit = SKALD_GUARD(Guard::kWithinCredit)
                                   ? std::min<std::size_t>(consumer.credit, most_credit_)
                                   : kMaxCredit;
    return credit - std::min(credit, consumer.claims.size());
  }

  void find_takers() {
    takers_.reserve(consumers_.size());
    for (auto& [id, consumer] : consumers_) {
      if (consumer.stage == Stage::moves_back) move_back(id, consumer);
      if (!id.epoch.node) continue;
      const auto& claims = consumer.claims;
      const bool takes = consumer.stage == Stage::active &&
                         !(claims.size() == 1 && goes_alone(backlog_.history_of(claims[0].offset)));
      takers_.push_back({id, &consumer, takes ? room_of(consumer) : 0});
      if (takers_.back().room > 0) with_room_.push_back(&takers_.back());
      if (consumer.stage == Stage::active) ++active_;
    }
  }

  /// For an ordered queue, finds the consumer that holds each topic hash. While a consumer has an
  /// unsettled message, all messages with the same topic hash must go to that consumer.
  ///
  /// Under a backlog, a consumer would never run out of messages, and so would hold its topics for
  /// ever. So if another consumer is idle, these topics are paused until their holder has settled
  /// its messages.
  void find_holders() {
    holds_topics_ = true;
    const bool one_is_idle = std::ranges::any_of(
        takers_, [](const Taker& one) { return one.room > 0 && one.consumer->claims.empty(); });
    for (Taker& taker : takers_) {
      const bool gives_way = one_is_idle && backlog_.waiting() > taker.room;
      for (const Claim& claim : taker.consumer->claims) {
        hold(taker, claim.offset, claim.hash);
        if (gives_way) blocked_.set(claim.hash);
      }
    }
  }

  void assign_returned(Offset offset) {
    const Returned& history = *backlog_.history_of(offset);
    if (settings_.max_deliveries != 0 && history.tries >= settings_.max_deliveries) {
      return give_up(offset);
    }
    if (!header_.route.declared && all_have_passed(history)) {
      return backlog_.finish(offset, &Counters::dropped_passed);
    }
    const std::uint8_t hash = backlog_.segments().hash_of(offset);
    if (blocked_[hash]) return;
    Taker* best = nullptr;
    for (Taker* taker : with_room_) {
      if ((holders_[hash] == nullptr || holders_[hash] == taker) &&
          (best == nullptr || taker->rank() < best->rank()) && !has_passed(history, taker->id)) {
        best = taker;
      }
    }
    const bool alone = goes_alone(&history);
    if (best != nullptr && (!alone || best->consumer->claims.empty()) &&
        !may_overtake(offset, hash)) {
      backlog_.take(offset);
      give(*best, offset, hash);
    } else if (holds_topics_) {
      blocked_.set(hash);
    }
    // This message is suspected of crashing consumers, so it must be the consumer's only one.
    // Assign nothing more to this consumer, whether it has just got the message or must first
    // settle its earlier ones.
    if (best != nullptr && alone) best->room = 0;
    if (best != nullptr && best->room == 0) std::erase(with_room_, best);
  }

  Choice assign_fresh(Offset offset, std::uint8_t hash) {
    Taker* const next = next_in_line();
    if (next == nullptr) return Choice::stop;
    Taker& taker = holders_[hash] != nullptr ? *holders_[hash] : *next;
    if (may_overtake(offset, hash)) blocked_.set(hash);
    if (blocked_[hash] || taker.room == 0) return Choice::skip;
    give(taker, offset, hash);
    return Choice::take;
  }

  /// Returns the lowest-ranked consumer that has room. Heap entries may have outdated ranks. Ranks
  /// only rise, so it is enough to correct an entry when it reaches the top.
  Taker* next_in_line() {
    while (!line_.empty()) {
      const auto [rank, taker] = line_.top();
      if (taker->room > 0 && (line_.size() == 1 || rank == taker->rank())) return taker;
      line_.pop();
      if (taker->room > 0) line_.push({taker->rank(), taker});
    }
    return nullptr;
  }

  void hold(Taker& taker, Offset offset, std::uint8_t hash) {
    holders_[hash] = &taker;
    if (taker.consumer->member.is_persistent() && taker.consumer->qos == codec::QoS::exactly_once &&
        backlog_.segments().qos_of(offset) == codec::QoS::at_least_once) {
      may_return_.set(hash);
    }
  }

  /// True if this QoS 2 message of an ordered queue must wait until an earlier QoS 1 message is
  /// settled. If a persistent member disconnected with both, the QoS 2 message would move to its
  /// inbox while the QoS 1 message is requeued, which could swap their order.
  bool may_overtake(Offset offset, std::uint8_t hash) const {
    return may_return_[hash] && backlog_.segments().qos_of(offset) == codec::QoS::exactly_once;
  }

  void give(Taker& taker, Offset offset, std::uint8_t hash) {
    --taker.room;
    if (holds_topics_) hold(taker, offset, hash);
    claim(*taker.consumer, offset, hash);
  }

  void claim(Consumer& consumer, Offset offset, std::uint8_t hash = 0) {
    consumer.claims.push_back({++consumer.last, offset, hash});
    consumer.turn = ++header_.turns;
    consumer.changed = true;
    ++consumer.new_claims;
  }

  void give_up(Offset offset) {
    if (settings_.dead_letters.empty())
      return backlog_.finish(offset, &Counters::dropped_deliveries);
    Consumer& consumer = own_consumer(header_, consumers_, Stage::dead_letters);
    if (room_of(consumer) == 0) return;
    backlog_.take(offset);
    claim(consumer, offset);
  }

  void move_back(const ConsumerId& id, Consumer& consumer) {
    for_returned([&](Offset offset) {
      if (offset >= consumer.until || room_of(consumer) == 0 ||
          has_passed(*backlog_.history_of(offset), id))
        return;
      backlog_.take(offset);
      claim(consumer, offset);
    });
    if (backlog_.returned().size() >= kMaxReturned) return;
    backlog_.segments().offer([&](Offset offset, std::uint8_t) {
      if (offset >= consumer.until || room_of(consumer) == 0) return Choice::stop;
      claim(consumer, offset);
      return Choice::take;
    });
  }

  Header& header_;
  const Settings& settings_;
  Backlog& backlog_;
  Consumers& consumers_;
  const std::size_t most_credit_ = credit_by_bytes();
  std::vector<Taker> takers_;
  // The takers that can accept more claims. The list is no longer updated once the returned
  // messages have been assigned.
  std::vector<Taker*> with_room_;
  std::ptrdiff_t active_ = 0;
  using Place = std::pair<Rank, Taker*>;
  std::priority_queue<Place, std::vector<Place>, std::greater<>> line_;
  // Only used for an ordered queue. The tables are indexed by the topic's one-byte hash.
  bool holds_topics_ = false;
  std::array<Taker*, 256> holders_{};
  // Topic hashes with an open QoS 1 claim that QoS 2 must not overtake; see may_overtake().
  std::bitset<256> may_return_;
  // Topic hashes for which no further message may be assigned in this run.
  std::bitset<256> blocked_;
};

}  // namespace

void assign(Header& header, Backlog& backlog, Consumers& consumers) {
  if (backlog.waiting() > 0) Assignment(header, backlog, consumers).run();
}

Consumer& own_consumer(Header& header, Consumers& consumers, Stage stage) {
  for (auto& [id, consumer] : consumers) {
    if (id.epoch.node) break;
    if (consumer.stage == stage) return consumer;
  }
  const ConsumerId id{{NodeId{0}, EpochNumber{header.birth}}, ++header.turns};
  return consumers[id] = {.stage = stage, .credit = kMaxBlockMessages, .changed = true};
}

}  // namespace skald::queue
