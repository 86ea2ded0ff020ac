// The routes that lead from the definition of a bridge to its session.
//
// A pure value. The node sets these routes (mqtt/broker/definitions/bridge_sessions.h), so the
// session collects messages whether or not the bridge is running.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/connectors/bridge/settings.h"
#include "mqtt/connectors/bridge/topic_map.h"
#include "mqtt/state/dist/route_snapshot.h"
#include "mqtt/state/inbox/name.h"

namespace skald::bridge {

class Routes {
 public:
  explicit Routes(const Settings& settings);

  const inbox::Name& session() const { return session_; }
  /// The subscription identifier, which names the present version of `topics`.
  std::uint32_t id() const { return id_; }
  /// True if the bridge has had other `topics` before.
  bool is_changed() const { return is_changed_; }

  /// The subscriptions that have no route, or that of another version.
  std::vector<TopicMap::Wanted> lacking_in(const dist::RouteSnapshot& all) const;
  /// The filters of removed lines that still have a route.
  std::vector<std::string> left_in(const dist::RouteSnapshot& all) const;
  bool are_set_in(const dist::RouteSnapshot& all) const {
    return lacking_in(all).empty() && left_in(all).empty();
  }
  const dist::InboxRoute* find(const dist::RouteSnapshot& all, const std::string& filter) const {
    return all.find_inbox(session_.tenant, filter, session_.client_id);
  }

 private:
  inbox::Name session_;
  std::uint32_t id_ = 0;
  bool is_changed_;
  std::vector<TopicMap::Wanted> wanted_;
  std::vector<std::string> removed_;
};

}  // namespace skald::bridge
