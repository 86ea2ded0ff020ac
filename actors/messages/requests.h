// Messages between the stores and their users: the loop actors and the route keeper.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "config/base/store_kind.h"
#include "kv/range/reply.h"
#include "kv/route/router.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/state/inbox/types.h"

namespace skald::actors {

using broker::Evicted;
using broker::FetchMessages;
using broker::InboxBatch;
using broker::IntentsDone;
using broker::MessagesFetched;
using broker::PassOn;
using broker::RetainedRead;
using broker::RouteAnswer;
using broker::RouteAnswers;
using broker::RouteRequest;
using broker::RouteRequests;
using broker::SessionStateFound;
using broker::SessionStateWanted;
using inbox::StreamQuestion;

/// Loop actor or route keeper -> store: an ordered batch of requests to ranges. The store answers
/// with RangeReplies, which carry the ids of the requests.
struct RangeRequests {
  std::vector<route::Router::Request> requests;
};
struct RangeReplies {
  StoreKind store = StoreKind::dist;
  std::vector<std::pair<std::uint64_t, range::Reply>> replies;
};

/// Dist store -> loop actors: these nodes have lost their serve lease, so they may no longer route
/// publishes with their copy of the routes. Each node is identified by its liveness epoch.
struct EpochsLapsed {
  std::vector<LivenessEpoch> epochs;
};

/// Inbox store -> route keeper: remove the routes of an ended session. Answered by IntentsDone.
struct EndedRoutes {
  RangeId range;
  inbox::RemoveRoutes remove;
};

}  // namespace skald::actors
