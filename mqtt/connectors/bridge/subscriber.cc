#include "mqtt/connectors/bridge/subscriber.h"

#include <algorithm>
#include <functional>

#include "mqtt/access/auth/filters.h"
#include "mqtt/connectors/bridge/local_session.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::bridge {

using codec::RetainHandling;

Subscriber::Subscriber(Side side, const TopicMap& topics) : side_(side) {
  std::vector<TopicMap::Wanted> wanted = wanted_at(side, topics);
  std::ranges::stable_sort(wanted, std::greater{}, &TopicMap::Wanted::qos);
  // The identifiers change with the configuration. Otherwise a message queued under the old one
  // could carry an identifier that now means another filter, and be dropped as a duplicate.
  for (TopicMap::Wanted& one : wanted) {
    const auto index = static_cast<std::uint32_t>(filters_.size() % TopicMap::kIdsPerVersion);
    filters_.push_back({.wanted = std::move(one), .id = topics.first_id(side) + index});
  }
  // Overlapping filters matter only at the other broker, which may send one copy of a message per
  // matching filter. The local node sends only one.
  if (side == Side::remote) find_overlaps();
}

void Subscriber::find_overlaps() {
  for (std::size_t i = 0; i < filters_.size(); ++i) {
    Filter& one = filters_[i];
    for (std::size_t k = 0; k < filters_.size(); ++k) {
      TopicMap::Wanted& wide = filters_[k].wanted;
      if (k == i || !auth::overlaps(wide.filter, one.wanted.filter)) continue;
      one.overlaps = true;
      if (wide.qos < one.wanted.qos || !auth::covers(wide.filter, one.wanted.filter)) continue;
      one.covered_by.push_back(k);
      wide.two_way |= one.wanted.two_way;
    }
  }
}

void Subscriber::forget() {
  for (Filter& one : filters_) one.state = State::unknown;
}

void Subscriber::begin(const Both<Link>& links, Replay replay) {
  links_ = links;
  replay_ = replay;
  plan_.clear();
  open_.clear();
  needless_.clear();
  for (auto& [filter, removed] : removed_) removed.packet_id = 0;
  packet_id_ = 0;
  for (Filter& one : filters_) {
    one.planned = one.refused = false;
    if (links[side_].fresh) one.state = State::absent;
  }
  plan();
}

void Subscriber::replay_two_way() {
  const Replay before = std::exchange(replay_, Replay::all);
  for (std::size_t i = 0; i < filters_.size(); ++i) {
    const Filter& one = filters_[i];
    if (!one.planned || !one.wanted.two_way || one.wanted.qos == codec::QoS::exactly_once) continue;
    std::erase_if(plan_, [i](const Step& step) { return step.filter == i; });
    plan(i);
  }
  replay_ = before;
}

bool Subscriber::is_covered(const Filter& filter) const {
  return std::ranges::any_of(filter.covered_by,
                             [this](std::size_t wide) { return !filters_[wide].refused; });
}

void Subscriber::plan() {
  for (std::size_t i = 0; i < filters_.size(); ++i) {
    if (!is_covered(filters_[i]) && !std::exchange(filters_[i].planned, true)) plan(i);
  }
  if (side_ == Side::local) return;
  std::stable_partition(plan_.begin(), plan_.end(),
                        [this](const Step& step) { return !filters_[step.filter].wanted.two_way; });
}

void Subscriber::plan(std::size_t index) {
  const Filter& filter = filters_[index];
  const Link& link = links_[side_];
  const bool v5 = link.version == codec::Version::v5;
  codec::SubscriptionOptions options{.qos = std::min(filter.wanted.qos, link.max_qos),
                                     .no_local = true,
                                     .retain_as_published = true,
                                     .retain_handling = retain_handling(filter)};
  // An MQTT 3 broker resends all matching retained messages for every SUBSCRIBE. So repeat an
  // existing subscription only if we want those messages.
  const bool all_again = options.retain_handling == RetainHandling::send;
  if (!v5 && !all_again && filter.state == State::granted) return;
  const auto add = [&](const codec::SubscriptionOptions& with) {
    codec::Subscribe& packet = plan_.emplace_back(Step{index}).packet;
    // Count down from 65535 to avoid the ids of messages, which count up from 1.
    packet.packet_id = --packet_id_;
    packet.subscription_id = v5 && link.takes_subscription_ids ? filter.id : 0;
    packet.entries.push_back({filter.wanted.filter, with});
  };
  if (v5 && all_again && replay_ == Replay::all && filter.wanted.two_way && !link.fresh) {
    // The opposite side may have lost its retained messages, including those that the bridge had
    // copied to this broker. No Local would keep this broker from sending those back. So subscribe
    // without No Local to fetch them, and then subscribe again to switch it on.
    options.no_local = false;
    add(options);
    options.no_local = true;
    options.retain_handling = RetainHandling::do_not_send;
  }
  add(options);
}

