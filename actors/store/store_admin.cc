// The part of a store that serves `skald ctl`, and hands its ranges over before the node stops.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/store/store_actor.h"
#include "balancers/range_split.h"
#include "config/base/hex.h"
#include "kv/timing.h"
#include "mqtt/broker/store_view.h"
#include "mqtt/inbox/keys.h"

namespace skald::actors {

namespace {

using Role = range::Replica::Role;

constexpr std::size_t kKeyShown = 8;

void add_members(const range::Descriptor& descriptor, admin::RangeSeen& to) {
  to.id = descriptor.id;
  to.conf_ver = descriptor.epoch.conf_ver;
  to.boundary_ver = descriptor.epoch.boundary_ver;
  to.start = hex_text(descriptor.boundary.start.substr(0, kKeyShown));
  for (const range::Replica& replica : descriptor.replicas) {
    const bool votes = replica.role == Role::kVoter || replica.role == Role::kIncoming;
    (votes ? to.voters : to.learners).push_back(node_of(replica.store));
    to.changing |= replica.role != Role::kVoter && replica.role != Role::kLearner;
  }
}

/// A joint configuration counts before it is applied. When its new voters are lost, it never is:
/// `skald ctl recover` has to see that.
void add_pending_voters(const range::Range& range, admin::RangeSeen& to) {
  const raft::Config& config = range.raft().config();
  if (!config.joint()) return;
  to.changing = true;
  to.voters.clear();
  for (const ReplicaId voter : config.voters) {
    if (const auto store = range.store_of(voter)) to.voters.push_back(node_of(*store));
  }
}

}  // namespace

/// All ranges of this kind, wherever they are, in the order of their keys.
RangesSeen StoreActor::look(LookWanted wanted) {
  RangesSeen seen{wanted.round, {}, {}};
  std::vector<const range::Descriptor*> all;
  route::RouteTable known = known_;
  if (host_) {
    for (const auto& [id, range] : host_->ranges()) {
      if (range->initialised()) known.learn(range->descriptor());
    }
  }
  for (const auto& [id, descriptor] : known.ranges()) all.push_back(&descriptor);
  std::ranges::sort(all, {}, [](const auto* one) { return one->boundary.start; });
  for (const range::Descriptor* descriptor : all) {
    admin::RangeSeen& one = seen.ranges.emplace_back();
    one.store = store_name(kind_);
    add_members(*descriptor, one);
    const range::Range* here = find(descriptor->id);
    if (here == nullptr || !here->initialised()) {
      one.leader = node_of(broker::leader_of(descriptor->id, here, landscape_.get(), {}));
      continue;
    }
    one.leader = node_of(here->store_of(here->raft().leader()).value_or(range::StoreId{}));
    add_pending_voters(*here, one);
    one.here = true;
    one.applied = here->applier().applied().index;
    one.last = here->raft().last_index();
    if (!in_memory_) one.bytes = data_->approximate_bytes(here->applier().record().extents);
    if (here->halted()) one.halted = here->halted()->message;
    if (kind_ == StoreKind::dist) seen.lives = here->applier().lanes().lives();
  }
  return seen;
}

void StoreActor::carry_out(const OperatorCommand& wanted) {
  const auto who = caf::actor_cast<caf::actor>(current_sender());
  if (!host_) {
    send(who, Commanded{wanted.asker, admin::Refused{"this store cannot write its data"}});
    return;
  }
  awake();
  if (const auto* command = std::get_if<admin::TransferLeader>(&wanted.command)) {
    const range::Epoch epoch{command->conf_ver, command->boundary_ver};
    const range::ManageRequest request{0, epoch, range::TransferTo{store_of(command->node)}};
    ask({command->range, request}, host_->store(),
        {.from = Ask::From::admin, .who = who, .id = wanted.asker});
    return;
  }
  if (const auto* command = std::get_if<admin::SplitRange>(&wanted.command)) {
    return split(*command, {.from = Ask::From::admin, .who = who, .id = wanted.asker});
  }
  send(who, Commanded{wanted.asker, skip(std::get<admin::SkipEntry>(wanted.command))});
}

void StoreActor::split(const admin::SplitRange& command, Ask asked) {
  const range::Descriptor* range = known_.range(command.range);
  if (range == nullptr || kind_ != StoreKind::inbox) {
    send(asked.who, Commanded{asked.id, admin::Refused{"there is no such range to split"}});
    return;
  }
  asked.is_split = true;
  const range::SplitAt body{inbox::middle_of(range->boundary),
                            balancers::child_of(command.range, command.boundary_ver)};
  const range::Epoch epoch{command.conf_ver, command.boundary_ver};
  ask({command.range, range::ManageRequest{0, epoch, body}}, host_->store(), std::move(asked));
}

admin::Part StoreActor::part(const admin::ListCopies&, const std::string&) {
  admin::Copies found;
  if (!host_) return {std::move(found), {}};
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    const raft::MemoryLog& log = range->durable_log();
    found.copies.push_back({.node = node_.life.node,
                            .store = store_name(kind_),
                            .range = id,
                            .led = static_cast<bool>(range->raft().leader()),
                            .conf_ver = range->epoch().conf_ver,
                            .term = log.term(log.last_index()).value_or(0),
                            .last = log.last_index()});
  }
  return {std::move(found), {}};
}

