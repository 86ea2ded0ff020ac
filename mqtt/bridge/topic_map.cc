#include "mqtt/bridge/topic_map.h"

#include <algorithm>

#include "mqtt/auth/filters.h"
#include "mqtt/topic/topic.h"

namespace skald::bridge {

TopicMap::TopicMap(const std::vector<config::BridgeTopic>& topics) {
  for (const config::BridgeTopic& one : topics) {
    const auto qos = static_cast<codec::QoS>(one.qos);
    if (one.out) {
      rules_[Side::local].push_back({one.local_filter(), qos, one.local_prefix, one.remote_prefix});
    }
    if (one.in) {
      rules_[Side::remote].push_back(
          {one.remote_filter(), qos, one.remote_prefix, one.local_prefix});
    }
  }
  for (Rule& out : rules_[Side::local]) {
    for (Rule& in : rules_[Side::remote]) {
      if (out.taken != in.given || out.given != in.taken) continue;
      if (!auth::overlaps(out.filter, in.given + in.filter.substr(in.taken.size()))) continue;
      out.two_way = in.two_way = true;
    }
  }
}

std::vector<TopicMap::Wanted> TopicMap::subscriptions(Side side) const {
  std::vector<Wanted> wanted;
  for (const Rule& rule : rules_[side]) {
    const auto known = std::find_if(wanted.begin(), wanted.end(),
                                    [&rule](const auto& one) { return one.filter == rule.filter; });
    if (known == wanted.end()) {
      wanted.push_back({rule.filter, rule.qos, rule.two_way});
    } else {
      known->qos = std::max(known->qos, rule.qos);
      known->two_way |= rule.two_way;
    }
  }
  return wanted;
}

std::optional<TopicMap::Translation> TopicMap::translate(Side from, std::string_view topic) const {
  for (const Rule& rule : rules_[from]) {
    // Check the prefix separately: the filter `a/#` also matches the topic `a`, which lacks the
    // prefix `a/`.
    if (!topic.starts_with(rule.taken) || !topic::matches(rule.filter, topic)) continue;
    return Translation{std::string(rule.given).append(topic.substr(rule.taken.size())),
                       rule.two_way};
  }
  return std::nullopt;
}

}  // namespace skald::bridge
