#include "mqtt/broker/retained/retained_order.h"

#include <algorithm>

#include "mqtt/broker/loop/guards.h"
#include "mqtt/protocol/topic/sorted_filters.h"

namespace skald::broker {

void RetainedOrder::subscribed(std::uint64_t session, const retain::Feed::Wanted& wanted,
                               mqtt::TimeMs now_ms) {
  cancel(session, wanted.filter);
  const auto [found, is_new] = sessions_.try_emplace(session);
  if (is_new) looks_.emplace_back(found->second.look_ms = now_ms + kWindowMs, session);
  found->second.is_active = !is_new;
  found->second.subscriptions.emplace(wanted.filter, Subscription{wanted});
}

void RetainedOrder::begin(std::uint64_t session, const retain::Feed::Wanted& wanted,
                          std::uint64_t number, bool may_match, mqtt::TimeMs now_ms) {
  if (std::exchange(number_, number) != number) number_since_ms_ = now_ms;
  const bool expects_live_copies = number != 0 && now_ms < number_since_ms_ + kWindowMs;
  if (!may_match && !expects_live_copies) return cancel(session, wanted.filter);
  // The entry is gone if an overlapping SUBSCRIBE of the same filter has found nothing.
  const auto found = sessions_.find(session);
  if (found == sessions_.end() || !found->second.subscriptions.contains(wanted.filter))
    subscribed(session, wanted, now_ms);
  sessions_.at(session).subscriptions.at(wanted.filter).fed_up_to = number;
}

void RetainedOrder::cancel(std::uint64_t session, std::string_view filter) {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return;
  const auto one = found->second.subscriptions.find(filter);
  if (one == found->second.subscriptions.end()) return;
  topics_ -= one->second.live.size();
  found->second.subscriptions.erase(one);
  if (!found->second.subscriptions.empty()) return;
  if (looks_.back() == std::pair(found->second.look_ms, session)) looks_.pop_back();
  sessions_.erase(found);
}

void RetainedOrder::drop(std::uint64_t session) {
  const auto gone = sessions_.extract(session);
  if (gone.empty()) return;
  for (const auto& [filter, one] : gone.mapped().subscriptions) topics_ -= one.live.size();
}

bool RetainedOrder::judge(std::uint64_t session, const mqtt::PublicationView& live,
                          std::size_t matching) {
  const mqtt::PublicationInfo& info = live.info;
  std::vector<Subscription*> recent;
  std::size_t leave_out = 0;
  topic::for_each_matching(sessions_.at(session).subscriptions, live.topic, [&](auto& entry) {
    Subscription& one = entry.second;
    recent.push_back(&one);
    leave_out += !one.wanted.replaces && info.retain_number <= one.fed_up_to ? 1 : 0;
  });
  if (leave_out > 0 && leave_out == matching && SKALD_GUARD(Guard::kFedNotLive)) return false;
  const std::string topic(live.topic);
  for (Subscription* one : recent) {
    if (topics_ >= kTopicsMax && !one->live.contains(topic)) continue;
    const auto [had, is_new] = one->live.try_emplace(topic);
    topics_ += is_new ? 1 : 0;
    had->second.publisher = info.publisher;
    had->second.sequence = info.sequence;
    had->second.overtakes_feed |= info.retain_number > one->fed_up_to;
  }
  return true;
}

std::uint64_t RetainedOrder::fed_up_to(std::uint64_t session, std::string_view topic) const {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return 0;
  std::uint64_t number = 0;
  topic::for_each_matching(found->second.subscriptions, topic, [&number](const auto& entry) {
    if (entry.second.fed_up_to != kNotYet) number = std::max(number, entry.second.fed_up_to);
  });
  return number;
}

bool RetainedOrder::is_overtaken(std::uint64_t session, std::string_view topic) const {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return false;
  std::size_t matching = 0, overtaken = 0;
  topic::for_each_matching(found->second.subscriptions, topic, [&](const auto& entry) {
    const auto had = entry.second.live.find(std::string(topic));
    ++matching;
    overtaken += had != entry.second.live.end() && had->second.overtakes_feed ? 1U : 0U;
  });
  return matching > 0 && overtaken == matching && SKALD_GUARD(Guard::kOvertakenLeftOut);
}

void RetainedOrder::feed_anew(std::uint64_t session, std::string_view topic) {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return;
  topic::for_each_matching(found->second.subscriptions, topic, [&](auto& entry) {
    const auto had = entry.second.live.find(std::string(topic));
    if (had != entry.second.live.end()) had->second.overtakes_feed = false;
  });
}

bool RetainedOrder::has_had(std::uint64_t session, std::string_view filter,
                            const mqtt::Publication& message) const {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return false;
  const auto one = found->second.subscriptions.find(filter);
  if (one == found->second.subscriptions.end()) return false;
  const auto had = one->second.live.find(std::string(message.topic()));
  return had != one->second.live.end() && had->second.publisher == message.info().publisher &&
         had->second.sequence >= message.info().sequence;
}

void RetainedOrder::tick(mqtt::TimeMs now_ms, absl::FunctionRef<bool(std::uint64_t)> is_fed) {
  for (; !looks_.empty() && looks_.front().first <= now_ms; looks_.pop_front()) {
    const std::uint64_t session = looks_.front().second;
    const auto found = sessions_.find(session);
    if (found == sessions_.end() || found->second.look_ms != looks_.front().first) continue;
    const bool is_active =
        is_fed(session) || std::ranges::any_of(found->second.subscriptions, [](const auto& one) {
          return one.second.fed_up_to == kNotYet;
        });
    if (std::exchange(found->second.is_active, is_active) || is_active) {
      looks_.emplace_back(found->second.look_ms = now_ms + kWindowMs, session);
    } else {
      drop(session);
    }
  }
}

}  // namespace skald::broker
