#include "mqtt/node/lifecycle.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "config/base/store_kind.h"
#include "kv/timing.h"
#include "mqtt/node/guards.h"

namespace skald::node {
namespace {

constexpr std::size_t kStores = std::size(kStoreKinds);
/// The minimum drain rate, in clients per second. It lets a node with few clients stop before its
/// grace period is over.
constexpr std::uint64_t kLeaveRateMin = 100;
constexpr std::uint32_t kLeaveRateAll = 100'000'000;

}  // namespace

std::vector<std::string> why_not_ready(const State& state) {
  std::vector<std::string> why;
  // A full node stays ready, because consumers must get in to make room.
  if (state.disk_full && state.cannot_commit) why.emplace_back("the disk refuses writes");
  if (state.is_drained()) why.emplace_back(state.why_drained());
  if (state.readiness == Readiness::lacks_seats) {
    why.emplace_back(
        "this node waits to become a voter and for its copies to catch up; see `skald ctl ranges` "
        "and the log");
  } else if (state.readiness == Readiness::no_lease) {
    why.emplace_back("this node does not reach a majority of its cluster");
  } else if (state.readiness == Readiness::no_leaders) {
    why.emplace_back("most ranges of sessions have no leader");
  }
  return why;
}

Lifecycle::Lifecycle(const Start& start) : start_(start) {
  if (start.is_clustered) return;
  state_.founds = true;
  enter(Phase::opening, kStores, 0);
  steps_ = {Step::open_stores};
}

void Lifecycle::enter(Phase phase, std::size_t answers, std::uint64_t timeout_us) {
  state_.phase = phase;
  awaited_ = answers;
  give_up_us_ = now_us_ + timeout_us;
}

std::optional<Step> Lifecycle::next_step() {
  if (steps_.empty()) return std::nullopt;
  const Step step = steps_.front();
  steps_.pop_front();
  return step;
}

void Lifecycle::tick(std::uint64_t now_us, const Health& health) {
  now_us_ = now_us;
  health_ = health;
  health_.is_apart &= SKALD_GUARD(Guard::kApartNeverServes);
  // So many nodes are stopping that quorums will be lost. Send all clients away now, while a
  // majority can still commit their disconnects.
  if (state_.is_leaving && !health.quorums_stay) {
    state_.drain_rate = kLeaveRateAll;
    left_us_ = std::min(left_us_, now_us + timing::kLeaveUs);
  }
  go_on();
}

void Lifecycle::on_status(const landscape::NodeStatus& status) {
  const bool is_decided = !std::exchange(status_, status).cluster && status.cluster;
  if (!state_.is_leaving) state_.drain_rate = status.drain_rate.value_or(broker::Drain::kOff);
  if (is_decided) decided();
  const bool closes = state_.phase == Phase::handing_over || state_.phase == Phase::closing_clients;
  if (status.gives_up && !closes) steps_ = {Step::give_up};
  go_on();
}

void Lifecycle::decided() {
  if (start_.cluster && start_.cluster != status_.cluster) {
    return steps_.push_back(Step::empty_directory);
  }
  if (start_.lacks_log && SKALD_GUARD(Guard::kLostLogNeverVotes))
    return steps_.push_back(Step::settle);
  state_.founds = status_.founds && !start_.has_stores;
  enter(Phase::opening, kStores, 0);
  steps_ = {state_.founds ? Step::begin_founding : Step::settle, Step::open_stores};
}

void Lifecycle::store_started(EpochNumber ended) {
  ended_ = std::max(ended_, ended);
  if (--awaited_ > 0) return;
  if (state_.founds && start_.is_clustered) steps_.push_back(Step::settle);
  state_.founds = false;
  awaits_time_ = true;
  go_on();
}

/// Chooses the new epoch number N. The caller then cleans up after earlier runs by ending epoch
/// N-1. That epoch must not have ended yet, so N is at least ended_ + 2.
EpochNumber Lifecycle::begin_epoch(std::uint64_t node_time_ms) {
  enter(Phase::ending_last_epoch, kStores, 0);
  has_epoch_ended_ = false;
  return EpochNumber{std::max(node_time_ms, ended_.value + 2)};
}

void Lifecycle::last_epoch_ended() {
  if (state_.phase != Phase::ending_last_epoch || --awaited_ > 0) return;
  enter(Phase::waiting_for_voters, 0, timing::kWaitForVotersUs);
  go_on();
}

void Lifecycle::listens() { enter(Phase::waiting_for_lease, 0, timing::kTickUs); }

void Lifecycle::epoch_ended() {
  if (std::exchange(has_epoch_ended_, true)) return;
  notices_.push_back(
      {Notice::Level::error,
       "the other nodes have ended this node's liveness epoch: it closes its clients"});
}

const char* Lifecycle::why_begin_anew() const {
  if (state_.phase != Phase::serving) return nullptr;
  if (health_.is_apart) return "its data directory does not fit those of the other nodes";
  const bool must = has_epoch_ended_ || status_.must_leave;
  return must ? "the cluster has ended this liveness epoch of the node" : nullptr;
}

/// Closes the clients without waiting for their sessions to be detached, because a node whose
/// liveness epoch has ended can commit nothing. The sessions are left as after a crash.
void Lifecycle::begin_anew() {
  enter(Phase::closing_clients, 0, 0);
  steps_.push_back(Step::close_clients);
  go_on();
}

void Lifecycle::clients_gone() {
  enter(Phase::waiting_for_ranges, kStores, 0);
  steps_.push_back(status_.gives_up ? Step::give_up : Step::end_loops);
  go_on();
}

/// Spreads the client disconnects over the grace period, but leaves time at the end for stop(). The
/// reserve is the worst-case duration of stop(), capped at half of the period.
void Lifecycle::leave(std::uint64_t grace_us, std::uint64_t clients) {
  if (!start_.is_clustered || grace_us == 0) return;
  constexpr std::uint64_t kSecondUs = 1'000'000;
  const std::uint64_t time_us =
      grace_us - std::min(grace_us / 2,
                          (timing::kAwaitHandOverUs + timing::kAwaitCommitsUs) * start_.time_scale);
  const std::uint64_t rate = std::max(kLeaveRateMin, (clients * kSecondUs + time_us - 1) / time_us);
  state_.is_leaving = true;
  state_.drain_rate = static_cast<std::uint32_t>(rate);
  left_us_ = now_us_ + std::max(clients * kSecondUs / rate / start_.time_scale,
                                std::min(timing::kLeaveUs, time_us / start_.time_scale));
  notices_.push_back({Notice::Level::info, "sending " + std::to_string(clients) +
                                               " clients to other nodes, " + std::to_string(rate) +
                                               " a second"});
}

/// The grace period ends early if the node can no longer serve its clients.
bool Lifecycle::has_left() const {
  return now_us_ >= left_us_ || why_begin_anew() != nullptr ||
         state_.readiness == Readiness::no_lease;
}

/// Transfers range leadership to other nodes before closing the clients. This spares the cluster an
/// election, and the sessions of local clients can still be detached normally.
void Lifecycle::stop() {
  const bool hands_over = start_.is_clustered && SKALD_GUARD(Guard::kStopHandsOver);
  enter(Phase::handing_over, hands_over ? kStores + 1 : 0, timing::kAwaitHandOverUs);
  if (hands_over) steps_.push_back(Step::hand_over);
  go_on();
}

void Lifecycle::handed_over() {
  if (state_.phase == Phase::handing_over) --awaited_;
  go_on();
}

void Lifecycle::end_if_damaged() {
  const Phase phase = state_.phase;
  const bool may_end = steps_.empty() && !is_ending_ && !state_.is_leaving &&
                       (phase < Phase::opening_listeners || phase == Phase::serving);
  const bool cannot_start =
      !start_.is_clustered && !state_.has_loops() && health_.is_damaged && health_.disk_fails;
  if (!may_end || (!status_.successor && !cannot_start)) return;
  is_ending_ = true;
  steps_ = {cannot_start ? Step::give_up : Step::rebuild};
}

/// Moves on to the next phase if the current one has completed or timed out.
void Lifecycle::go_on() {
  end_if_damaged();
  if (is_ending_ && !state_.has_loops()) return;
  const bool is_late = now_us_ >= give_up_us_;
  if (awaits_time_ && health_.has_time) {
    awaits_time_ = false;
    steps_.push_back(Step::begin_epoch);
  } else if (state_.phase == Phase::waiting_for_voters && !health_.is_apart) {
    // A removed node never serves, because it could form a majority with other removed nodes.
    const bool is_removed = status_.is_removed && SKALD_GUARD(Guard::kRemovedNeverServes);
    const bool lacks_voters = start_.is_clustered && !status_.ranges_have_voters;
    if (is_removed) {
      state_.phase = Phase::removed;
    } else if (!lacks_voters || is_late) {
      state_.phase = Phase::opening_listeners;
      steps_.push_back(Step::open_listeners);
    }
    if (state_.phase == Phase::opening_listeners && lacks_voters) {
      notices_.push_back({Notice::Level::warning,
                          "cluster: some ranges still have too few voters after " +
                              std::to_string(timing::kWaitForVotersUs / 1'000'000) +
                              " s; this node serves, but no other node may stop or lose its disk "
                              "now (`skald ctl ranges` shows the voters)"});
    }
  } else if (state_.phase == Phase::waiting_for_lease) {
    if (steps_.empty() && (health_.leases_until_us > now_us_ || is_late)) steps_ = {Step::serve};
  } else if (state_.phase == Phase::handing_over && (awaited_ == 0 || is_late)) {
    enter(Phase::closing_clients, 0, has_epoch_ended_ ? 0 : timing::kAwaitCommitsUs);
    steps_.push_back(Step::close_clients);
  }
  const bool gives_up = state_.phase == Phase::closing_clients && start_.is_clustered &&
                        now_us_ >= give_up_us_ && SKALD_GUARD(Guard::kStopGivesUp);
  state_.cannot_commit = health_.disk_fails || gives_up;
  state_.disk_full = health_.disk_fails || health_.disk_is_low;
  state_.clock_in_doubt = health_.clock_in_doubt;
  state_.has_uncounted_gap = health_.has_uncounted_gap;
  if (!start_.is_clustered) return;
  const Readiness before = std::exchange(state_.readiness, readiness());
  if (state_.phase == Phase::serving && before != state_.readiness &&
      state_.readiness == Readiness::no_lease) {
    notices_.push_back({Notice::Level::warning,
                        "this node was paused, waits for its disk, or reaches no majority of its "
                        "cluster; `skald ctl problems` tells which"});
  }
}

/// A missing lease or leader makes the node unready only after kUnreadyUs. Otherwise an ordinary
/// election would make all nodes unready at once.
Readiness Lifecycle::readiness() {
  if (status_.inboxes_have_leaders) led_us_ = now_us_;
  const auto is_long_ago = [this](std::uint64_t us) { return now_us_ - us >= timing::kUnreadyUs; };
  if (health_.leases_until_us > now_us_) leased_us_ = now_us_;
  if (is_long_ago(leased_us_) && SKALD_GUARD(Guard::kUnreadyWithoutLease))
    return Readiness::no_lease;
  if (!status_.has_its_seats) return Readiness::lacks_seats;
  if (is_long_ago(led_us_) && SKALD_GUARD(Guard::kUnreadyWithoutLeaders))
    return Readiness::no_leaders;
  return Readiness::ready;
}

}  // namespace skald::node