/// Two operators may do this on two nodes at once. Both choose the same copy (admin/recovery.h), so
/// the second one finds a leader here.
admin::Part StoreActor::part(const admin::RecoverRange& command, const std::string&) {
  if (!host_) return {admin::Refused{"this store cannot write its data"}, {}};
  awake();
  const range::Range* here = find(command.range);
  if (here != nullptr && here->raft().leader()) {
    return {admin::Done{command.store + " " + hex_id(command.range.value) +
                        " has a leader: nothing is lost"},
            {}};
  }
  if (const Status done = host_->recover(command.range); !done) {
    return {admin::Refused{done.error().message}, {}};
  }
  spdlog::warn("store {}: range {:016x}: an operator lets the copy here go on alone", name(),
               command.range.value);
  return {admin::Done{command.store + " " + hex_id(command.range.value) +
                      " goes on with the copy of " + node_.options.node.name},
          {}};
}

admin::Answer StoreActor::skip(const admin::SkipEntry& command) {
  if (const Status done = host_->pass_over(command.range, command.entry); !done) {
    return admin::Refused{done.error().message};
  }
  spdlog::warn("store {}: range {:016x}: an operator leaves out entry {}", name(),
               command.range.value, command.entry);
  return admin::Done{command.store + " " + hex_id(command.range.value) +
                     ": this node's copy goes on without the entry"};
}

/// Otherwise their clients, on all nodes, would get no acks until others are elected.
void StoreActor::hand_over() {
  hands_over_for_ = caf::actor_cast<caf::actor>(current_sender());
  hand_over_until_ms_ = now_ms_ + timing::kHandOverMs;
  if (host_) {
    awake();
    for (const auto& [id, range] : host_->ranges()) {
      if (range->leads() && range->raft().config().voters.size() > 1) to_hand_over_.insert(id);
    }
  }
  continue_hand_over();
}

/// Called with every tick. What comes here meanwhile, from another node that stops, stays.
void StoreActor::continue_hand_over() {
  if (!hands_over_for_) return;
  std::erase_if(to_hand_over_, [this](RangeId id) {
    const range::Range* range = find(id);
    if (range == nullptr || (!range->leads() && range->raft().leader())) return true;
    if (const auto next = range->successor()) {
      host_->manage(id, {0, range->epoch(), range::TransferTo{*next}});
    }
    return false;
  });
  if (!to_hand_over_.empty() && now_ms_ < hand_over_until_ms_) return;
  to_hand_over_.clear();
  send(std::exchange(hands_over_for_, nullptr), HandedOver{});
}

}  // namespace skald::actors
