#include "mqtt/state/queue/assignment.h"

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <queue>
#include <tuple>

#include "mqtt/state/queue/guards.h"
#include "mqtt/state/queue/retries.h"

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

  void run(Served served) {
    if (served != Served::none) assign_to_members(served);
    assign_given_up();
  }

 private:
  void assign_to_members(Served served) {
    find_takers();
    if (served == Served::one) keep_one_taker();
    if (settings_.ordered && SKALD_GUARD(Guard::kOneHolder)) find_holders();
    for_returned([this](Offset offset) {
      assign_parked(offset);
      assign_again(offset);
      // Otherwise the message would count towards kMaxReturned, and stop the consumer.
      const auto has_passed_it = [offset](const Taker* one) {
        return one->consumer->passed.contains(offset);
      };
      if (std::ranges::any_of(with_room_, has_passed_it) && backlog_.returned().contains(offset) &&
          !is_used_up(*backlog_.history_of(offset)))
        backlog_.park(offset);
    });
    if (backlog_.returned().size() >= kMaxReturned) return;
    assign_parked(kNoOffset);
    if (backlog_.segments().parked() >= kMaxReturned && !SKALD_GUARD(Guard::kPassedParked)) return;
    for (Taker* taker : with_room_) line_.push({taker->rank(), taker});
    backlog_.segments().offer(
        [this](Offset offset, std::uint8_t hash) { return assign_fresh(offset, hash); },
        kLookAhead);
  }

  // A consumer's rank is the pair of its number of open claims and its Consumer::turn. The consumer
  // with the lowest rank is served next. No two ranks are equal.
  using Rank = std::pair<std::size_t, std::uint64_t>;
  struct Taker {
    Consumer* consumer = nullptr;
    std::size_t room = 0;
    Offset next_parked = kNoOffset;  // the next parked message to offer it

    Rank rank() const { return {consumer->claims.size(), consumer->turn}; }
    bool has_room_for(Offset offset) const {
      return room > 0 && offset < consumer->passed.horizon();
    }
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
      if (returned.size() == before) ++stayed;
      at = returned.upper_bound(offset);  // giving up a parked message changes the set, too
    }
  }

  /// The first parked message from `from` on that the consumer has not passed, or kNoOffset.
  Offset next_parked(const Consumer& consumer, Offset from) const {
    for (;;) {
      const Offset offset = backlog_.segments().next_parked(from);
      if (offset >= consumer.passed.horizon()) return kNoOffset;
      from = consumer.passed.next_outside(offset);
      if (from == offset || !SKALD_GUARD(Guard::kPassedStays)) return offset;
    }
  }

  /// Offers the parked messages below `end` in order. Those that all takers have passed cost no
  /// work. Once kMaxReturned could not be assigned, a taker gets nothing behind the next message
  /// that it has to wait for.
  void assign_parked(Offset end) {
    while (backlog_.segments().parked() > 0) {
      Offset offset = end;
      for (const Taker* taker : with_room_) offset = std::min(offset, taker->next_parked);
      if (offset == end) return;
      assign_again(offset);
      const bool ends = backlog_.segments().is_parked(offset) && ++parked_in_vain_ > kMaxReturned;
      for (Taker* taker : with_room_) {
        if (taker->next_parked != offset) continue;
        taker->next_parked = next_parked(*taker->consumer, offset + 1);
        if (ends) taker->room = 0;
      }
      if (ends) forget_full();
    }
  }

  bool may_get(const Taker& taker, Offset offset) const {
    const Passed& passed = taker.consumer->passed;
    return offset < passed.horizon() &&
           !(passed.contains(offset) && SKALD_GUARD(Guard::kPassedStays));
  }

  bool is_used_up(const Returned& history) const {
    return history.reason != Reason::none ||
           (settings_.max_deliveries != 0 && history.tries >= settings_.max_deliveries);
  }

  static bool goes_alone(const Returned& history, const Consumer& to) {
    return history.is_suspect && SKALD_GUARD(Guard::kSuspectAlone) &&
           (to.last == 0 || history.ends >= kAloneFromEnds);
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
    std::size_t credit = std::min<std::size_t>(consumer.credit, most_credit_);
    if (settings_.prefetch != 0 && !is_transfer(consumer.stage))
      credit = std::min<std::size_t>(credit, settings_.prefetch);
    if (!SKALD_GUARD(Guard::kWithinCredit)) credit = kMaxCredit;
    return credit - std::min(credit, consumer.claims.size());
  }

  void find_takers() {
    takers_.reserve(consumers_.size());
    for (auto& [id, consumer] : consumers_) {
      if (consumer.stage == Stage::moves_back) move_back(id, consumer);
      if (!id.epoch.node) continue;
      const bool takes = consumer.stage == Stage::active && !consumer.is_alone;
      takers_.push_back({&consumer, takes ? room_of(consumer) : 0});
      if (takers_.back().room > 0) with_room_.push_back(&takers_.back());
    }
    if (backlog_.segments().parked() == 0) return;
    for (Taker* taker : with_room_) taker->next_parked = next_parked(*taker->consumer, 0);
  }

  void keep_one_taker() {
    if (with_room_.empty()) return;
    const auto served = std::ranges::find_if(takers_, [](const Taker& one) {
      // One that has left without claims is erased at the end of this command.
      const Consumer& consumer = *one.consumer;
      return consumer.stage == Stage::active ? consumer.last != 0 : !consumer.claims.empty();
    });
    const Taker* const kept = served != takers_.end() ? &*served : with_room_.front();
    for (Taker* taker : with_room_) {
      if (taker != kept) taker->room = 0;
    }
    forget_full();
  }

  void forget_full() {
    const auto is_full = [](const Taker* one) { return one->room == 0; };
    with_room_.erase(std::remove_if(with_room_.begin(), with_room_.end(), is_full),
                     with_room_.end());
  }

  /// For an ordered queue, finds the consumer that holds each topic hash. While a consumer has an
  /// unsettled message, all messages with the same topic hash must go to that consumer.
  ///
  /// Under a backlog, a consumer would never run out of messages, and so would hold its topics for
  /// ever. So if another consumer is idle, these topics are paused until their holder has settled
  /// its messages.
  void find_holders() {
    holds_topics_ = true;
    for (const auto& [hash, count] : backlog_.aside().paused_hashes())
      blocked_[hash] = SKALD_GUARD(Guard::kPausedKeepsOrder);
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

  /// Tries to assign a returned or parked message.
  void assign_again(Offset offset) {
    const Returned untried{};
    const Returned* const known = backlog_.history_of(offset);
    const Returned& history = known != nullptr ? *known : untried;
    if (is_used_up(history))
      return backlog_.give_up(offset, std::max(history.reason, Reason::max_deliveries));
    const std::uint8_t hash = backlog_.segments().hash_of(offset);
    if (blocked_[hash]) return;
    const bool prefers_new = history.is_suspect;
    const auto rank = [prefers_new](const Taker* one) {
      return std::pair(prefers_new && one->consumer->last != 0, one->rank());
    };
    Taker* best = nullptr;
    for (Taker* taker : with_room_) {
      if ((holders_[hash] == nullptr || holders_[hash] == taker) &&
          (best == nullptr || rank(taker) < rank(best)) && may_get(*taker, offset)) {
        best = taker;
      }
    }
    const bool alone = best != nullptr && goes_alone(history, *best->consumer);
    if (best != nullptr && (!alone || best->consumer->claims.empty()) &&
        !may_overtake(offset, hash)) {
      backlog_.take(offset);
      give(*best, offset, hash);
      best->consumer->is_alone = alone;
    } else if (holds_topics_ && best != nullptr) {
      blocked_.set(hash);
    }
    // This message is suspected of crashing consumers, so it must be the consumer's only one.
    // Assign nothing more to this consumer, whether it has just got the message or must first
    // settle its earlier ones.
    if (alone) best->room = 0;
    if (best != nullptr && best->room == 0) with_room_.erase(std::ranges::find(with_room_, best));
  }

  Choice assign_fresh(Offset offset, std::uint8_t hash) {
    Taker* const next = next_in_line(offset);
    if (next == nullptr) return Choice::stop;
    Taker& taker = holders_[hash] != nullptr ? *holders_[hash] : *next;
    if (may_overtake(offset, hash)) blocked_.set(hash);
    if (blocked_[hash] || !taker.has_room_for(offset)) return Choice::skip;
    give(taker, offset, hash);
    return Choice::take;
  }

  /// Returns the lowest-ranked consumer that has room. Heap entries may have outdated ranks. Ranks
  /// only rise, so it is enough to correct an entry when it reaches the top.
  Taker* next_in_line(Offset offset) {
    while (!line_.empty()) {
      const auto [rank, taker] = line_.top();
      const bool has_room = taker->has_room_for(offset);
      if (has_room && (line_.size() == 1 || rank == taker->rank())) return taker;
      line_.pop();
      if (has_room) line_.push({taker->rank(), taker});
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
    add_claim(header_, *taker.consumer, offset, hash);
  }

  bool to_dead_letters(Offset offset) {
    Consumer& consumer = own_consumer(header_, consumers_, Stage::dead_letters);
    if (room_of(consumer) == 0) return false;
    backlog_.take(offset);
    add_claim(header_, consumer, offset);
    return true;
  }

  void assign_given_up() {
    const SetAside::Offsets& given_up = backlog_.aside().given_up();
    for (std::size_t left = kMaxReturned; left > 0 && !given_up.empty(); --left) {
      const Offset offset = *given_up.begin();
      if (settings_.dead_letters.empty()) {
        backlog_.give_up(offset, backlog_.history_of(offset)->reason);
      } else if (!to_dead_letters(offset)) {
        return;
      }
    }
  }

  void move_back(const ConsumerId& id, Consumer& consumer) {
    const auto take = [&](Offset offset) {
      const Returned* history = backlog_.history_of(offset);
      if (offset >= consumer.until || room_of(consumer) == 0 ||
          (history != nullptr && has_passed(*history, id)))
        return false;
      backlog_.take(offset);
      add_claim(header_, consumer, offset);
      return true;
    };
    for_returned([&](Offset offset) { take(offset); });
    std::size_t stayed = backlog_.returned().size();
    const SetAside::Offsets& aside = backlog_.aside().all();
    for (auto at = aside.begin(); at != aside.end() && stayed < kMaxReturned;) {
      const Offset offset = *at;
      if (offset >= consumer.until || room_of(consumer) == 0) break;
      if (!take(offset)) ++stayed;
      at = aside.upper_bound(offset);
    }
    for (Offset offset = backlog_.segments().next_parked(0);
         offset < consumer.until && room_of(consumer) > 0 && stayed < kMaxReturned;
         offset = backlog_.segments().next_parked(offset + 1)) {
      if (!take(offset)) ++stayed;
    }
    if (stayed >= kMaxReturned) return;
    backlog_.segments().offer([&](Offset offset, std::uint8_t) {
      if (offset >= consumer.until || room_of(consumer) == 0) return Choice::stop;
      add_claim(header_, consumer, offset);
      return Choice::take;
    });
  }

  Header& header_;
  const Settings& settings_;
  Backlog& backlog_;
  Consumers& consumers_;
  std::size_t parked_in_vain_ = 0;  // parked messages that were offered, and stayed
  const std::size_t most_credit_ = credit_by_bytes();
  template <class T>
  using Few = absl::InlinedVector<T, 8>;
  Few<Taker> takers_;
  // The takers that can accept more claims. The list is no longer updated once the returned and
  // parked messages have been assigned.
  Few<Taker*> with_room_;
  using Place = std::pair<Rank, Taker*>;
  std::priority_queue<Place, Few<Place>, std::greater<>> line_;
  // Only used for an ordered queue. The tables are indexed by the topic's one-byte hash.
  bool holds_topics_ = false;
  std::array<Taker*, 256> holders_{};
  // Topic hashes with an open QoS 1 claim that QoS 2 must not overtake; see may_overtake().
  std::bitset<256> may_return_;
  // Topic hashes for which no further message may be assigned in this run.
  std::bitset<256> blocked_;
};

}  // namespace

