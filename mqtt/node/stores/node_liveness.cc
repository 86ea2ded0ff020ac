#include "mqtt/node/stores/node_liveness.h"

#include <utility>

#include "kv/timing.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/state/dist/codec.h"

namespace skald::stores {

namespace {

/// The channel for the command that begins a liveness epoch. The other command channels belong to
/// the loops and the route keeper.
constexpr std::uint32_t kLivenessChannel = 1001;

}  // namespace

NodeLiveness::Ready NodeLiveness::tick(const range::Range& dist, LivenessEpoch self,
                                       std::uint64_t now_us) {
  Ready ready;
  lead(dist, now_us, ready);
  if (ledger_) find_lapsed(dist, self, now_us, ready);
  if (!self.number) {
    find_earlier(dist, self.node, ready);
    return ready;
  }
  if (!known_ && now_us - told_us_ >= timing::kLivenessRetryUs) {
    told_us_ = now_us;
    ready.begin = range::DataRequest{.boundary_ver = dist.epoch().boundary_ver,
                                     .channel = {self, kLivenessChannel},
                                     .seq = 1,
                                     .bytes = dist::encode_command(dist::ChangeRoutes{}, 1)};
  }
  if (now_us - renewed_us_ >= timing::kRenewUs) {
    renewed_us_ = now_us;
    ready.renewal = liveness::Renewal{self, holder_.ask(now_us)};
  }
  return ready;
}

void NodeLiveness::lead(const range::Range& dist, std::uint64_t now_us, Ready& ready) {
  if (!dist.leads_up_to_date()) {
    ledger_.reset();
    return;
  }
  const range::CommandChannels& channels = dist.applier().channels();
  if (!ledger_) {
    ledger_.emplace().begin(channels.epochs(), now_us);
    // Announce all ended epochs again, because the previous leader may have missed some.
    if (SKALD_GUARD(broker::Guard::kEndsRepeated)) {
      told_over_.clear();
    } else {
      told_over_ = channels.ended();
    }
  }
  for (const auto& [node, number] : channels.ended()) {
    if (std::exchange(told_over_[node], number) != number) ready.over.push_back({node, number});
  }
  for (const LivenessEpoch epoch : ledger_->tick(dist.raft().lease_anchor(), now_us)) {
    if (!channels.has_ended(epoch) && SKALD_GUARD(broker::Guard::kSilentEnds))
      ready.silent.push_back(epoch);
  }
}

void NodeLiveness::find_earlier(const range::Range& dist, NodeId self, Ready& ready) {
  for (const LivenessEpoch epoch : dist.applier().channels().epochs()) {
    if (epoch.node != self || epoch.number <= told_earlier_) continue;
    told_earlier_ = epoch.number;
    ready.earlier = epoch;
  }
}

/// Finds the nodes whose serve lease has run out. A session takeover need not wait for such a node
/// to close the old connection, even if the node's liveness epoch has not ended yet.
void NodeLiveness::find_lapsed(const range::Range& dist, LivenessEpoch self, std::uint64_t now_us,
                               Ready& ready) {
  std::vector<LivenessEpoch> lapsed;
  std::vector<NodeId> others;
  for (const LivenessEpoch epoch : dist.applier().channels().epochs()) {
    if (epoch.node == self.node) continue;
    if (dist.has_lapsed(range::StoreId{epoch.node.value})) lapsed.push_back(epoch);
    if (others.empty() || others.back() != epoch.node) others.push_back(epoch.node);
  }
  const bool is_news = lapsed != lapsed_;
  lapsed_ = std::move(lapsed);
  if (!is_news && (lapsed_.empty() || now_us - lapsed_heard_us_ < timing::kRenewUs)) return;
  lapsed_heard_us_ = now_us;
  ready.hear_of_lapsed = std::move(others);
  ready.lapsed.epochs = lapsed_;
}

void NodeLiveness::take(const liveness::Lapsed& lapsed, std::uint64_t now_us) {
  lapsed_ = lapsed.epochs;
  lapsed_heard_us_ = now_us;
}

std::optional<std::vector<LivenessEpoch>> NodeLiveness::changed_lapsed(std::uint64_t now_us) {
  if (now_us - lapsed_heard_us_ > timing::kLapsedUs) lapsed_.clear();
  if (lapsed_ == lapsed_told_) return std::nullopt;
  lapsed_told_ = lapsed_;
  return lapsed_;
}

liveness::RenewalAnswer NodeLiveness::answer(const liveness::Renewal& renewal,
                                             const range::Range& dist, std::uint64_t now_us) {
  liveness::RenewalAnswer answer{.number = renewal.number};
  if (!ledger_) return answer;
  answer.ended = dist.applier().channels().has_ended(renewal.epoch);
  if (!answer.ended) {
    answer.duration_us = ledger_->renew(renewal.epoch, dist.raft().lease_anchor(), now_us);
  }
  return answer;
}

void NodeLiveness::forget_own() {
  holder_.forget();
  known_ = ended_ = false;
  lapsed_told_.clear();
}

void NodeLiveness::take(const liveness::RenewalAnswer& answer) {
  if (holder_.has_forgotten(answer.number)) return;
  ended_ = ended_ || (answer.ended && SKALD_GUARD(broker::Guard::kEndedStops));
  holder_.granted(answer.number, answer.duration_us);
}

}  // namespace skald::stores
