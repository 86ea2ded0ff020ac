// One loop's parts of the answers about its traffic (mqtt/admin/operations/traffic.h).
#pragma once

#include <string>

#include "mqtt/admin/operations/gathering.h"
#include "mqtt/admin/operations/traffic.h"
#include "mqtt/broker/monitoring/traffic.h"

namespace skald::actors {

/// Each call covers one tenant: the one after `resume`.
admin::Part busiest_of(const broker::Traffic& traffic, const admin::ShowBusiest& question,
                       const std::string& resume, mqtt::TimeMs now_ms);
admin::Part topics_of(const broker::Traffic& traffic, const admin::ListTopics& question,
                      mqtt::TimeMs now_ms);
admin::Part latest_of(const broker::Traffic& traffic, const admin::ListLatest& question);

}  // namespace skald::actors