void assign(Header& header, Backlog& backlog, Consumers& consumers, Served served) {
  if (backlog.waiting() > 0) Assignment(header, backlog, consumers).run(served);
}

void assign_due(Header& header, Backlog& backlog, Consumers& consumers, std::uint64_t now_ms) {
  Segments& segments = backlog.segments();
  std::array<std::size_t, 256> by_topic{};  // claims
  std::size_t room = kMaxBlockMessages;
  // A topic leaves a quarter of the free claims to others, because its receivers may be slow.
  const auto has_room = [&](unsigned topic) { return by_topic[topic] < 3 * room; };
  const auto next_again = [&] {
    return backlog.returned().empty() ? backlog.due_order().next(has_room)
                                      : *backlog.returned().begin();
  };
  if (next_again() == kNoOffset && segments.next_sweep_ms() > now_ms) return;
  Consumer& consumer = own_consumer(header, consumers, Stage::releases);
  const auto count = [&](Offset offset) {
    ++by_topic[DueOrder::topic_of(segments.place_of(offset))];
    room = consumer.credit - consumer.claims.size();
  };
  for (const Claim& claim : consumer.claims) count(claim.offset);
  for (Offset offset = next_again(); room > 0 && offset != kNoOffset; offset = next_again()) {
    backlog.take(offset);
    add_claim(header, consumer, offset);
    count(offset);
  }
  // Messages that are cancelled or set aside take no room, so count the steps, too.
  for (std::size_t steps = 0;
       steps < consumer.credit && room > 0 && segments.next_sweep_ms() <= now_ms; ++steps) {
    for (const Offset offset : segments.take_due(room)) {
      const DueOrder::Place place = segments.place_of(offset);
      if (backlog.fell_due(offset, place == 0 || has_room(DueOrder::topic_of(place)))) {
        add_claim(header, consumer, offset);
        count(offset);
      } else {
        ++steps;
      }
    }
  }
}

void add_claim(Header& header, Consumer& consumer, Offset offset, std::uint8_t hash) {
  consumer.claims.push_back({++consumer.last, offset, hash});
  consumer.turn = ++header.turns;
  consumer.changed = true;
  ++consumer.new_claims;
}

Consumer& own_consumer(Header& header, Consumers& consumers, Stage stage) {
  for (auto& [id, consumer] : consumers) {
    if (id.epoch.node) break;
    if (consumer.stage == stage) return consumer;
  }
  const ConsumerId id{{NodeId{0}, EpochNumber{header.birth}}, ++header.turns};
  // Receivers know a delayed message by the number of its claim, so these must never repeat.
  const std::uint64_t last = stage == Stage::releases ? header.turns : 0;
  return consumers[id] = {
             .stage = stage, .credit = kMaxBlockMessages, .last = last, .changed = true};
}

}  // namespace skald::queue
