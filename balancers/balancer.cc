#include "balancers/balancer.h"

#include "balancers/node_drain.h"
#include "balancers/range_leader.h"
#include "balancers/range_split.h"
#include "balancers/redundant_epoch_removal.h"
#include "balancers/replica_cnt.h"
#include "balancers/unreachable_replica_removal.h"
#include "kv/host/store.h"
#include "kv/timing.h"

namespace skald::balancers {
namespace {

SplitLimits limits_of(const config::StoreOptions& settings) {
  return {{.operations_per_s_max = settings.split_operations_per_s,
           .bytes_per_s_max = std::uint64_t{settings.split_mib_per_s} << 20,
           .stored_bytes_max = std::uint64_t{settings.split_stored_mib} << 20},
          settings.ranges_max};
}

}  // namespace

const config::StoreOptions& options_of(StoreKind store, const config::Options& options) {
  if (store == StoreKind::dist) return options.dist_store;
  return store == StoreKind::inbox ? options.inbox_store : options.retain_store;
}

std::vector<Balancer> balancers_of(StoreKind store, const config::Options& of_node) {
  const config::StoreOptions& options = options_of(store, of_node);
  std::vector<Balancer> all;
  all.push_back(
      {"replica_cnt", options.replica_cnt, 0, [](const View& view) { return replica_cnt(view); }});
  all.push_back({"range_leader", options.range_leader, timing::kMoveLeaderUs, [](const View& view) {
                   if (auto moves = leaders_into_zone(view); !moves.empty()) return moves;
                   const std::optional<Command> command = range_leader(view);
                   return command ? std::vector{*command} : std::vector<Command>{};
                 }});
  all.push_back({"node_drain", true, 0, node_drain});
  all.push_back({"unreachable_replica_removal", options.unreachable_replica_removal,
                 timing::kUnreachableUs, unreachable_replica_removal});
  all.push_back({"redundant_epoch_removal", true, timing::kRedundantUs, redundant_epoch_removal});
  // Split only inbox ranges: every node holds all dist and retain data anyway.
  if (store == StoreKind::inbox) {
    all.push_back({"range_split", options.range_split, timing::kSplitUs,
                   [](const View& view) { return range_split(view, limits_of(view.settings)); }});
  }
  return all;
}

void carry_out(const Command& command, host::Store& store,
               std::function<void(range::Outcome)> done) {
  if (store.host() == nullptr) return;
  if (const auto* request = std::get_if<MembershipRequest>(&command.body)) {
    store.host()->ask_membership(command.range, request->stores);
    return done(range::Outcome::kDone);
  }
  store.request({command.range, request_of(command)},
                [done = std::move(done)](const range::Reply& reply) { done(reply.outcome); });
}

}  // namespace skald::balancers
