#include "mqtt/broker/dispatch/back_pressure.h"

#include <algorithm>

namespace skald::dispatch {

using session::Session;

/// Null if nobody should wait for the session. It may have ended during the last flush.
BackPressure::Receiver* BackPressure::receiver(Awaited awaited, mqtt::TimeMs now_ms) {
  const auto [session, qos0] = awaited;
  if (!session->pressed_by[qos0] || session->state() != Session::State::connected ||
      session->slow(qos0) || !session->behind(qos0))
    return nullptr;
  const auto [found, added] = receivers_.try_emplace(awaited);
  if (added) {
    found->second.since_ms = now_ms;
    deadlines_[qos0].push_back({now_ms, session});
  }
  return &found->second;
}

void BackPressure::wait(Session& publisher, Session& to, mqtt::TimeMs now_ms) {
  for (const bool qos0 : {false, true}) {
    Receiver* const behind = receiver({&to, qos0}, now_ms);
    if (behind == nullptr) continue;
    PublisherState& state = publishers_[&publisher];
    if (std::ranges::count(state.waits_for, Awaited(&to, qos0)) > 0) continue;
    state.waits_for.emplace_back(&to, qos0);
    ++state.holds[qos0];
    behind->publishers.push_back(&publisher);
    update(publisher, state);
  }
}

void BackPressure::wait(const Credit& batch, const std::vector<Session*>& receivers,
                        mqtt::TimeMs now_ms) {
  for (const bool qos0 : {true, false}) {
    RemoteWait wait{
        {batch.loop, batch.publisher, qos0 ? 0 : batch.bytes, Credit::News::delayed, qos0}};
    const std::uint64_t key = ++last_remote_;
    for (Session* to : receivers) {
      Receiver* const behind = receiver({to, qos0}, now_ms);
      if (behind == nullptr) continue;
      behind->remote.push_back(key);
      ++wait.receivers;
    }
    if (wait.receivers > 0) {
      credits_.push_back(wait.credit);
      wait.credit.news = Credit::News::returned_late;
      remote_.emplace(key, wait);
    } else if (!qos0) {
      credits_.push_back(batch);
    }
  }
}

void BackPressure::wait(const RemotePublisher& publisher, Session& to, mqtt::TimeMs now_ms) {
  for (const bool qos0 : {false, true}) {
    Receiver* const behind = receiver({&to, qos0}, now_ms);
    if (behind != nullptr && behind->elsewhere.insert(publisher).second)
      has_news_ |= ++elsewhere_[qos0][publisher] == 1;
  }
}

void BackPressure::hear(Session& publisher, const Credit& credit) {
  if (credit.news != Credit::News::delayed) give_back(publisher, credit.bytes);
  if (credit.news == Credit::News::returned) return;
  PublisherState& state = publishers_[&publisher];
  if (credit.news == Credit::News::delayed) {
    ++state.delayed_batches;
    ++state.holds[credit.qos0];
  } else if (state.delayed_batches > 0) {
    --state.delayed_batches;
    --state.holds[credit.qos0];
  }
  update(publisher, state);
}

void BackPressure::lend(Session& publisher, std::uint64_t bytes) {
  PublisherState& state = publishers_[&publisher];
  state.lent_bytes += bytes;
  lent_bytes_ += bytes;
  update(publisher, state);
}

void BackPressure::give_back(Session& publisher, std::uint64_t bytes) {
  const auto found = publishers_.find(&publisher);
  if (found == publishers_.end()) return;
  bytes = std::min(bytes, found->second.lent_bytes);
  found->second.lent_bytes -= bytes;
  lent_bytes_ -= bytes;
  update(publisher, found->second);
}

PausePtr BackPressure::pause(Session& publisher, PauseReason reason) {
  if (publisher.state() == Session::State::closed) return nullptr;
  PublisherState& state = publishers_[&publisher];
  PausePtr pause(new Pause(*this, publisher, reason, state.pauses.size()));
  state.pauses.push_back(pause.get());
  ++state.holds[reason == PauseReason::qos0_behind];
  update(publisher, state);
  return pause;
}

void BackPressure::end(const Pause& pause) {
  PublisherState& state = publishers_.at(&pause.client_);
  state.pauses.back()->index_ = pause.index_;
  state.pauses[pause.index_] = state.pauses.back();
  state.pauses.pop_back();
  --state.holds[pause.reason_ == PauseReason::qos0_behind];
  update(pause.client_, state);
}

std::optional<PauseReason> BackPressure::why_paused(const Session& publisher) const {
  const auto found = publishers_.find(&publisher);
  if (found == publishers_.end() || !publisher.publish_blocked()) return std::nullopt;
  const PublisherState& state = found->second;
  if (!state.pauses.empty()) return state.pauses.front()->reason_;
  return state.waits() ? PauseReason::subscriber_behind : PauseReason::no_credit;
}

void BackPressure::detach_pauses() {
  absl::erase_if(publishers_, [](const auto& one) {
    for (Pause* pause : one.second.pauses) pause->owner_ = nullptr;
    return true;
  });
}

void BackPressure::resume(Session& session) {
  if (!session.publish_blocked()) released_.push_back(&session);
}

bool BackPressure::is_over_credit(const PublisherState& state) const {
  const std::uint64_t of_loop = kCreditsOfLoop * options_.publisher_credit_bytes;
  return state.lent_bytes > options_.publisher_credit_bytes ||
         (lent_bytes_ > of_loop && state.lent_bytes * publishers_.size() > of_loop);
}

/// Blocks or unblocks the publisher. Erases its state once it has nothing to wait for.
void BackPressure::update(Session& publisher, PublisherState& state) {
  const mqtt::TimeMs now_ms = publisher.workspace().now_ms;
  if (const auto since_ms = std::exchange(state.waits_since_ms, std::nullopt)) {
    spending_.erase(publisher.number);
    publisher.rested_ms = std::max(publisher.rested_ms, *since_ms) +
                          (now_ms - *since_ms) * (1 + kQos0EarnMs / kQos0WaitMs);
  }
  const bool must_wait =
      state.holds[0] > 0 || is_over_credit(state) || (state.waits() && options_.waits_for_qos0);
  if (!must_wait && state.waits() && publisher.rested_ms < now_ms + kQos0EarnMs) {
    state.waits_since_ms = now_ms;
    spending_.emplace(publisher.number, &publisher);
  }
  const bool blocked = must_wait || state.waits_since_ms;
  const bool was_blocked = publisher.publish_blocked();
  publisher.set_publish_blocked(blocked);
  if (was_blocked && !publisher.publish_blocked()) released_.push_back(&publisher);
  if (!state.waits() && state.lent_bytes == 0) publishers_.erase(&publisher);
}

void BackPressure::release(Awaited awaited) {
  const bool qos0 = awaited.second;
  const auto found = receivers_.find(awaited);
  if (found == receivers_.end()) return;
  const Receiver gone = std::move(found->second);
  receivers_.erase(found);
  for (Session* publisher : gone.publishers) {
    const auto state = publishers_.find(publisher);
    if (state == publishers_.end()) continue;
    std::erase(state->second.waits_for, awaited);
    --state->second.holds[qos0];
    update(*publisher, state->second);
  }
  for (const RemotePublisher& publisher : gone.elsewhere) {
    if (--elsewhere_[qos0][publisher] > 0) continue;
    elsewhere_[qos0].erase(publisher);
    has_news_ = true;
  }
  for (const std::uint64_t key : gone.remote) {
    const auto waiting = remote_.find(key);
    if (--waiting->second.receivers > 0) continue;
    credits_.push_back(waiting->second.credit);
    remote_.erase(waiting);
  }
}

void BackPressure::progressed(Session& to) {
  for (const bool qos0 : {false, true}) {
    if (to.behind(qos0)) continue;
    if (!qos0 || options_.waits_for_qos0 || to.output().empty()) to.set_slow(false, qos0);
    if (!receivers_.empty()) release({&to, qos0});
  }
}

bool BackPressure::is_current(const Deadline& deadline, bool qos0) const {
  const auto found = receivers_.find(Awaited(deadline.receiver, qos0));
  return found != receivers_.end() && found->second.since_ms == deadline.since_ms;
}

void BackPressure::tick(mqtt::TimeMs now_ms) {
  for (const bool qos0 : {false, true}) {
    const mqtt::TimeMs timeout_ms =
        qos0 && !options_.waits_for_qos0 ? kQos0WaitMs : options_.slow_receiver_timeout_ms;
    std::deque<Deadline>& deadlines = deadlines_[qos0];
    for (; !deadlines.empty() && now_ms >= deadlines.front().since_ms + timeout_ms;
         deadlines.pop_front()) {
      if (!is_current(deadlines.front(), qos0)) continue;
      deadlines.front().receiver->set_slow(true, qos0);
      ++slow_total_;
      release({deadlines.front().receiver, qos0});
    }
  }
  for (const auto& [number, publisher] : std::exchange(spending_, {}))
    update(*publisher, publishers_.at(publisher));
}

std::vector<const Session*> BackPressure::awaited() const {
  std::vector<const Session*> all;
  for (const bool qos0 : {false, true}) {
    for (const Deadline& one : deadlines_[qos0]) {
      if (is_current(one, qos0) && (!qos0 || options_.waits_for_qos0)) all.push_back(one.receiver);
    }
  }
  return all;
}

void BackPressure::forget(Session& session) {
  for (const bool qos0 : {false, true}) release({&session, qos0});
  if (const auto found = publishers_.find(&session); found != publishers_.end()) {
    for (const Awaited& to : found->second.waits_for) {
      std::erase(receivers_.find(to)->second.publishers, &session);
    }
    for (Pause* pause : found->second.pauses) pause->owner_ = nullptr;
    lent_bytes_ -= found->second.lent_bytes;
    publishers_.erase(found);
    spending_.erase(session.number);
  }
  session.set_publish_blocked(false);
  std::erase(released_, &session);
}

}  // namespace skald::dispatch
