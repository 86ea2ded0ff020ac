#include "mqtt/queue/queue.h"

#include <algorithm>
#include <set>
#include <utility>

#include "mqtt/queue/codec.h"
#include "mqtt/queue/guards.h"
#include "mqtt/queue/names.h"
#include "mqtt/sink/envelope.h"
#include "mqtt/tenant/budget_guards.h"

namespace skald::queue {
namespace {

using codec::QoS;

constexpr std::uint64_t kAll = ~std::uint64_t{0};

bool is_valid(const Append& append) {
  std::uint64_t bytes = 0;
  for (const Append::Head& head : append.heads) bytes += head.bytes;
  return append.heads.size() <= kMaxBlockMessages && bytes == append.block.size();
}

std::uint64_t above(std::uint64_t high, std::uint64_t low) { return high - std::min(high, low); }

std::vector<Offset> claimed_offsets(const Consumers& consumers) {
  std::vector<Offset> all;
  for (const auto& [id, consumer] : consumers) {
    for (const Claim& claim : consumer.claims) all.push_back(claim.offset);
  }
  std::ranges::sort(all);
  return all;
}

}  // namespace

Answer Queue::apply(Step& step, const Operation& operation) {
  const bool needs_none = std::holds_alternative<Join>(operation) ||
                          std::holds_alternative<Declare>(operation) ||
                          std::holds_alternative<Resign>(operation);
  if (!is_alive() && !needs_none) return {.result = Answer::Result::no_queue};
  return std::visit([&](const auto& one) { return run(step, one); }, operation);
}

bool Queue::has_active() const {
  return std::ranges::any_of(consumers_,
                             [](const auto& one) { return one.second.stage == Stage::active; });
}

Settings Queue::group_settings() const {
  return {.ordered = id_.starts_with(topic::kOrderedShare),
          .max_bytes = 0,
          .when_full = WhenFull::drop_newest};
}

// -- appending

Answer Queue::run(Step& step, const Append& append) {
  if (append.route < header_.birth) return {.result = Answer::Result::no_queue};
  if (!is_valid(append)) return {.result = Answer::Result::invalid};
  Settings& settings = header_.settings;
  if (!header_.route.declared) settings.max_bytes = append.group_bytes;
  if (backlog_.segments().bytes() <= settings.max_bytes / 2) {
    header_.admission.progress_ms = step.now_ms;
  }
  Answer answer{.refuses = settings.when_full == WhenFull::refuse};
  std::uint64_t room = room_for(append);
  std::vector<bool> taken(append.heads.size());
  auto next_once = append.once.begin();
  for (std::uint32_t i = 0; i < append.heads.size(); ++i) {
    const bool is_named = next_once != append.once.end() && next_once->message == i;
    const Append::Once* once = is_named ? &*next_once++ : nullptr;
    std::string key;
    if (is_named) {
      key = key_of(prefix_, Tag::recent,
                   '\1' + rest_of(once->publisher.epoch, once->publisher.session));
    }
    if (is_named && recent_.has(key, once->sequence) && SKALD_GUARD(Guard::kAppendOnce)) {
      ++header_.counters.repeated;
    } else if (append.heads[i].bytes > std::min(room, settings.max_bytes)) {
      const bool is_told = answer.refuses && append.heads[i].qos != QoS::at_most_once;
      ++(is_told ? header_.counters.refused : header_.counters.dropped_full);
      answer.left_out.push_back(i);
    } else {
      taken[i] = true;
      room -= append.heads[i].bytes;
      if (is_named) recent_.add(key, once->sequence, once->done_below, step.now_ms);
    }
  }
  store(step, append, taken);
  answer.amount = admit(step, append.timeout_ms);
  const Segments& segments = backlog_.segments();
  answer.fill = {segments.bytes(), segments.present(), settings.max_bytes, has_active()};
  header_.counters.refused += append.refused;
  return answer;
}

std::uint64_t Queue::room_for(const Append& append) const {
  const std::uint64_t bytes = backlog_.segments().bytes();
  const Settings& settings = header_.settings;
  if (append.room == Append::Room::admitted && settings.when_full == WhenFull::refuse &&
      SKALD_GUARD(budget::Guard::kUnderWayTaken))
    return kAll;
  if (append.room == Append::Room::any || append.room == Append::Room::admitted) {
    return settings.when_full == WhenFull::drop_oldest ? kAll : above(settings.max_bytes, bytes);
  }
  if (append.room == Append::Room::none || !has_active()) return 0;
  return above(std::min(settings.max_bytes, kPassingBytes), bytes);
}

void Queue::store(Step& step, const Append& append, const std::vector<bool>& taken) {
  std::vector<Append::Head> heads;
  std::string block;
  heads.reserve(append.heads.size());
  block.reserve(append.block.size());
  for (std::size_t i = 0, at = 0; i < taken.size(); at += append.heads[i++].bytes) {
    if (!taken[i]) continue;
    heads.push_back(append.heads[i]);
    block.append(append.block, at, append.heads[i].bytes);
  }
  if (heads.empty()) return;
  put(step.writes, key_of(prefix_, Tag::block, header_.next), std::move(block));
  backlog_.segments().append(heads, step.now_ms);
  header_.counters.appended += heads.size();
  if (header_.settings.when_full != WhenFull::drop_oldest) return;
  // Bound the drops per command, so a sharply lowered limit is reached in steps.
  for (std::size_t left = 64 * kMaxBlockMessages;
       left > 0 && backlog_.segments().bytes() > header_.settings.max_bytes &&
       backlog_.waiting() > 0;
       --left) {
    backlog_.drop_oldest();
  }
}

/// Back-pressure: returns how many more bytes the queue accepts before publishers must wait.
///
/// Publishers wait while the queue is larger than admission.mark, which is normally half of its
/// limit. They do not wait if the members are offline or have settled nothing for `timeout_ms`, so
/// a backlog can build up. When members return, the mark starts at the size of that backlog and
/// falls as it drains. Publishers are thus slowed to the members' pace instead of being stopped.
/// Messages that wait for an absent member do not drain, so only the remaining room is halved.
std::uint64_t Queue::admit(const Step& step, std::uint32_t timeout_ms) {
  if (header_.route.declared || !SKALD_GUARD(Guard::kAdmitted)) return kAll;
  const std::uint64_t limit = header_.settings.max_bytes;
  const std::uint64_t bytes = backlog_.segments().bytes();
  Admission& admission = header_.admission;
  if (!has_active() || step.now_ms >= admission.progress_ms + timeout_ms) {
    admission.mark = bytes;
    return limit / 2;
  }
  const std::uint64_t half = (limit + std::min(limit, bytes_for_absent())) / 2;
  admission.mark = std::max(half, std::min({admission.mark, limit, bytes + limit / 16}));
  return above(admission.mark, bytes);
}

// -- members come and go

std::string Queue::tombstone_of(const Member& member) const {
  return key_of(prefix_, Tag::recent, '\0' + rest_of(member));
}

std::size_t Queue::count_members() const {
  return members_.size() + std::ranges::count_if(consumers_, [](const auto& one) {
           return one.second.stage == Stage::active && !one.second.member.is_persistent();
         });
}

Answer Queue::run(Step& step, const Join& join) {
  const Member& member = join.member;
  const bool consumes = join.consumer.number != 0;
  if (consumes ? !join.consumer.epoch.node || consumers_.contains(join.consumer)
               : !member.is_persistent()) {
    return {.result = Answer::Result::invalid};
  }
  if (member.is_persistent() && recent_.has(tombstone_of(member), member.incarnation) &&
      SKALD_GUARD(Guard::kResignedStays)) {
    return {.result = Answer::Result::resigned};
  }
  const std::string rest = rest_of(member);
  const bool is_known = member.is_persistent() && members_.contains(rest);
  const std::size_t most = join.max_members != 0 ? join.max_members : kMaxMembers;
  if ((!is_known && count_members() >= most) || (!is_alive() && !join.may_found)) {
    return {.result = Answer::Result::full};
  }
  if (!is_alive()) {
    header_.birth = header_.route.incarnation = step.next_number();
    if (!is_alive()) return {.result = Answer::Result::invalid};
    header_.settings = group_settings();
  }
  if (member.is_persistent() && members_[rest].incarnation < member.incarnation) {
    members_[rest] = {member.incarnation};
    put(step.writes, key_of(prefix_, Tag::member, rest), encoded(members_[rest], step.level));
  }
  if (consumes) {
    if (!has_active()) header_.admission.progress_ms = step.now_ms;
    consumers_[join.consumer] = {.member = member,
                                 .qos = join.qos,
                                 .credit = std::min(join.credit, kMaxCredit),
                                 .turn = ++header_.turns,
                                 .changed = true};
  }
  return {.route = header_.route};
}

Answer Queue::run(Step& step, const Resign& resign) {
  const Member& member = resign.member;
  recent_.add(tombstone_of(member), member.incarnation, member.incarnation, step.now_ms);
  const auto found = members_.find(rest_of(member));
  if (found != members_.end() && found->second.incarnation <= member.incarnation) {
    erase(step.writes, key_of(prefix_, Tag::member, found->first));
    members_.erase(found);
  }
  return {};
}

Answer Queue::run(Step& step, const Leave& leave) {
  const auto found = consumers_.find(leave.consumer);
  if (found != consumers_.end() && found->second.stage < Stage::lost) {
    if (found->second.stage == Stage::active) remember_passed(step, found->second);
    end_consumer(found->second, leave.sent_up_to, leave.keeps_sent);
  }
  return {};
}

bool Queue::end_epoch(LivenessEpoch epoch) {
  bool any = false;
  for (auto at = consumers_.lower_bound({{epoch.node, EpochNumber{0}}, 0});
       at != consumers_.end() && at->first.epoch <= epoch; ++at) {
    if (at->second.stage >= Stage::lost || !SKALD_GUARD(Guard::kEpochEndsConsumers)) continue;
    at->second.stage = Stage::lost;
    any = at->second.changed = true;
  }
  return any;
}

void Queue::end_consumer(Consumer& consumer, std::uint64_t sent_up_to, bool keeps_sent) {
  const bool hands_over = consumer.member.is_persistent() && SKALD_GUARD(Guard::kHandOverGoesOn);
  for (const Claim& claim : std::exchange(consumer.claims, {})) {
    const QoS qos = std::min(consumer.qos, backlog_.segments().qos_of(claim.offset));
    if (claim.number > sent_up_to && SKALD_GUARD(Guard::kUnsentReturn)) {
      backlog_.give_back(claim.offset);
    } else if (keeps_sent || (qos == QoS::exactly_once && hands_over)) {
      consumer.claims.push_back(claim);
    } else if (qos == QoS::at_least_once ? SKALD_GUARD(Guard::kSentReturn)
                                         : !SKALD_GUARD(Guard::kSentStays)) {
      // Requeue the message, and mark it as a possible cause of the disconnect. Sinks are exempt,
      // because a message cannot crash a sink.
      try_again(claim.offset, !sink::is_sink_queue(id_));
    } else {
      backlog_.finish(claim.offset, &Counters::dropped_in_doubt);  // [MQTT-4.8.2-5]
    }
  }
  consumer.stage = keeps_sent ? Stage::retired : Stage::hands_over;
  consumer.changed = true;
}

// -- settling

Answer Queue::run(Step& step, const Settle& settle) {
  const auto found = consumers_.find(settle.consumer);
  if (found == consumers_.end()) return {};
  Consumer& consumer = found->second;
  const std::uint64_t bytes_before = backlog_.segments().bytes();
  for (const Settle::Run& run : settle.runs) {
    const auto first = std::ranges::lower_bound(consumer.claims, run.first, {}, &Claim::number);
    auto end = first;
    for (; end != consumer.claims.end() && end->number - run.first < run.count; ++end) {
      settle_one(step, settle.consumer, consumer, end->offset, run.outcome);
      consumer.changed = true;
    }
    consumer.claims.erase(first, end);
  }
  if (settle.credit != 0) {
    consumer.credit = std::min(settle.credit, kMaxCredit);
    consumer.changed = true;
  }
  const std::uint64_t freed = above(bytes_before, backlog_.segments().bytes());
  Admission& admission = header_.admission;
  if (freed > 0) admission.progress_ms = step.now_ms;
  // A nearly full queue needs to regain room for messages already in flight. So lower the
  // back-pressure threshold (`mark`), which lets publishers refill only half of the freed bytes.
  if (admission.mark > header_.settings.max_bytes / 4 * 3)
    admission.mark = above(admission.mark, freed / 2);
  return {};
}

void Queue::settle_one(const Step& step, const ConsumerId& id, Consumer& consumer, Offset offset,
                       Outcome outcome) {
  switch (outcome) {
    case Outcome::done:
      return backlog_.finish(offset, consumer.stage == Stage::dead_letters ? &Counters::dead_letters
                                                                           : &Counters::settled);
    case Outcome::expired:
      return backlog_.finish(offset, &Counters::dropped_expired);
    case Outcome::in_doubt:
      return backlog_.finish(offset, &Counters::dropped_in_doubt);
    case Outcome::rejected:
      return try_again(offset, false);
    case Outcome::unsent:
      backlog_.give_back(offset);
      return;
    case Outcome::passed:
      break;
  }
  if (consumer.stage == Stage::dead_letters)
    return backlog_.finish(offset, &Counters::dropped_deliveries);
  if (step.level >= kParkingLevel && !is_transfer(consumer.stage)) {
    consumer.passed.add(offset);
    consumer.has_passed_more = true;
    return backlog_.park(offset);
  }
  std::vector<ConsumerId>& passed_by = backlog_.give_back(offset).passed_by;
  std::erase_if(passed_by,
                [&](const ConsumerId& one) { return one == id || !consumers_.contains(one); });
  passed_by.push_back(id);
}

void Queue::try_again(Offset offset, bool is_suspect) {
  Returned& history = backlog_.give_back(offset);
  ++history.tries;
  history.is_suspect = is_suspect;
  ++header_.counters.returned;
}

// -- passed messages

/// Moves the passes of a consumer that ends to its member, if that is persistent.
void Queue::remember_passed(Step& step, Consumer& consumer) {
  if (consumer.has_passed_more) compact_passed();
  Passed passed = std::exchange(consumer.passed, {});
  const auto found = members_.find(rest_of(consumer.member));
  if (found == members_.end() || !SKALD_GUARD(Guard::kPassedRemembered)) return;
  auto& [rest, membership] = *found;
  if (membership.incarnation != consumer.member.incarnation ||
      (passed.empty() && membership.passed.empty()))
    return;
  membership.passed = std::move(passed);
  put(step.writes, key_of(prefix_, Tag::member, rest), encoded(membership, step.level));
}

void Queue::compact_passed() {
  std::optional<std::vector<Offset>> claimed;  // sorted; gathered on first use
  const auto has_message = [&](Offset from, Offset to) {
    const auto returned = backlog_.returned().lower_bound(from);
    if (returned != backlog_.returned().end() && *returned < to) return true;
    if (backlog_.segments().has_waiting(from, to)) return true;
    if (!claimed) claimed = claimed_offsets(consumers_);
    const auto first = std::ranges::lower_bound(*claimed, from);
    return first != claimed->end() && *first < to;
  };
  for (auto& [id, consumer] : consumers_) {
    if (std::exchange(consumer.has_passed_more, false) || consumer.passed.is_full())
      consumer.changed |= consumer.passed.compact(has_message);
  }
}

/// Returns the passes of each member of a group, absent ones too. The result is empty if no message
/// can be unreadable.
std::vector<const Passed*> Queue::passed_by_each_member() const {
  if (header_.route.declared || backlog_.segments().parked() == 0) return {};
  std::vector<const Passed*> by_each;
  std::set<std::pair<std::string, std::uint64_t>> connected;
  for (const auto& [id, consumer] : consumers_) {
    if (consumer.stage != Stage::active) continue;
    if (consumer.passed.empty()) return {};
    by_each.push_back(&consumer.passed);
    connected.emplace(rest_of(consumer.member), consumer.member.incarnation);
  }
  for (const auto& [rest, membership] : members_) {
    if (connected.contains({rest, membership.incarnation}) || !SKALD_GUARD(Guard::kAbsentCounts))
      continue;
    if (membership.passed.empty()) return {};
    by_each.push_back(&membership.passed);
  }
  return by_each;
}

/// The first parked message from `from` on that each member has passed, or kNoOffset.
Offset Queue::next_unreadable(const std::vector<const Passed*>& by_each, Offset from) const {
  if (by_each.empty()) return kNoOffset;
  for (;;) {
    const Offset offset = from = backlog_.segments().next_parked(from);
    for (const Passed* passed : by_each) from = passed->next_inside(from);
    if (from == offset) return offset;
  }
}

/// Drops a bounded number of the messages that each member has passed. Ticks drop the rest.
void Queue::drop_unreadable() {
  const std::vector<const Passed*> by_each = passed_by_each_member();
  Offset offset = 0;
  for (std::size_t left = Step::kWritesMax; left > 0; --left) {
    offset = next_unreadable(by_each, offset);
    if (offset == kNoOffset) return;
    backlog_.finish(offset, &Counters::dropped_passed);
  }
}

/// Estimates the size of the messages that only an absent member can take: all parked ones, if each
/// connected member has passed the oldest.
std::uint64_t Queue::bytes_for_absent() const {
  const Segments& segments = backlog_.segments();
  if (segments.parked() == 0 || !SKALD_GUARD(Guard::kParkedAdmitted)) return 0;
  const Offset oldest = segments.next_parked(0);
  for (const auto& [id, consumer] : consumers_) {
    if (consumer.stage == Stage::active && !consumer.passed.contains(oldest)) return 0;
  }
  return (segments.bytes() / segments.present() + 1) * segments.parked();
}

// -- operators

/// Gives the queue's route a new incarnation, and records the intent to update it. Returns false if
/// the command has used up its supply of incarnation numbers.
bool Queue::reroute(Step& step, Reroute::Change change) {
  const std::uint64_t incarnation = step.next_number();
  if (incarnation == 0) return false;
  header_.route = {incarnation, change == Reroute::Change::declared};
  step.reroutes.push_back({incarnation, prefix_, change});
  return true;
}

void Queue::end_own_consumer(Stage stage) {
  for (auto& [id, consumer] : consumers_) {
    if (consumer.stage == stage) end_consumer(consumer, 0, true);
  }
}

Answer Queue::run(Step& step, const Declare& declare) {
  if (!is_alive() && !declare.may_found) return {.result = Answer::Result::full};
  if (!id_.starts_with(topic::kShare) ||
      declare.settings.dead_letters == topic::parse_filter(id_).group ||
      (!header_.route.declared && !reroute(step, Reroute::Change::declared))) {
    return {.result = Answer::Result::invalid};
  }
  if (!is_alive()) header_.birth = header_.route.incarnation;
  header_.settings = declare.settings;
  if (declare.settings.dead_letters.empty()) end_own_consumer(Stage::dead_letters);
  return {.route = header_.route};
}

Answer Queue::run(Step& step, const Undeclare&) {
  if (!header_.route.declared) return {.result = Answer::Result::no_queue};
  if (!reroute(step, Reroute::Change::undeclared)) return {.result = Answer::Result::invalid};
  header_.settings = group_settings();
  header_.admission = {backlog_.segments().bytes(), step.now_ms};
  end_own_consumer(Stage::dead_letters);
  return {.route = header_.route};
}

Answer Queue::run(Step&, const Purge&) {
  end_own_consumer(Stage::dead_letters);
  end_own_consumer(Stage::moves_back);
  const std::uint64_t waiting = backlog_.waiting();
  backlog_.drop_below(header_.next, &Counters::dropped_purged);
  return {.amount = waiting};
}

Answer Queue::run(Step&, const MoveBack&) {
  Consumer& consumer = own_consumer(header_, consumers_, Stage::moves_back);
  consumer.until = header_.next;
  consumer.changed = true;
  return {.amount = backlog_.waiting()};
}

// -- the end of a command

void Queue::end() {
  for (auto& [id, consumer] : consumers_) {
    for (const Claim& claim : std::exchange(consumer.claims, {})) {
      backlog_.finish(claim.offset, &Counters::dropped_with_end);
    }
  }
  backlog_.drop_below(header_.next, &Counters::dropped_with_end);
  header_.birth = 0;
}

/// Drops the waiting messages that exceed max_age_s, and a bounded number of those whose own expiry
/// has passed [MQTT-3.3.2-5]. Ticks drop the rest.
void Queue::drop_expired(Step& step) {
  const std::uint64_t bytes_before = backlog_.segments().bytes();
  if (const std::uint64_t age_ms = std::uint64_t{1000} * header_.settings.max_age_s; age_ms != 0) {
    backlog_.drop_below(backlog_.segments().end_at(above(step.now_ms, age_ms)),
                        &Counters::dropped_expired);
  }
  while (backlog_.segments().next_sweep_ms() <= step.now_ms && step.sweeps_left > 0 &&
         step.writes.size() < Step::kWritesMax) {
    --step.sweeps_left;
    backlog_.sweep(step.now_ms, prefix_, step.writes);
  }
  step.expired_bytes += bytes_before - backlog_.segments().bytes();
}

void Queue::end_command(Step& step) {
  std::size_t work = step.writes.size();
  for (auto& [id, consumer] : consumers_) {
    if (consumer.stage != Stage::lost || work >= Step::kWritesMax) continue;
    work += consumer.claims.size();
    remember_passed(step, consumer);
    end_consumer(consumer, kAll, false);
  }
  if (is_alive() && !is_wanted() && reroute(step, Reroute::Change::ended)) end();
  drop_expired(step);
  drop_unreadable();
  compact_passed();
  assign(header_, backlog_, consumers_, step.level);
  backlog_.write(prefix_, step.writes, Step::kWritesMax, step.level);
  write_consumers(step);
  std::string key = key_of(prefix_, Tag::header);
  is_erased() ? erase(step.writes, std::move(key))
              : put(step.writes, std::move(key), encoded(header_, step.level));
}

void Queue::write_consumers(Step& step) {
  const auto key = [this](const ConsumerId& id) {
    return key_of(prefix_, Tag::consumer, rest_of(id.epoch, id.number));
  };
  for (auto at = consumers_.begin(); at != consumers_.end();) {
    auto& [id, consumer] = *at;
    if (consumer.stage != Stage::active && consumer.claims.empty()) {
      erase(step.writes, key(id));
      at = consumers_.erase(at);
      continue;
    }
    ++at;
    if (!std::exchange(consumer.changed, false)) continue;
    put(step.writes, key(id), encoded(consumer, step.level));
    const std::uint32_t count = std::exchange(consumer.new_claims, 0);
    if (is_transfer(consumer.stage)) {
      step.claimed.push_back({prefix_, id, 0});
    } else if (count > 0) {
      step.claimed.push_back({prefix_, id, consumer.last - count + 1});
    }
  }
}

std::optional<std::uint64_t> Queue::next_due_ms() const {
  const bool has_lost = std::ranges::any_of(
      consumers_, [](const auto& one) { return one.second.stage == Stage::lost; });
  if (has_lost || backlog_.segments().has_garbage() || !is_wanted()) return 0;
  if (next_unreadable(passed_by_each_member(), 0) != kNoOffset) return 0;
  const std::optional<Offset> oldest = backlog_.oldest();
  if (!oldest) return std::nullopt;
  std::uint64_t due_ms = backlog_.segments().next_sweep_ms();
  if (const std::uint64_t age_ms = std::uint64_t{1000} * header_.settings.max_age_s; age_ms != 0)
    due_ms = std::min(due_ms, backlog_.segments().closed_ms(*oldest) + age_ms);
  if (due_ms == UINT64_MAX) return std::nullopt;
  return due_ms;
}

bool Queue::load(Tag tag, std::string_view rest, std::string_view value) {
  if (tag == Tag::header) return rest.empty() && decode(value, header_);
  if (tag == Tag::member) return decode(value, members_[std::string(rest)]);
  Reader key(rest);
  const std::uint64_t first = key.be64();
  if (Segment segment; tag == Tag::segment) {
    return key.done() && decode(value, segment) &&
           backlog_.segments().load(first, std::move(segment));
  }
  if (Returned history; tag == Tag::returned) {
    return key.done() && decode(value, history) && backlog_.load(first, std::move(history));
  }
  Consumer& consumer = consumers_[{{NodeId{first}, EpochNumber{key.be64()}}, key.be64()}];
  if (!key.done() || !decode(value, consumer)) return false;
  for (Claim& claim : consumer.claims) {
    if (!backlog_.load_claimed(claim.offset)) return false;
    claim.hash = backlog_.segments().hash_of(claim.offset);
  }
  return true;
}

}  // namespace skald::queue
