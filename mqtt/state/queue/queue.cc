#include "mqtt/state/queue/queue.h"

#include <algorithm>
#include <utility>

#include "config/base/release.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/guards.h"
#include "mqtt/state/queue/intake.h"
#include "mqtt/state/queue/retries.h"

namespace skald::queue {
namespace {

using codec::QoS;

constexpr std::uint64_t kAll = ~std::uint64_t{0};
constexpr std::uint64_t kDelayedBytes = std::uint64_t{8} << 30;

std::uint64_t above(std::uint64_t high, std::uint64_t low) { return high - std::min(high, low); }

}  // namespace

Answer Queue::apply(Step& step, const Operation& operation) {
  if (delays() && !is_alive() && std::holds_alternative<Append>(operation)) {
    run(step, Declare{{.max_bytes = kDelayedBytes}});
    header_.turns = std::max(header_.turns, header_.birth);  // see own_consumer()
  }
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

bool Queue::has_hoarder() const {
  constexpr std::size_t kMany = 4;
  bool has_idle = false, has_many = false;
  for (const auto& [id, consumer] : consumers_) {
    if (consumer.stage != Stage::active) continue;
    has_idle |= consumer.claims.empty();
    has_many |= consumer.claims.size() >= kMany;
  }
  return has_idle && has_many && header_.settings.prefetch == 0 && !header_.settings.ordered;
}

Settings Queue::group_settings() const {
  return {.ordered = id_.starts_with(topic::kOrderedShare),
          .max_bytes = 0,
          .when_full = WhenFull::drop_newest};
}

// -- appending

Answer Queue::run(Step& step, const Append& append) {
  if (append.route < header_.birth && !delays()) return {.result = Answer::Result::no_queue};
  if (!is_valid(append)) return {.result = Answer::Result::invalid};
  Settings& settings = header_.settings;
  if (!header_.route.declared) settings.max_bytes = append.group_bytes;
  if (backlog_.segments().bytes() <= paced_bytes(settings.max_bytes) / 2) {
    header_.admission.progress_ms = step.now_ms;
  }
  Answer answer{.refuses = settings.when_full == WhenFull::refuse};
  if (const Intake::Room room{room_for(append), settings.max_bytes}; enters_whole(append, room)) {
    store(step, append.heads, append.block);
  } else {
    Intake intake = take_in(append, room, recent_, key_of(prefix_, Tag::recent, "\1"), step.now_ms,
                            backlog_.segments().by_author());
    header_.counters.repeated += intake.repeated;
    answer.left_out = std::move(intake.left_out);
    store(step, intake.heads, std::move(intake.block));
  }
  for (const std::uint32_t i : answer.left_out) {
    const bool is_told = answer.refuses && append.heads[i].qos != QoS::at_most_once;
    ++(is_told ? header_.counters.refused : header_.counters.dropped_full);
  }
  answer.amount = admit(step, append.timeout_ms);
  const Segments& segments = backlog_.segments();
  answer.fill = {segments.bytes(), segments.present(), settings.max_bytes, has_active(),
                 is_forgotten(step.now_ms)};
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

/// The blocks are new, because Header::next starts over only when all records have been erased.
void Queue::store(Step& step, const std::vector<Append::Head>& heads, std::string block) {
  if (heads.empty()) return;
  for (std::size_t i = 0, at = 0; delays() && i < heads.size(); at += heads[i++].bytes)
    put(step.writes, key_of(prefix_, Tag::block, header_.next + i),
        block.substr(at, heads[i].bytes), /*is_new=*/true);
  if (!delays())
    put(step.writes, key_of(prefix_, Tag::block, header_.next), std::move(block), /*is_new=*/true);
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
  const std::uint64_t cap = header_.settings.max_bytes;
  const std::uint64_t limit = paced_bytes(cap);
  const std::uint64_t bytes = backlog_.segments().bytes();
  Admission& admission = header_.admission;
  if (!has_active() || step.now_ms >= admission.progress_ms + timeout_ms) {
    admission.mark = bytes;
    return limit / 2;
  }
  const std::uint64_t for_absent = std::min(cap, passes_.bytes_for_absent());
  const std::uint64_t half = for_absent + std::min(limit, cap - for_absent) / 2;
  admission.mark = std::max(half, std::min({admission.mark, cap, bytes + limit / 16}));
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
  if (delays()) return {.result = Answer::Result::invalid};
  if (consumes ? !join.consumer.epoch.node || consumers_.contains(join.consumer)
               : !member.is_persistent()) {
    return {.result = Answer::Result::invalid};
  }
  if (member.is_persistent() && recent_.has(tombstone_of(member), member.incarnation) &&
      SKALD_GUARD(Guard::kResignedStays)) {
    return {.result = Answer::Result::resigned};
  }
  const bool is_known = member.is_persistent() && members_.contains(rest_of(member));
  const std::size_t most = join.max_members != 0 ? join.max_members : kMaxMembers;
  if ((!is_known && count_members() >= most) || (!is_alive() && !join.may_found)) {
    return {.result = Answer::Result::full};
  }
  if (!is_alive()) {
    header_.birth = header_.route.incarnation = step.next_number();
    if (!is_alive()) return {.result = Answer::Result::invalid};
    header_.settings = group_settings();
  }
  if (header_.is_cut_off) note_wanted(step);
  if (member.is_persistent()) enrol(step, join);
  if (consumes) {
    if (!has_active()) header_.admission.progress_ms = step.now_ms;
    consumers_[join.consumer] = {.member = member,
                                 .qos = join.qos,
                                 .credit = std::min(join.credit, kMaxCredit),
                                 .turn = ++header_.turns,
                                 .changed = true};
    if (const auto& kept = backlog_.aside().for_new_consumer(); !kept.empty())
      backlog_.resume(*kept.begin());
  }
  return {.route = header_.route};
}

void Queue::enrol(Step& step, const Join& join) {
  const std::string rest = rest_of(join.member);
  Membership& known = members_[rest];
  const bool is_new = known.incarnation < join.member.incarnation;
  const bool has_news =
      (join.user && join.user != known.user) || (join.topics && join.topics != known.topics);
  if (known.incarnation > join.member.incarnation || (!is_new && !has_news)) return;
  if (is_new) known = {join.member.incarnation};
  if (join.user) known.user = join.user;
  if (join.topics) known.topics = *join.topics;
  put(step.writes, key_of(prefix_, Tag::member, rest), encoded(known, step.level));
}

Answer Queue::run(Step& step, const Bar& bar) {
  const auto found = members_.find(rest_of(bar.member));
  if (found == members_.end() || found->second.incarnation != bar.member.incarnation) return {};
  found->second.is_barred = bar.is_barred;
  put(step.writes, key_of(prefix_, Tag::member, found->first), encoded(found->second, step.level));
  return {};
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
    end_consumer(step, found->second, leave);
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

void Queue::end_consumer(const Step& step, Consumer& consumer, const Leave& leave) {
  const bool keeps_sent = leave.keeps_sent;
  const bool hands_over = consumer.member.is_persistent() && SKALD_GUARD(Guard::kHandOverGoesOn);
  for (const Claim& claim : std::exchange(consumer.claims, {})) {
    const QoS qos = std::min(consumer.qos, backlog_.segments().qos_of(claim.offset));
    if (claim.number > leave.sent_up_to && SKALD_GUARD(Guard::kUnsentReturn)) {
      backlog_.give_back(claim.offset);
    } else if (keeps_sent || (qos == QoS::exactly_once && hands_over)) {
      consumer.claims.push_back(claim);
    } else if (qos == QoS::at_least_once ? SKALD_GUARD(Guard::kSentReturn)
                                         : !SKALD_GUARD(Guard::kSentStays)) {
      blame(step, consumer, claim, leave.blame);
    } else {
      backlog_.finish(claim.offset, &Counters::dropped_in_doubt);  // [MQTT-4.8.2-5]
    }
  }
  consumer.stage = keeps_sent ? Stage::retired : Stage::hands_over;
  consumer.changed = true;
}

/// Requeues a message that the consumer has not acknowledged by the end of its connection.
void Queue::blame(const Step& step, const Consumer& consumer, const Claim& claim,
                  Leave::Blame blame) {
  const bool is_sink = kind_ == Kind::sink;  // a message cannot crash a sink
  if (!SKALD_GUARD(Guard::kOnlyEvidenceCharged)) return try_again(step, claim.offset, !is_sink);
  if (consumer.is_alone && claim.number == 1 && blame == Leave::Blame::first)
    return try_again(step, claim.offset, true);
  ++header_.counters.returned;
  if (is_sink || blame == Leave::Blame::none) {
    backlog_.give_back(claim.offset);
  } else {
    suspect(backlog_, claim.offset, consumer.is_alone, step.now_ms);
  }
}

// -- settling

Answer Queue::run(Step& step, const Settle& settle) {
  const auto found = consumers_.find(settle.consumer);
  if (found == consumers_.end()) return {};
  Consumer& consumer = found->second;
  const std::uint64_t bytes_before = backlog_.segments().bytes();
  const std::map<std::uint64_t, std::string_view> words(settle.words.begin(), settle.words.end());
  for (const Settle::Run& run : settle.runs) {
    const auto first = std::ranges::lower_bound(consumer.claims, run.first, {}, &Claim::number);
    auto end = first;
    for (; end != consumer.claims.end() && end->number - run.first < run.count; ++end) {
      settle_one(step, settle.consumer, consumer, end->offset, run.outcome,
                 words.contains(end->number) ? words.at(end->number) : std::string_view());
      consumer.changed = true;
    }
    consumer.claims.erase(first, end);
  }
  if (consumer.claims.empty()) consumer.is_alone = false;
  if (settle.credit != 0) {
    consumer.credit = std::min(settle.credit, kMaxCredit);
    consumer.changed = true;
  }
  const std::uint64_t freed = above(bytes_before, backlog_.segments().bytes());
  Admission& admission = header_.admission;
  if (freed > 0) admission.progress_ms = step.now_ms;
  if (!settle.runs.empty() && consumer.stage < Stage::lost) note_wanted(step);
  // A nearly full queue needs to regain room for messages already in flight. So lower the
  // back-pressure threshold (`mark`), which lets publishers refill only half of the freed bytes.
  if (admission.mark > header_.settings.max_bytes / 4 * 3)
    admission.mark = above(admission.mark, freed / 2);
  return {};
}

void Queue::settle_one(const Step& step, const ConsumerId& id, Consumer& consumer, Offset offset,
                       Outcome outcome, std::string_view words) {
  switch (outcome) {
    case Outcome::done:
      return backlog_.finish(offset, consumer.stage == Stage::dead_letters ? &Counters::dead_letters
                                                                           : &Counters::settled);
    case Outcome::expired:
      return backlog_.finish(offset, &Counters::dropped_expired);
    case Outcome::in_doubt:
      return backlog_.finish(offset, &Counters::dropped_in_doubt);
    case Outcome::rejected:
      return try_again(step, offset, false);
    case Outcome::discarded:
      return backlog_.give_up(offset, Reason::rejected, words);
    case Outcome::unsent:
      backlog_.give_back(offset);
      return;
    case Outcome::passed:
      break;
  }
  if (consumer.stage == Stage::dead_letters)
    return backlog_.finish(offset, &Counters::dropped_deliveries);
  if (!is_transfer(consumer.stage)) {
    consumer.passed.add(offset);
    consumer.has_passed_more = true;
    return backlog_.park(offset);
  }
  std::vector<ConsumerId>& passed_by = backlog_.give_back(offset).passed_by;
  std::erase_if(passed_by,
                [&](const ConsumerId& one) { return one == id || !consumers_.contains(one); });
  passed_by.push_back(id);
}

void Queue::try_again(const Step& step, Offset offset, bool has_ended) {
  ++header_.counters.returned;
  charge(backlog_, header_.settings, offset, has_ended, step.now_ms);
}

Answer Queue::run(Step&, const Wake& wake) {
  if (!delays()) return {.result = Answer::Result::invalid};
  const SetAside::Offsets& aside = backlog_.aside().all();
  auto next = aside.lower_bound(wake.from);
  for (std::size_t left = Step::kWritesMax; left > 0 && next != aside.end(); --left) {
    const Offset offset = *next;
    if (backlog_.history_of(offset)->until_ms != DueOrder::kUntilItsTurn) backlog_.resume(offset);
    next = aside.upper_bound(offset);
  }
  return {.amount = next == aside.end() ? 0 : *next};
}

// -- forgotten groups

bool Queue::is_forgotten(std::uint64_t now_ms) const {
  return !header_.route.declared && header_.wanted_ms + kForgottenMs <= now_ms &&
         oldest_age_ms(now_ms) >= kForgottenMs;
}

void Queue::note_wanted(Step& step) {
  if (!allows(step.level, Feature::kept_backlogs)) return;
  header_.wanted_ms = step.now_ms;
  if (header_.is_cut_off) reroute(step, Reroute::Change::undeclared);
}

Answer Queue::run(Step& step, const CutOff&) {
  if (!is_forgotten(step.now_ms) || !reroute(step, Reroute::Change::ended)) return {};
  header_.is_cut_off = true;
  header_.wanted_ms = step.now_ms;
  return {};
}

// -- the state of a sink

Answer Queue::run(Step& step, const PutState& entry) {
  if (kind_ != Kind::sink || entry.key.empty()) return {.result = Answer::Result::invalid};
  state_.set(entry, prefix_, step.writes);
  return {};
}

Answer Queue::run(Step&, const ReadState& read) { return {.state = state_.page(read.after)}; }

// -- passed messages

/// Moves the passes of a consumer that ends to its member, if that is persistent.
void Queue::remember_passed(Step& step, Consumer& consumer) {
  if (consumer.has_passed_more) passes_.compact();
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

// -- operators

/// Gives the queue's route a new incarnation, and records the intent to update it. Returns false if
/// the command has used up its supply of incarnation numbers.
bool Queue::reroute(Step& step, Reroute::Change change, std::string dead_letters,
                    std::string filter) {
  const std::uint64_t incarnation = step.next_number();
  if (incarnation == 0) return false;
  std::string previous(filter_of(id_, header_.route.filter));
  if (previous == filter_of(id_, filter)) previous.clear();
  Reroute intent{incarnation,        prefix_, change, std::move(dead_letters), std::move(filter),
                 std::move(previous)};
  header_.route = intent.route();
  header_.is_cut_off = false;
  if (!delays()) step.reroutes.push_back(std::move(intent));
  return true;
}

void Queue::end_own_consumer(const Step& step, Stage stage) {
  for (auto& [id, consumer] : consumers_) {
    if (consumer.stage == stage) end_consumer(step, consumer, {.consumer = id, .keeps_sent = true});
  }
}

Answer Queue::run(Step& step, const Declare& declare) {
  if (!is_alive() && !declare.may_found) return {.result = Answer::Result::full};
  const std::string& dead_letters = declare.settings.dead_letters;
  const Route& route = header_.route;
  if (declare.expected && *declare.expected != (route.declared ? route.incarnation : 0))
    return {.route = route.declared ? route : Route{}, .settings = header_.settings};
  const bool moves = !declare.filter.empty() && declare.filter != filter_of(id_, route.filter);
  const bool is_routed = route.declared && route.dead_letters == dead_letters && !moves &&
                         header_.settings == declare.settings;
  if (!id_.starts_with(topic::kShare) ||
      (moves && !is_valid_id(id_of(name_in(id_), declare.filter))) ||
      declare.settings.dead_letters == topic::parse_filter(id_).group ||
      (!is_routed && !reroute(step, Reroute::Change::declared, dead_letters,
                              moves ? declare.filter : route.filter))) {
    return {.result = Answer::Result::invalid};
  }
  if (!is_alive()) header_.birth = header_.route.incarnation;
  header_.settings = declare.settings;
  if (declare.settings.dead_letters.empty()) end_own_consumer(step, Stage::dead_letters);
  return {.route = header_.route};
}

Answer Queue::run(Step&, const Describe&) {
  if (!header_.route.declared) return {.result = Answer::Result::no_queue};
  return {.route = header_.route, .settings = header_.settings};
}

Answer Queue::run(Step& step, const Undeclare&) {
  if (!header_.route.declared) return {.result = Answer::Result::no_queue};
  // A group has the filter of its id, which its members may not have subscribed to.
  if (filter_of(id_, header_.route.filter) != filter_of(id_, {}) && kind_ != Kind::sink &&
      count_members() > 0)
    return {.result = Answer::Result::full};
  if (!reroute(step, Reroute::Change::undeclared)) return {.result = Answer::Result::invalid};
  header_.settings = group_settings();
  header_.admission = {backlog_.segments().bytes(), step.now_ms};
  end_own_consumer(step, Stage::dead_letters);
  return {.route = header_.route};
}

Answer Queue::run(Step& step, const Purge&) {
  for (const Stage stage : {Stage::dead_letters, Stage::moves_back, Stage::releases})
    end_own_consumer(step, stage);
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

void Queue::revoke(Consumer& consumer, std::vector<Claim>::iterator claim) {
  backlog_.give_back(claim->offset);
  consumer.revoked = claim->number;
  consumer.claims.erase(claim);
  consumer.is_alone = false;
  consumer.changed = consumer.has_lost_claim = true;
}

/// Returns false if the message does not wait.
bool Queue::take_waiting(Offset offset) {
  if (offset == kNoOffset || !backlog_.has_waiting(offset, offset + 1)) return false;
  if (!backlog_.segments().take_fresh(offset)) backlog_.take(offset);
  return true;
}

void Queue::blank(Step& step, const Blank& blank) {
  if (blank.birth != header_.birth || blank.blanks != header_.blanks) return;
  ++header_.blanks;
  absl::btree_set<Offset> offsets;
  for (const Blank::Block& block : blank.blocks) {
    if (!backlog_.segments().has_block(block.number)) continue;
    put(step.writes, key_of(prefix_, Tag::block, block.number), block.value);
    offsets.insert(block.offsets.begin(), block.offsets.end());
  }
  for (auto& [id, consumer] : consumers_) {
    for (std::size_t i = 0; i < consumer.claims.size();)
      offsets.contains(consumer.claims[i].offset) ? revoke(consumer, consumer.claims.begin() + i)
                                                  : void(++i);
  }
  for (const Offset offset : offsets) {
    if (take_waiting(offset)) backlog_.finish(offset, &Counters::dropped_purged);
  }
}

Answer Queue::run(Step&, const Remove& remove) {
  const Offset offset = remove.offset;
  if (remove.to == Remove::To::dead_letters && header_.settings.dead_letters.empty())
    return {.result = Answer::Result::no_dead_letters};
  Answer answer;
  for (auto& [id, consumer] : consumers_) {
    const auto claim = std::ranges::find(consumer.claims, offset, &Claim::offset);
    if (claim == consumer.claims.end()) continue;
    // A dead letter may be dropped on its way, because it stays there while its target is full.
    const bool drops_dead =
        consumer.stage == Stage::dead_letters && remove.to == Remove::To::nowhere;
    if (is_transfer(consumer.stage) && !drops_dead) return {.result = Answer::Result::is_moving};
    revoke(consumer, claim);
    answer.amount = drops_dead ? 0 : 1;
  }
  if (!take_waiting(offset)) return {.result = Answer::Result::no_message};
  if (remove.to == Remove::To::nowhere) {
    backlog_.finish(offset, &Counters::dropped_purged);
  } else if (remove.to == Remove::To::dead_letters) {
    backlog_.give_up(offset, Reason::by_operator);
  } else {
    add_claim(header_, own_consumer(header_, consumers_, Stage::moves_back), offset);
  }
  return answer;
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
    end_consumer(step, consumer, {.consumer = id, .sent_up_to = kAll, .blame = Leave::Blame::none});
  }
  if (is_alive() && !is_wanted() && reroute(step, Reroute::Change::ended)) end();
  if (!delays()) drop_expired(step);
  for (std::size_t left = Step::kWritesMax;
       left > 0 && backlog_.aside().next_due().first <= step.now_ms; --left)
    backlog_.resume(backlog_.aside().next_due().second);
  passes_.drop_unreadable(Step::kWritesMax);
  passes_.compact();
  // The words of dead letters take memory, so a sink stops while many of them find no room.
  const bool stops = backlog_.aside().given_up().size() >= kMaxReturned;
  const Served served = kind_ != Kind::sink ? Served::all : stops ? Served::none : Served::one;
  delays() ? assign_due(header_, backlog_, consumers_, step.now_ms)
           : assign(header_, backlog_, consumers_, served);
  backlog_.write(prefix_, step.writes, Step::kWritesMax, step.level);
  if (!is_alive()) state_.erase_some(prefix_, step.writes, Step::kWritesMax);
  write_consumers(step);
  std::string key = key_of(prefix_, Tag::header);
  is_erased() ? erase(step.writes, std::move(key))
              : put(step.writes, std::move(key), encoded(header_, step.level));
}

void Queue::write_consumers(Step& step) {
  const auto key = [this](const ConsumerId& id) {
    return with_id(key_of(prefix_, Tag::consumer), id.epoch, id.number);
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
    put(step.writes, key(id), encoded(consumer, step.level, 2 * consumer.claims.size()));
    const std::uint32_t count = std::exchange(consumer.new_claims, 0);
    const bool has_lost_claim = std::exchange(consumer.has_lost_claim, false);
    if (!step.tells_claims) continue;
    if (is_transfer(consumer.stage)) {
      step.claimed.push_back({prefix_, id, 0});
    } else if (count > 0 || has_lost_claim) {
      step.claimed.push_back({prefix_, id, consumer.last - count + 1});
    }
  }
}

std::uint64_t Queue::oldest_age_ms(std::uint64_t now_ms) const {
  Offset oldest = backlog().oldest().value_or(kNoOffset);
  for (const auto& [id, consumer] : consumers()) {
    for (const Claim& claim : consumer.claims) oldest = std::min(oldest, claim.offset);
  }
  return oldest == kNoOffset ? 0
                             : now_ms - std::min(now_ms, backlog().segments().appended_ms(oldest));
}

std::optional<std::uint64_t> Queue::next_due_ms() const {
  const bool has_lost = std::ranges::any_of(
      consumers_, [](const auto& one) { return one.second.stage == Stage::lost; });
  if (has_lost || backlog_.segments().has_garbage() || !is_wanted()) return 0;
  if (passes_.has_unreadable()) return 0;
  if (!backlog_.aside().given_up().empty() && header_.settings.dead_letters.empty()) return 0;
  const std::optional<Offset> oldest = backlog_.oldest();
  if (!oldest) return std::nullopt;
  // While no more delayed messages can be released, the next Settle goes on.
  const bool is_held = delays() && !consumers_.empty() &&
                       consumers_.begin()->second.claims.size() >= kMaxBlockMessages;
  std::uint64_t due_ms = std::min(is_held ? UINT64_MAX : backlog_.segments().next_sweep_ms(),
                                  backlog_.aside().next_due().first);
  if (const std::uint64_t age_ms = std::uint64_t{1000} * header_.settings.max_age_s; age_ms != 0)
    due_ms = std::min(due_ms, backlog_.segments().closed_ms(*oldest) + age_ms);
  if (due_ms == UINT64_MAX) return std::nullopt;
  return due_ms;
}

bool Queue::load(Tag tag, std::string_view rest, std::string_view value) {
  if (tag == Tag::header) return rest.empty() && decode(value, header_);
  if (tag == Tag::member) return !rest.empty() && decode(value, members_[std::string(rest)]);
  if (tag == Tag::state) {
    state_.load(rest, value);
    return true;
  }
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
