// All messages between the actors of one node.
#pragma once

#include <sys/socket.h>

#include "actors/loop/envelope.h"
#include "actors/messages/admin.h"
#include "actors/messages/cluster.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/logins.h"
#include "actors/messages/loop.h"
#include "actors/messages/requests.h"
#include "actors/messages/rules.h"
#include "actors/messages/sockets.h"
#include "actors/messages/store.h"
#include "actors/operations/cluster_status.h"
#include "actors/operations/gathering.h"
#include "actors/operations/question.h"
#include "actors/operations/stats.h"
#include "actors/state/network.h"
#include "balancers/cluster/ready.h"
#include "config/base/cluster_id.h"
#include "config/base/store_kind.h"
#include "config/options.h"
#include "kv/landscape/landscape.h"
#include "kv/range/load.h"
#include "kv/range/reply.h"
#include "kv/range/store_host.h"
#include "kv/route/router.h"
#include "mqtt/auth/directory.h"
#include "mqtt/auth/login_scheduler.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/loop/peer.h"
#include "mqtt/dispatch/dispatch.h"
#include "mqtt/dispatch/node_routes.h"
#include "mqtt/dist/types.h"
#include "mqtt/inbox/types.h"
#include "mqtt/journal/entry.h"
#include "mqtt/publication.h"
#include "mqtt/records/command.h"
#include "mqtt/retain/types.h"

namespace skald::bridge {
struct Settings;
}

namespace skald::actors {

/// Node -> bridge: its new settings; null stops the bridge.
struct BridgeWanted {
  std::shared_ptr<const bridge::Settings> settings;
};

}  // namespace skald::actors
