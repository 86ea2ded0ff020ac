#include "mqtt/dispatch/back_pressure.h"

#include <algorithm>

namespace skald::dispatch {

using session::Session;

BackPressure::Receiver& BackPressure::receiver(Session& session, mqtt::TimeMs now_ms) {
  const auto [found, added] = receivers_.try_emplace(&session);
  if (added) {
    found->second.since_ms = now_ms;
    deadlines_.push_back({now_ms, &session});
  }
  return found->second;
}

void BackPressure::wait(Session& publisher, Session& to, mqtt::TimeMs now_ms) {
  if (to.slow()) return;
  PublisherState& state = publishers_[&publisher];
  std::vector<Session*>& waits_for = state.waits_for;
  if (std::find(waits_for.begin(), waits_for.end(), &to) != waits_for.end()) return;
  waits_for.push_back(&to);
  receiver(to, now_ms).publishers.push_back(&publisher);
  update(publisher, state);
}

void BackPressure::wait(const Credit& batch, const std::vector<Session*>& receivers,
                        mqtt::TimeMs now_ms) {
  RemoteWait wait{.credit = batch};
  const std::uint64_t key = ++last_remote_;
  for (Session* to : receivers) {
    if (to->slow()) continue;
    receiver(*to, now_ms).remote.push_back(key);
    ++wait.receivers;
  }
  if (wait.receivers == 0) {
    credits_.push_back(batch);
    return;
  }
  wait.credit.news = Credit::News::delayed;
  credits_.push_back(wait.credit);
  wait.credit.news = Credit::News::returned_late;
  remote_.emplace(key, wait);
}

void BackPressure::wait(const RemotePublisher& publisher, Session& to, mqtt::TimeMs now_ms) {
  if (to.slow() || !receiver(to, now_ms).elsewhere.insert(publisher).second) return;
  has_news_ |= ++elsewhere_[publisher] == 1;
}

void BackPressure::hear(Session& publisher, const Credit& credit) {
  if (credit.news != Credit::News::delayed) give_back(publisher, credit.bytes);
  if (credit.news == Credit::News::returned) return;
  PublisherState& state = publishers_[&publisher];
  if (credit.news == Credit::News::delayed) {
    ++state.delayed_batches;
  } else if (state.delayed_batches > 0) {
    --state.delayed_batches;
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
  update(publisher, state);
  return pause;
}

void BackPressure::end(const Pause& pause) {
  PublisherState& state = publishers_.at(&pause.client_);
  state.pauses.back()->index_ = pause.index_;
  state.pauses[pause.index_] = state.pauses.back();
  state.pauses.pop_back();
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
void BackPressure::update(Session& publisher, const PublisherState& state) {
  const bool blocked = state.waits() || is_over_credit(state);
  const bool was_blocked = publisher.publish_blocked();
  publisher.set_publish_blocked(blocked);
  if (was_blocked && !publisher.publish_blocked()) released_.push_back(&publisher);
  if (!state.waits() && state.lent_bytes == 0) publishers_.erase(&publisher);
}

void BackPressure::release(Session& to) {
  const auto found = receivers_.find(&to);
  if (found == receivers_.end()) return;
  const Receiver gone = std::move(found->second);
  receivers_.erase(found);
  for (Session* publisher : gone.publishers) {
    const auto state = publishers_.find(publisher);
    if (state == publishers_.end()) continue;
    std::erase(state->second.waits_for, &to);
    update(*publisher, state->second);
  }
  for (const RemotePublisher& publisher : gone.elsewhere) {
    if (--elsewhere_[publisher] > 0) continue;
    elsewhere_.erase(publisher);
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
  if (to.behind()) return;
  to.set_slow(false);
  if (!receivers_.empty()) release(to);
}

void BackPressure::tick(mqtt::TimeMs now_ms) {
  while (!deadlines_.empty() &&
         now_ms >= deadlines_.front().since_ms + options_.slow_receiver_timeout_ms) {
    const Deadline due = deadlines_.front();
    deadlines_.pop_front();
    const auto found = receivers_.find(due.receiver);
    if (found == receivers_.end() || found->second.since_ms != due.since_ms) continue;
    due.receiver->set_slow(true);
    ++slow_total_;
    release(*due.receiver);
  }
}

std::vector<const Session*> BackPressure::awaited() const {
  std::vector<const Session*> all;
  for (const Deadline& one : deadlines_) {
    const auto found = receivers_.find(one.receiver);
    if (found != receivers_.end() && found->second.since_ms == one.since_ms)
      all.push_back(one.receiver);
  }
  return all;
}

void BackPressure::forget(Session& session) {
  release(session);
  if (const auto found = publishers_.find(&session); found != publishers_.end()) {
    for (Session* to : found->second.waits_for) {
      std::erase(receivers_.find(to)->second.publishers, &session);
    }
    for (Pause* pause : found->second.pauses) pause->owner_ = nullptr;
    lent_bytes_ -= found->second.lent_bytes;
    publishers_.erase(found);
  }
  session.set_publish_blocked(false);
  std::erase(released_, &session);
}

}  // namespace skald::dispatch
