#include "mqtt/connectors/bridge/routes.h"

#include "config/filters.h"
#include "mqtt/protocol/topic/streams.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::bridge {

Routes::Routes(const Settings& settings)
    : session_{settings.tenant(), settings.local_client_id()},
      is_changed_(!settings.options.former_topics.empty()) {
  const TopicMap topics(settings.options, settings.level);
  id_ = topics.first_id(Side::local);
  wanted_ = topics.subscriptions(Side::local);
  removed_ = topics.former_filters(Side::local);
  // The values of $SYS and the messages of streams reach a session without a route.
  std::erase_if(wanted_, [](const TopicMap::Wanted& one) {
    return topic::is_stream(one.filter) ||
           (one.filter.starts_with("$SYS") && !one.filter.starts_with(topic::kBridgeStates) &&
            !config::names_presence(one.filter));
  });
}

std::vector<TopicMap::Wanted> Routes::lacking_in(const dist::RouteSnapshot& all) const {
  std::vector<TopicMap::Wanted> lacking;
  for (const TopicMap::Wanted& one : wanted_) {
    const dist::InboxRoute* route = find(all, one.filter);
    if (route == nullptr || route->value.id - id_ >= TopicMap::kIdsPerVersion)
      lacking.push_back(one);
  }
  return lacking;
}

std::vector<std::string> Routes::left_in(const dist::RouteSnapshot& all) const {
  std::vector<std::string> left;
  for (const std::string& filter : removed_) {
    if (find(all, filter) != nullptr) left.push_back(filter);
  }
  return left;
}

}  // namespace skald::bridge