RetainHandling Subscriber::retain_handling(const Filter& filter) const {
  if (links_[side_].fresh || replay_ == Replay::all) return RetainHandling::send;
  // If the bridge cannot publish with RETAIN on the opposite side, do not request retained
  // messages. Subscribers there would get them as new messages after every reconnect.
  if (!links_[other(side_)].retains) return RetainHandling::do_not_send;
  if (replay_ == Replay::own) return RetainHandling::send;
  // Sessions do not queue QoS 0 messages, so the bridge may have missed retained QoS 0 messages
  // while it was down. The local node resends them without being asked
  // (mqtt/broker/subscriptions/subscriptions.cc). The other broker must be asked, and then resends
  // all retained messages of the filter. That flood could push QoS 1 messages out of its queue, so
  // ask only for QoS 0 filters.
  const bool repeats = side_ == Side::remote && filter.wanted.qos == codec::QoS::at_most_once;
  return repeats ? RetainHandling::send : RetainHandling::send_if_new;
}

const codec::Subscribe* Subscriber::next(bool caught_up) const {
  if (plan_.empty()) return nullptr;
  const Step& step = plan_.front();
  const bool waits = side_ == Side::remote && filters_[step.filter].wanted.two_way && !caught_up;
  return waits ? nullptr : &step.packet;
}

void Subscriber::sent() {
  open_[plan_.front().packet.packet_id] = plan_.front().filter;
  plan_.pop_front();
}

std::string Subscriber::answered(std::uint16_t packet_id, bool granted) {
  const auto found = open_.extract(packet_id);
  if (found.empty()) return {};
  Filter& filter = filters_[found.mapped()];
  filter.state = granted ? State::granted : State::absent;
  filter.refused = !granted;
  if (!granted) plan();  // subscribe to the filters that this one would have covered
  for (Filter& one : filters_) {
    if (!granted || one.planned || one.state == State::absent) continue;
    if (std::ranges::count(one.covered_by, found.mapped()) == 0) continue;
    one.state = State::absent;
    needless_.push_back({--packet_id_, {one.wanted.filter}, {}});
  }
  return filter.wanted.filter;
}

void Subscriber::found(const std::vector<std::string>& filters) {
  for (const std::string& filter : filters) removed_.try_emplace(filter);
  for (const Filter& one : filters_) removed_.erase(one.wanted.filter);
}

bool Subscriber::is_removing() const {
  return std::ranges::any_of(removed_, [](const auto& one) {
    return one.second.packet_id != 0 || one.second.tries_left > 0;
  });
}

std::vector<codec::Unsubscribe> Subscriber::take_removed(bool keeps_notes) {
  std::vector<codec::Unsubscribe> packets;
  for (auto& [filter, removed] : removed_) {
    if (removed.packet_id != 0 || removed.tries_left == 0 || !is_done()) continue;
    if (keeps_notes && is_filter_note(filter)) continue;
    removed.packet_id = --packet_id_;
    --removed.tries_left;
    packets.push_back({removed.packet_id, {filter}, {}});
  }
  return packets;
}

void Subscriber::unsubscribed(std::uint16_t packet_id) {
  std::erase_if(removed_,
                [packet_id](const auto& one) { return one.second.packet_id == packet_id; });
}

std::vector<std::string> Subscriber::refused() const {
  std::vector<std::string> all;
  for (const Filter& one : filters_) {
    if (one.refused) all.push_back(one.wanted.filter);
  }
  return all;
}

bool Subscriber::is_copy(std::string_view topic,
                         std::span<const std::uint32_t> subscription_ids) const {
  if (subscription_ids.empty()) return false;
  bool first_is_missing = false;
  for (const Filter& one : filters_) {
    if (!one.overlaps) continue;
    if (std::ranges::count(subscription_ids, one.id) > 0) return first_is_missing;
    first_is_missing |= one.state == State::granted && topic::matches(one.wanted.filter, topic);
  }
  return false;
}

}  // namespace skald::bridge
