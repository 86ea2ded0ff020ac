#include "tests/mqtt/state/queue/model.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "mqtt/state/queue/retries.h"

namespace skald::queue {

using codec::QoS;

// -- operations

void Model::apply(const Operation& operation, const Answer& answer) {
  const auto expected = [&](const auto& one) {
    const bool needs_none = requires { one.member; } || requires { one.settings; };
    return birth_ != 0 || needs_none ? run(one, answer) : Result::no_queue;
  };
  BOOST_REQUIRE(answer.result == std::visit(expected, operation));
}

Model::Result Model::run(const Append& append, const Answer& answer) {
  if (append.route < birth_) return Result::no_queue;
  const std::size_t size = bytes_of(1);
  const std::size_t most = (declared_ ? declared_->max_bytes : append.group_bytes) / size;
  const WhenFull when_full = declared_ ? declared_->when_full : WhenFull::drop_newest;
  const Offset first = next_;
  std::vector<std::uint32_t> left_out;
  for (std::uint32_t i = 0; i < append.heads.size(); ++i) {
    const auto once = std::ranges::find(append.once, i, &Append::Once::message);
    const bool is_named = once != append.once.end();
    if (is_named && seen_.contains({once->publisher.session, once->sequence})) {
      ++counters_.repeated;
    } else if (messages_.size() >= most && when_full != WhenFull::drop_oldest) {
      const bool is_told =
          when_full == WhenFull::refuse && append.heads[i].qos != QoS::at_most_once;
      ++(is_told ? counters_.refused : counters_.dropped_full);
      left_out.push_back(i);
    } else {
      if (is_named) seen_.insert({once->publisher.session, once->sequence});
      messages_[next_] = {append.heads[i], append.block.substr(i * size, size), replica_.now_ms};
      waiting_.insert(next_++);
      ++counters_.appended;
    }
  }
  while (next_ > first && messages_.size() > most && !waiting_.empty())
    finish(*waiting_.begin(), &Counters::dropped_oldest);
  BOOST_REQUIRE(answer.left_out == left_out && answer.refuses == (when_full == WhenFull::refuse));
  return Result::done;
}

void Model::found(const Answer& answer) {
  if (birth_ != 0) return;
  BOOST_REQUIRE(answer.route.incarnation > last_birth_);
  last_birth_ = birth_ = answer.route.incarnation;
  // The first offset is not 0 if an earlier queue of this name is still being erased.
  next_ = real()->header().next;
}

Model::Result Model::run(const Join& join, const Answer& answer) {
  const Member& member = join.member;
  if (member.is_persistent()) {
    if (member.incarnation <= resigned_[member.client_id]) return Result::resigned;
    members_[member.client_id] = std::max(members_[member.client_id], member.incarnation);
  }
  found(answer);
  takers_[join.consumer] = {Stage::active, member.is_persistent(), join.qos, join.credit, 0, {},
                            member};
  for (auto& [offset, message] : messages_) {
    if (message.paused_until_ms == 0 || !message.awaits_join) continue;
    message.paused_until_ms = 0;
    break;
  }
  return Result::done;
}

Model::Result Model::run(const Resign& resign, const Answer&) {
  const auto& [client, by_name, incarnation] = resign.member;
  resigned_[client] = std::max(resigned_[client], incarnation);
  if (members_[client] <= incarnation) members_.erase(client);
  return Result::done;
}

Model::Result Model::run(const Settle& settle, const Answer&) {
  if (!takers_.contains(settle.consumer)) return Result::done;
  Taker& taker = takers_[settle.consumer];
  if (settle.credit != 0) taker.credit = settle.credit;
  const bool is_dead = taker.stage == Stage::dead_letters;
  for (const auto& [first, count, outcome] : settle.runs) {
    for (std::uint64_t number = first; number < first + count; ++number) {
      if (!taker.claims.contains(number)) continue;
      const Offset offset = taker.claims.extract(number).mapped();
      waiting_.insert(offset);
      if (outcome == Outcome::rejected) try_again(offset, false);
      if (outcome == Outcome::passed) messages_.at(offset).passed_by.insert(settle.consumer);
      if (outcome == Outcome::passed && is_dead) finish(offset, &Counters::dropped_deliveries);
      if (outcome == Outcome::expired) finish(offset, &Counters::dropped_expired);
      if (outcome == Outcome::in_doubt) finish(offset, &Counters::dropped_in_doubt);
      if (outcome == Outcome::discarded) give_up(offset, Reason::rejected);
      if (outcome == Outcome::done)
        finish(offset, is_dead ? &Counters::dead_letters : &Counters::settled);
    }
  }
  if (taker.claims.empty()) taker.is_alone = false;
  return Result::done;
}

Model::Result Model::run(const Leave& leave, const Answer&) {
  const auto at = takers_.find(leave.consumer);
  if (at != takers_.end() && at->second.stage == Stage::active) remember(at->first, at->second);
  if (at != takers_.end() && at->second.stage <= Stage::retired) end_taker(at->second, leave);
  return Result::done;
}

Model::Result Model::run(const Declare& declare, const Answer& answer) {
  if (id_.starts_with("$oshare")) return Result::invalid;
  found(answer);
  declared_ = declare.settings;
  if (declared_->dead_letters.empty()) end_takers(Stage::dead_letters);
  return Result::done;
}

Model::Result Model::run(const Undeclare&, const Answer&) {
  if (!declared_) return Result::no_queue;
  declared_.reset();
  end_takers(Stage::dead_letters);
  return Result::done;
}

Model::Result Model::run(const Purge&, const Answer& answer) {
  end_takers(Stage::dead_letters);
  end_takers(Stage::moves_back);
  BOOST_REQUIRE_EQUAL(answer.amount, waiting_.size());
  while (!waiting_.empty()) finish(*waiting_.begin(), &Counters::dropped_purged);
  return Result::done;
}

Model::Result Model::run(const MoveBack&, const Answer&) {
  move_below_ = next_;
  return Result::done;
}

Model::Result Model::run(const Remove& remove, const Answer&) {
  const auto [offset, to] = remove;
  if (to == Remove::To::dead_letters && !has_dead_letters()) return Result::no_dead_letters;
  if (!messages_.contains(offset)) return Result::no_message;
  for (auto& [id, taker] : takers_) {
    const auto is_it = [&remove](const auto& claim) { return claim.second == remove.offset; };
    if (std::ranges::none_of(taker.claims, is_it)) continue;
    if (is_transfer(taker.stage) &&
        (taker.stage != Stage::dead_letters || to != Remove::To::nowhere))
      return Result::is_moving;
    std::erase_if(taker.claims, is_it);
    taker.is_alone = false;
  }
  messages_.at(offset).paused_until_ms = 0;
  messages_.at(offset).is_picked = true;
  waiting_.erase(offset);
  if (to == Remove::To::nowhere) finish(offset, &Counters::dropped_purged);
  if (to == Remove::To::dead_letters) give_up(offset, Reason::by_operator);
  for (const auto& [id, consumer] : real()->consumers()) {
    if (to != Remove::To::origin || consumer.stage != Stage::moves_back) continue;
    Taker& taker = takers_.try_emplace(id, Taker{consumer.stage}).first->second;
    taker.claims[++taker.last] = offset;
  }
  return Result::done;
}

void Model::end_epoch(LivenessEpoch epoch) {
  for (auto& [id, taker] : takers_) {
    if (id.epoch.node == epoch.node && id.epoch <= epoch && taker.stage <= Stage::retired)
      taker.stage = Stage::lost;
  }
}

void Model::finish(Offset offset, Counter reason) {
  messages_.erase(offset);
  waiting_.erase(offset);
  ++(counters_.*reason);
}

void Model::try_again(Offset offset, bool is_suspect) {
  Message& message = messages_.at(offset);
  ++message.tries;
  message.is_suspect = is_suspect;
  waiting_.insert(offset);
  ++counters_.returned;
  message.ends = is_suspect ? message.ends + 1 : 0;
  if (declared_ && declared_->max_deliveries != 0 && message.tries >= declared_->max_deliveries)
    return give_up(offset, Reason::max_deliveries);
  std::uint64_t pause_ms = 1000 * (declared_ ? declared_->retry_delay_s : 1);
  for (std::uint32_t i = 1; i < message.tries; ++i)
    pause_ms = std::min(2 * pause_ms, kLongestPauseMs);
  message.paused_until_ms = pause_ms == 0 ? 0 : replica_.now_ms + pause_ms;
  message.awaits_join = false;
}

void Model::give_up(Offset offset, Reason reason) {
  if (!has_dead_letters()) {
    return finish(offset, reason == Reason::rejected ? &Counters::dropped_rejected
                                                     : &Counters::dropped_deliveries);
  }
  messages_.at(offset).given_up = reason;
  waiting_.insert(offset);
}

void Model::blame(const Taker& taker, std::uint64_t number, Offset offset, Leave::Blame blame) {
  if (taker.is_alone && number == 1 && blame == Leave::Blame::first) return try_again(offset, true);
  waiting_.insert(offset);
  ++counters_.returned;
  if (blame == Leave::Blame::none) return;
  Message& message = messages_.at(offset);
  message.is_suspect = true;
  ++message.ends;
  if (!taker.is_alone) return;
  std::uint64_t pause_ms = kAwaitConsumerMs;
  for (std::uint32_t i = kAloneFromEnds + 1; i < message.ends; ++i)
    pause_ms = std::min(2 * pause_ms, kLongestPauseMs);
  message.paused_until_ms = replica_.now_ms + pause_ms;
  message.awaits_join = true;
}

void Model::end_taker(Taker& taker, const Leave& leave) {
  const bool keeps_sent = leave.keeps_sent;
  taker.stage = keeps_sent ? Stage::retired : Stage::hands_over;
  for (const auto& [number, offset] : std::exchange(taker.claims, {})) {
    const QoS qos = std::min(taker.qos, messages_.at(offset).head.qos);
    if (number > leave.sent_up_to) {
      waiting_.insert(offset);
    } else if (keeps_sent || (qos == QoS::exactly_once && taker.is_persistent)) {
      taker.claims[number] = offset;
    } else {
      qos == QoS::at_least_once ? blame(taker, number, offset, leave.blame)
                                : finish(offset, &Counters::dropped_in_doubt);
    }
  }
}

void Model::end_takers(Stage stage) {
  for (auto& [id, taker] : takers_) {
    if (taker.stage == stage && stage == Stage::lost) remember(id, taker);
    if (taker.stage == stage)
      end_taker(taker, {id, stage == Stage::lost ? UINT64_MAX : 0, false, Leave::Blame::none});
  }
}

void Model::remember(const ConsumerId& id, const Taker& taker) {
  last_of_[{taker.member.client_id, taker.member.incarnation}] = id;
}

// -- checks of the choices that the state machine makes

bool Model::is_used_up(const Message& message) const {
  if (message.given_up != Reason::none) return true;
  return declared_ && declared_->max_deliveries != 0 && message.tries >= declared_->max_deliveries;
}

std::size_t Model::credit_of(const ConsumerId& id) const {
  const Taker& taker = takers_.at(id);
  if (!declared_ || declared_->prefetch == 0 || !id.epoch.node) return taker.credit;
  return std::min<std::size_t>(taker.credit, declared_->prefetch);
}

/// True if the message is paused, or in an ordered queue another of its topic.
bool Model::is_held_back(const Message& message) const {
  return message.paused_until_ms != 0 ||
         (is_ordered() && std::ranges::any_of(messages_, [&message](const auto& one) {
            return one.second.paused_until_ms != 0 && one.second.head.hash == message.head.hash;
          }));
}

bool Model::goes_alone(const Message& message, bool is_first) const {
  return message.is_suspect && (is_first || message.ends >= kAloneFromEnds);
}

std::set<ConsumerId> Model::active() const {
  std::set<ConsumerId> all;
  for (const auto& [id, taker] : takers_) {
    if (taker.stage == Stage::active) all.insert(id);
  }
  return all;
}

std::set<ConsumerId> Model::holders_of(std::uint8_t hash) const {
  std::set<ConsumerId> all;
  for (const auto& [id, taker] : takers_) {
    for (const auto& [number, offset] : taker.claims) {
      if (id.epoch.node && messages_.at(offset).head.hash == hash) all.insert(id);
    }
  }
  return all;
}

bool Model::all_have_passed(const Message& message) const {
  const std::set<ConsumerId> connected = active();
  if (!std::ranges::includes(message.passed_by, connected)) return false;
  return std::ranges::all_of(members_, [&](const auto& one) {
    const auto is_its = [&](const ConsumerId& id) {
      const Member& member = takers_.at(id).member;
      return member.client_id == one.first && member.incarnation == one.second;
    };
    return std::ranges::any_of(connected, is_its) ||
           (last_of_.contains(one) && message.passed_by.contains(last_of_.at(one)));
  });
}

bool Model::is_first_of_topic(Offset offset, const ConsumerId& id) const {
  return std::none_of(waiting_.begin(), waiting_.find(offset), [&](Offset earlier) {
    return messages_.at(earlier).head.hash == messages_.at(offset).head.hash &&
           messages_.at(earlier).given_up == Reason::none &&
           !messages_.at(earlier).passed_by.contains(id);
  });
}

void Model::end_command(bool is_busy) {
  if (!is_busy) end_takers(Stage::lost);
  if (!declared_ && members_.empty() && active().empty()) {
    while (!messages_.empty()) finish(messages_.begin()->first, &Counters::dropped_with_end);
    takers_.clear();
    birth_ = 0;
  }
  BOOST_REQUIRE_EQUAL(real() != nullptr, birth_ != 0);
  if (birth_ != 0) {
    for (auto& [offset, message] : messages_) {
      if (message.paused_until_ms <= replica_.now_ms) message.paused_until_ms = 0;
    }
    follow_drops();
    follow_given_up();
    for (const auto& [id, consumer] : real()->consumers()) follow_claims(id, consumer);
    std::erase_if(takers_, [](const auto& one) {
      return one.second.stage != Stage::active && one.second.claims.empty();
    });
    BOOST_REQUIRE_EQUAL(real()->consumers().size(), takers_.size());
    BOOST_REQUIRE_EQUAL(real()->backlog().waiting(), waiting_.size());
    require_nobody_idles();
  }
  const Usage usage = replica_.usage_of(id_);
  BOOST_REQUIRE(usage.queues == (birth_ != 0 ? 1U : 0U) && usage.messages == messages_.size() &&
                usage.bytes == bytes_of(messages_.size()));
  BOOST_REQUIRE(std::ranges::all_of(
      kCounters, [&](Counter one) { return usage.counters.*one == counters_.*one; }));
}

/// Checks that the state machine had a valid reason for each message that it dropped.
void Model::follow_drops() {
  const std::uint64_t max_age_ms = declared_ ? 1000 * declared_->max_age_s : 0;
  const auto age_ms = [this] {
    return replica_.now_ms - messages_.at(*waiting_.begin()).appended_ms;
  };
  while (counters_.dropped_expired < replica_.usage_of(id_).counters.dropped_expired) {
    BOOST_REQUIRE(max_age_ms != 0 && !waiting_.empty() && age_ms() >= max_age_ms);
    finish(*waiting_.begin(), &Counters::dropped_expired);
  }
  BOOST_REQUIRE(max_age_ms == 0 || waiting_.empty() || age_ms() <= max_age_ms + Segments::kSpanMs);
  const Backlog& backlog = real()->backlog();
  std::vector<Offset> present = backlog.first_waiting(SIZE_MAX);
  for (const auto& [id, consumer] : real()->consumers()) {
    for (const Claim& claim : consumer.claims) present.push_back(claim.offset);
  }
  std::sort(present.begin(), present.end());
  for (const Offset offset : std::vector(waiting_.begin(), waiting_.end())) {
    if (std::binary_search(present.begin(), present.end(), offset)) continue;
    const Message& message = messages_.at(offset);
    BOOST_REQUIRE(is_used_up(message) ? !has_dead_letters()
                                      : !declared_ && all_have_passed(message));
    is_used_up(message) ? give_up(offset, message.given_up)
                        : finish(offset, &Counters::dropped_passed);
  }
  BOOST_REQUIRE(
      std::ranges::equal(present, messages_, {}, {}, [](const auto& one) { return one.first; }));
}

/// Checks the reason of each message that the state machine has meant for the dead letters.
void Model::follow_given_up() {
  for (auto& [offset, message] : messages_) {
    const Returned* history = real()->backlog().history_of(offset);
    const Reason reason = history != nullptr ? history->reason : Reason::none;
    if (reason == message.given_up) continue;
    BOOST_REQUIRE(message.given_up == Reason::none && has_dead_letters());
    BOOST_REQUIRE(reason == Reason::too_large
                      ? all_have_passed(message)
                      : reason == Reason::max_deliveries && is_used_up(message));
    message.given_up = reason;
  }
}

void Model::follow_claims(const ConsumerId& id, const Consumer& consumer) {
  if (!id.epoch.node) takers_.try_emplace(id, Taker{consumer.stage});
  Taker& taker = takers_.at(id);
  const std::uint64_t from = taker.last + 1;
  std::string bytes;
  for (const Claim& claim : consumer.claims) {
    if (claim.number < from) continue;
    judge_claim(id, claim.offset);
    waiting_.erase(claim.offset);
    Message& message = messages_.at(claim.offset);
    message.paused_until_ms = 0;
    taker.is_alone = id.epoch.node && goes_alone(message, taker.last == 0);
    taker.claims[++taker.last] = claim.offset;
    bytes += message.bytes;
  }
  const auto is_same = [](const Claim& a, const auto& b) {
    return a.number == b.first && a.offset == b.second;
  };
  BOOST_REQUIRE(consumer.stage == taker.stage &&
                std::ranges::equal(consumer.claims, taker.claims, is_same));
  if (bytes.empty()) return;
  BOOST_REQUIRE(std::ranges::any_of(replica_.claimed, [&](const Claimed& told) {
    return told.prefix == real()->prefix() && told.consumer == id && told.from <= from;
  }));
  BOOST_REQUIRE(replica_.blocks().claims(*real(), id, from).messages == bytes);
}

void Model::judge_claim(const ConsumerId& id, Offset offset) const {
  const Taker& taker = takers_.at(id);
  const Message& message = messages_.at(offset);
  BOOST_REQUIRE(waiting_.contains(offset) && !message.passed_by.contains(id));
  BOOST_REQUIRE_LT(taker.claims.size(), credit_of(id));
  if (!id.epoch.node) {
    BOOST_REQUIRE(taker.stage == Stage::moves_back ? offset < move_below_ : is_used_up(message));
    return;
  }
  BOOST_REQUIRE(taker.stage == Stage::active && !is_used_up(message));
  BOOST_REQUIRE(taker.claims.empty() || !(goes_alone(message) || taker.is_alone));
  BOOST_REQUIRE(!is_held_back(message));
  if (!is_ordered()) return;
  // Several consumers may hold messages of one topic if the queue became ordered only later.
  const std::set<ConsumerId> holders = holders_of(message.head.hash);
  BOOST_REQUIRE(message.is_picked || is_first_of_topic(offset, id));
  BOOST_REQUIRE(holders.empty() || holders.contains(id));
}

/// Checks that no message waits while a consumer has room for it. The exception: while some message
/// must be delivered alone (goes_alone()), busy consumers need not get more.
void Model::require_nobody_idles() const {
  const bool has_suspect =
      std::ranges::any_of(messages_, [this](const auto& one) { return goes_alone(one.second); });
  for (const auto& [id, taker] : takers_) {
    if (taker.stage != Stage::active || taker.claims.size() >= credit_of(id) || taker.is_alone ||
        (has_suspect && !taker.claims.empty()))
      continue;
    for (const Offset offset : waiting_) {
      const Message& message = messages_.at(offset);
      if (message.passed_by.contains(id) || message.given_up != Reason::none ||
          is_held_back(message) || (is_ordered() && !is_first_of_topic(offset, id)))
        continue;
      BOOST_REQUIRE(is_ordered() && !holders_of(message.head.hash).empty());
    }
  }
}

}  // namespace skald::queue
