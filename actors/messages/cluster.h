// Messages between the cluster actor, its balancers, the stores and the node.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "balancers/cluster/ready.h"
#include "config/base/store_kind.h"
#include "kv/landscape/landscape.h"
#include "kv/range/load.h"
#include "kv/range/reply.h"

namespace skald::actors {

/// Cluster -> node: news about the cluster, such as a change of members. If the callback `then` is
/// set, it is called once the news is applied and stored.
struct ClusterChanged {
  cluster::Changes news;
  std::function<void(const Status&)> then;
};

/// Cluster -> RangeBootstrap: asks for a bootstrap plan based on this view. Answered by
/// BootstrapPlanned.
struct BootstrapWanted {
  balancers::BootstrapView view;
};
struct BootstrapPlanned {
  balancers::BootstrapPlan plan;
};

/// Store -> cluster: describes the store and its ranges. Sent once a second, and whenever the
/// ranges change.
struct StoreAnnounced {
  StoreKind store = StoreKind::dist;
  landscape::StoreAnnouncement says;
  std::map<RangeId, range::LoadReport> loads{};  ///< loads of the inbox ranges that the store leads
  std::uint64_t stamp_us = 0;                    ///< the newest one that it has applied
};

/// Cluster -> store: the latest information about the stores of the same kind on all nodes, and
/// about their ranges.
struct StoresInfo {
  std::shared_ptr<const landscape::Landscape> landscape;
};

/// Cluster -> balancers: a new view, sent once a second and when something has changed.
struct ViewChanged {
  std::shared_ptr<const balancers::View> view;
};

/// Balancer -> store: carry out this command on a range. Answered by RangeManaged.
struct ManageRange {
  balancers::Command command;
};
struct RangeManaged {
  RangeId range;
  range::Outcome outcome = range::Outcome::kDone;
};

}  // namespace skald::actors
