#include "mqtt/access/auth/service_rights.h"

#include <algorithm>

#include "config/base/assert.h"

namespace skald::auth {

namespace {

constexpr std::size_t kRenewalsMax = 1000;

absl::string_view as_key(std::string_view text) { return {text.data(), text.size()}; }

Decision decision_of(ServiceResult result, absl::FunctionRef<bool()> by_rules) {
  if (result == ServiceResult::failed) return Decision::unknown;
  const bool allowed =
      result == ServiceResult::ignore ? by_rules() : result == ServiceResult::allow;
  return allowed ? Decision::allowed : Decision::denied;
}

}  // namespace

bool ServiceRights::renew(const TopicUse& use, std::uint64_t now_ms) {
  Answer& answer = answers_of(use.action)[use.topic];
  if (now_ms < answer.until_ms) return true;
  if (!std::exchange(answer.asked, true)) wanted_.push_back(use);
  return false;
}

ServiceRights::Wait ServiceRights::await(std::span<const TopicUse> uses, std::uint64_t now_ms) {
  if (!waits_since_ms_) make_room();
  // Check the expiry of cached answers against the time when the packet began to wait. Otherwise,
  // for a packet with many filters, the first answers could keep expiring before the last ones
  // arrive.
  const std::uint64_t since_ms = waits_since_ms_.value_or(now_ms);
  bool complete = true;
  for (const TopicUse& use : uses) complete &= renew(use, since_ms);
  const bool has_failed = paused_until_ms_ > since_ms;
  if (complete || (has_failed && now_ms >= since_ms + kTimeoutMs)) {
    waits_since_ms_.reset();
    return complete ? Wait::over : Wait::in_vain;
  }
  waits_since_ms_ = since_ms;
  return Wait::goes_on;
}

Decision ServiceRights::decide(Action action, std::string_view topic, std::uint64_t now_ms,
                               absl::FunctionRef<bool()> by_rules) {
  if (action == Action::receive) return decide_delivery(topic, now_ms, by_rules);
  const Answers& answers = answers_of(action);
  const auto found = answers.find(as_key(topic));
  return found == answers.end() ? Decision::unknown : decision_of(found->second.result, by_rules);
}

/// Returns the service's cached decision on delivering messages for this subscription filter.
/// Returns `failed` if the decision is missing or has expired.
ServiceResult ServiceRights::for_delivery(std::string_view filter, std::uint64_t now_ms) const {
  const auto found = filters_.find(as_key(filter));
  if (found == filters_.end()) return ServiceResult::failed;
  const bool counts = now_ms < std::max(found->second.until_ms, found->second.outage_until_ms);
  return counts ? found->second.result : ServiceResult::failed;
}

/// A message may be delivered if at least one of its matching subscriptions is allowed.
Decision ServiceRights::decide_delivery(std::string_view topic, std::uint64_t now_ms,
                                        absl::FunctionRef<bool()> by_rules) {
  const auto by = [&](std::string_view filter) {
    return decision_of(for_delivery(filter, now_ms), by_rules);
  };
  bool matched = false;
  bool allowed = false;
  std::vector<std::string_view> unknown;
  subscriptions_(topic, [&](std::string_view filter) {
    if (allowed) return;
    matched = true;
    const Decision decision = by(filter);
    allowed = decision == Decision::allowed;
    if (decision == Decision::unknown) unknown.push_back(filter);
  });
  if (allowed) return Decision::allowed;
  // No subscription matches, so the client has unsubscribed since the message was queued. Ask the
  // service about the message's topic instead.
  if (!matched) {
    if (const Decision decision = by(topic); decision != Decision::unknown) return decision;
    unknown.push_back(topic);
  }
  if (unknown.empty()) return Decision::denied;
  if (!waits_since_ms_) make_room();
  for (const std::string_view filter : unknown) renew_filter(filter, now_ms);
  // One permission has just been refreshed, and another one is already needed. Refresh those of all
  // subscriptions together. Otherwise each queued message might need an HTTP round trip of its own.
  if (const auto renewed_ms = std::exchange(renewed_ms_, std::nullopt);
      renewed_ms && now_ms < *renewed_ms + kLeastMs) {
    subscriptions_({}, [&](std::string_view filter) { renew_filter(filter, now_ms); });
  }
  return Decision::unknown;
}

void ServiceRights::renew_filter(std::string_view filter, std::uint64_t now_ms) {
  if (wanted_.size() >= kRenewalsMax) return;  // too many queued; waiting messages ask again later
  renew({.action = Action::subscribe, .topic = std::string(filter), .renewal = true}, now_ms);
}

/// Shrinks the cache if it is too large. Keeps the entries for current subscriptions and pending
/// requests.
void ServiceRights::make_room() {
  const auto is_answered = [](const auto& entry) { return !entry.second.asked; };
  if (publishes_.size() > kSpareAnswers) absl::erase_if(publishes_, is_answered);
  if (filters_.size() <= filters_max_) return;
  Answers kept;
  subscriptions_({}, [&](std::string_view filter) {
    if (const auto found = filters_.find(as_key(filter)); found != filters_.end()) {
      kept.insert(*found);
    }
  });
  absl::erase_if(filters_, is_answered);
  filters_.merge(kept);
  filters_max_ = 2 * filters_.size() + kSpareAnswers;
}

std::vector<TopicUse> ServiceRights::take_questions(std::uint64_t now_ms) {
  std::vector<TopicUse> questions;
  for (; now_ms >= paused_until_ms_ && open_ < kOpenMax && !wanted_.empty(); ++open_) {
    questions.push_back(std::move(wanted_.front()));
    wanted_.pop_front();
  }
  return questions;
}

void ServiceRights::answered(const TopicUse& use, ServiceResult result, std::uint64_t lasts_ms,
                             std::uint64_t now_ms) {
  SKALD_ASSERT(open_ > 0);
  --open_;
  Answer& answer = answers_of(use.action)[use.topic];
  answer.asked = false;
  if (result != ServiceResult::failed) {
    answer = {.result = result, .until_ms = now_ms + std::max(lasts_ms, kLeastMs)};
    if (use.renewal && is_idle()) renewed_ms_ = now_ms;
    return;
  }
  paused_until_ms_ = now_ms + kRetryMs;
  if (use.renewal) answer.outage_until_ms = now_ms + kOutageMs;
  // The service has failed, so drop the queued requests. Any packet or message that still needs an
  // answer will request it again.
  for (const TopicUse& later : std::exchange(wanted_, {})) {
    answers_of(later.action)[later.topic].asked = false;
  }
}

void ServiceRights::expire() {
  for (Answers* answers : {&publishes_, &filters_}) {
    for (auto& [topic, answer] : *answers) answer.until_ms = answer.outage_until_ms = 0;
  }
}

}  // namespace skald::auth
