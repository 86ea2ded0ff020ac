#include "mqtt/connectors/bridge/topic_map.h"

#include <algorithm>
#include <functional>
#include <set>

#include "config/base/release.h"
#include "config/bridges.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/connectors/bridge/former_topics.h"
#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::bridge {

static_assert(config::kMaxBridgeTopics <= TopicMap::kIdsPerVersion);

TopicMap::TopicMap(const config::BridgeOptions& options, std::uint32_t level) {
  const std::uint8_t qos = allows(level, Feature::bridge_keeps_qos) ? 2 : 0;
  add_version(options.topics, qos);
  for (const TopicLines& lines : versions_in(options.former_topics)) add_version(lines, qos);
}

void TopicMap::add_version(const std::vector<std::string>& lines, std::uint8_t default_qos) {
  Both<std::vector<Rule>> rules;
  for (const std::string& line : lines) {
    const Result<config::BridgeTopic> one = config::parse_bridge_topic(line);
    if (!one) continue;
    const auto qos = static_cast<codec::QoS>(one->qos.value_or(default_qos));
    const std::string &here = one->local_prefix, &there = one->remote_prefix;
    if (one->out) rules[Side::local].push_back({one->local_filter(), qos, here, there});
    if (one->in) rules[Side::remote].push_back({one->remote_filter(), qos, there, here});
  }
  for (Rule& out : rules[Side::local]) {
    for (Rule& in : rules[Side::remote]) {
      if (out.taken != in.given || out.given != in.taken) continue;
      if (!auth::overlaps(out.filter, in.given + in.filter.substr(in.taken.size()))) continue;
      out.two_way = in.two_way = true;
    }
  }
  for (const Side side : {Side::local, Side::remote}) {
    std::string all;
    for (const Rule& one : rules[side])
      all += one.filter + '\0' + one.taken + '\0' + one.given + '\0' + static_cast<char>(one.qos);
    const std::size_t number =
        1 + std::hash<std::string>{}(all) % (codec::kMaxVarint / kIdsPerVersion);
    const auto first_id = static_cast<std::uint32_t>(number * kIdsPerVersion);
    std::vector<Version>& known = versions_[side];
    if (known.empty() || (!all.empty() && first_id != known.front().first_id))
      known.push_back({std::move(rules[side]), first_id});
  }
}

std::vector<TopicMap::Wanted> TopicMap::subscriptions(Side side) const {
  std::vector<Wanted> wanted;
  for (const Rule& rule : versions_[side].front().rules) {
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

std::vector<std::string> TopicMap::former_filters(Side side) const {
  std::set<std::string> all;
  for (const Version& version : versions_[side]) {
    for (const Rule& rule : version.rules) all.insert(rule.filter);
  }
  for (const Rule& rule : versions_[side].front().rules) all.erase(rule.filter);
  return {all.begin(), all.end()};
}

std::optional<TopicMap::Translation> TopicMap::translate(
    Side from, std::string_view topic, std::span<const std::uint32_t> subscription_ids) const {
  const std::vector<Version>& versions = versions_[from];
  const std::uint32_t named = subscription_ids.empty() ? 0 : subscription_ids[0] / kIdsPerVersion;
  for (const bool only_named : {true, false}) {
    for (const Version& version : versions) {
      if (only_named && version.first_id / kIdsPerVersion != named) continue;
      for (const Rule& rule : version.rules) {
        // Check the prefix separately: the filter `a/#` also matches the topic `a`, which lacks the
        // prefix `a/`.
        if (!topic.starts_with(rule.taken) || !topic::matches(rule.filter, topic)) continue;
        return Translation{std::string(rule.given).append(topic.substr(rule.taken.size())),
                           rule.two_way, &version != &versions.front()};
      }
    }
  }
  return std::nullopt;
}

}  // namespace skald::bridge
