#include "mqtt/stores/node_lives.h"

#include <utility>

#include "kv/timing.h"
#include "mqtt/broker/guards.h"
#include "mqtt/dist/codec.h"

namespace skald::stores {

namespace {

/// The lane on which a life begins; others are those of loops and the route keeper.
constexpr std::uint32_t kLifeLane = 1001;

}  // namespace

NodeLives::Ready NodeLives::tick(const range::Range& dist, Life self, std::uint64_t now_us) {
  Ready ready;
  lead(dist, now_us, ready);
  if (ledger_) find_lapsed(dist, self, now_us, ready);
  if (!self.number) {
    find_earlier(dist, self.node, ready);
    return ready;
  }
  if (!known_ && now_us - told_us_ >= timing::kLifeRetryUs) {
    told_us_ = now_us;
    ready.begin = range::DataRequest{.boundary_ver = dist.epoch().boundary_ver,
                                     .lane = {self, kLifeLane},
                                     .seq = 1,
                                     .bytes = dist::encode_command(dist::ChangeRoutes{})};
  }
  if (now_us - renewed_us_ >= timing::kRenewUs) {
    renewed_us_ = now_us;
    ready.renewal = lives::Renewal{self, holder_.ask(now_us)};
  }
  return ready;
}

void NodeLives::lead(const range::Range& dist, std::uint64_t now_us, Ready& ready) {
  if (!dist.leads_up_to_date()) {
    ledger_.reset();
    return;
  }
  const range::Lanes& lanes = dist.applier().lanes();
  if (!ledger_) {
    ledger_.emplace().begin(lanes.lives(), now_us);
    // An earlier leader may not have told everybody of those that it has ended.
    if (SKALD_GUARD(broker::Guard::kEndsRepeated)) {
      told_over_.clear();
    } else {
      told_over_ = lanes.ended();
    }
  }
  for (const auto& [node, number] : lanes.ended()) {
    if (std::exchange(told_over_[node], number) != number) ready.over.push_back({node, number});
  }
  for (const Life life : ledger_->tick(dist.raft().lease_anchor(), now_us)) {
    if (!lanes.has_ended(life) && SKALD_GUARD(broker::Guard::kSilentEnds))
      ready.silent.push_back(life);
  }
}

void NodeLives::find_earlier(const range::Range& dist, NodeId self, Ready& ready) {
  for (const Life life : dist.applier().lanes().lives()) {
    if (life.node != self || life.number <= told_earlier_) continue;
    told_earlier_ = life.number;
    ready.earlier = life;
  }
}

/// Sessions need not wait for connections of these nodes. Their lives may still go on.
void NodeLives::find_lapsed(const range::Range& dist, Life self, std::uint64_t now_us,
                            Ready& ready) {
  std::vector<Life> lapsed;
  std::vector<NodeId> others;
  for (const Life life : dist.applier().lanes().lives()) {
    if (life.node == self.node) continue;
    if (dist.has_lapsed(range::StoreId{life.node.value})) lapsed.push_back(life);
    if (others.empty() || others.back() != life.node) others.push_back(life.node);
  }
  const bool is_news = lapsed != lapsed_;
  lapsed_ = std::move(lapsed);
  if (!is_news && (lapsed_.empty() || now_us - lapsed_heard_us_ < timing::kRenewUs)) return;
  lapsed_heard_us_ = now_us;
  ready.hear_of_lapsed = std::move(others);
  ready.lapsed.lives = lapsed_;
}

void NodeLives::take(const lives::Lapsed& lapsed, std::uint64_t now_us) {
  lapsed_ = lapsed.lives;
  lapsed_heard_us_ = now_us;
}

std::optional<std::vector<Life>> NodeLives::changed_lapsed(std::uint64_t now_us) {
  if (now_us - lapsed_heard_us_ > timing::kLapsedUs) lapsed_.clear();
  if (lapsed_ == lapsed_told_) return std::nullopt;
  lapsed_told_ = lapsed_;
  return lapsed_;
}

lives::RenewalAnswer NodeLives::answer(const lives::Renewal& renewal, const range::Range& dist,
                                       std::uint64_t now_us) {
  lives::RenewalAnswer answer{.number = renewal.number};
  if (!ledger_) return answer;
  answer.ended = dist.applier().lanes().has_ended(renewal.life);
  if (!answer.ended) {
    answer.duration_us = ledger_->renew(renewal.life, dist.raft().lease_anchor(), now_us);
  }
  return answer;
}

void NodeLives::take(const lives::RenewalAnswer& answer) {
  ended_ = ended_ || (answer.ended && SKALD_GUARD(broker::Guard::kEndedStops));
  holder_.granted(answer.number, answer.duration_us);
}

}  // namespace skald::stores
