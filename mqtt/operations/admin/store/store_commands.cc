#include "mqtt/operations/admin/store/store_commands.h"

#include <algorithm>
#include <utility>

#include "config/base/hex.h"
#include "kv/host/store_id.h"
#include "kv/range/child_id.h"
#include "mqtt/node/stores/cleanups.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/operations/erasure.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::admin {

namespace {

using Role = range::Replica::Role;

constexpr std::size_t kKeyShown = 8;

void add_members(const range::Descriptor& descriptor, RangeInfo& to) {
  to.id = descriptor.id;
  to.level = descriptor.level;
  to.conf_ver = descriptor.epoch.conf_ver;
  to.boundary_ver = descriptor.epoch.boundary_ver;
  to.start = hex_text(descriptor.boundary.start.substr(0, kKeyShown));
  for (const range::Replica& replica : descriptor.replicas) {
    const bool votes = replica.role == Role::kVoter || replica.role == Role::kIncoming;
    (votes ? to.voters : to.learners).push_back(node_of(replica.store));
    to.changing |= replica.role != Role::kVoter && replica.role != Role::kLearner;
  }
}

/// During a joint configuration, takes the voters from Raft instead of the range's descriptor. The
/// descriptor is updated only when the change is applied, which never happens if the new voters
/// have died. `skald ctl recover` needs to see them even then.
void add_pending_voters(const range::Range& range, RangeInfo& to) {
  const raft::Config& config = range.raft().config();
  if (!config.joint()) return;
  to.changing = true;
  to.voters.clear();
  for (const ReplicaId voter : config.voters) {
    if (const auto store = range.store_of(voter)) to.voters.push_back(node_of(*store));
  }
}

constexpr char kCannotWrite[] = "this store cannot write its data";

/// The answer to `skald ctl split` or `transfer`.
Answer for_operator(range::Outcome outcome, bool is_split) {
  if (outcome == range::Outcome::kDone) {
    return Done{is_split ? "the range has been split"
                         : "the range's leader has asked that node to take over"};
  }
  if (outcome == range::Outcome::kUnknown) {
    return Refused{
        "the range has lost its leader; the command may still take effect, see `skald ctl ranges`"};
  }
  if (outcome == range::Outcome::kInvalid && is_split) {
    return Refused{"this range is too narrow to be split"};
  }
  if (outcome == range::Outcome::kBusy || outcome == range::Outcome::kNotLeader ||
      outcome == range::Outcome::kStaleEpoch || outcome == range::Outcome::kNewerEpoch) {
    return Refused{"the range is busy, or is changing its leader or members; try again"};
  }
  return Refused{std::string("the range's leader refuses: ") + range::describe(outcome)};
}

Answer skip(host::Store& store, const SkipEntry& command) {
  if (const Status done = store.host()->pass_over(command.range, command.entry); !done) {
    return Refused{done.error().message};
  }
  const std::string range = hex_id(command.range.value);
  store.notice(Notice::Level::warning,
               "range " + range + ": an operator skips entry " + std::to_string(command.entry));
  return Done{command.store + " " + range + ": this node's copy continues without the entry"};
}

Answer answer_to(const stores::CleanupOrder& order, const stores::CleanupCounts& counts) {
  if (!order.erasure)
    return Deleted{order.selection.tenant, order.dry_run,   counts.sessions,
                   counts.messages,        counts.retained, counts.more};
  return Erased{order.selection.tenant,
                order.dry_run,
                counts.sessions,
                counts.messages,
                counts.retained,
                counts.stream_messages,
                counts.receipts,
                order.erasure->clients,
                {counts.unsearched.begin(), counts.unsearched.end()},
                !counts.more && counts.hits > 0,
                counts.more,
                counts.skips_rewrite,
                counts.skips_rewrite ? 0 : counts.rewrite_in_s};
}

/// Returns nullopt unless the command is a bulk deletion.
std::optional<stores::CleanupOrder> cleanup_order_of(const Question& command) {
  using Order = stores::CleanupOrder;
  if (const auto* end = command.get_if<EndSessions>()) {
    return Order{.selection = {.tenant = end->tenant,
                               .prefix = end->prefix,
                               .user = end->user,
                               .offline_s = seconds_in(end->offline)},
                 .dry_run = end->dry_run};
  }
  if (const auto* clear = command.get_if<ClearRetained>()) {
    return Order{.selection = {.tenant = clear->tenant},
                 .filter = clear->filter,
                 .older_s = seconds_in(clear->older).value_or(0),
                 .dry_run = clear->dry_run};
  }
  if (const auto* erase = command.get_if<EraseData>()) {
    return Order{.selection = {.tenant = erase->tenant},
                 .dry_run = erase->dry_run,
                 .erasure = {{erase->clients, erase->user, erase->filters, erase->is_by_tenant}}};
  }
  const auto* purge = command.get_if<PurgeTenant>();
  if (purge == nullptr) return std::nullopt;
  return Order{.selection = {inbox::Selection::Cause::tenant_purged, purge->tenant},
               .dry_run = purge->dry_run};
}

}  // namespace

RangesInfo look_at_ranges(stores::Service& service, StatusWanted wanted) {
  host::Store& store = service.store();
  RangesInfo info{wanted.round, {}, {}};
  std::vector<const range::Descriptor*> all;
  route::RouteTable known = store.placement().known();
  if (store.host() != nullptr) {
    for (const auto& [id, range] : store.host()->ranges()) {
      if (range->initialised()) known.learn(range->descriptor());
    }
  }
  for (const auto& [id, descriptor] : known.ranges()) all.push_back(&descriptor);
  std::ranges::sort(all, {}, [](const auto* one) { return one->boundary.start; });
  for (const range::Descriptor* descriptor : all) {
    RangeInfo& one = info.ranges.emplace_back();
    one.store = store.options().name;
    add_members(*descriptor, one);
    const range::Range* here = store.find(descriptor->id);
    if (here == nullptr || !here->initialised()) {
      one.leader = node_of(store.placement().leader_of(descriptor->id));
      continue;
    }
    one.leader = node_of(here->store_of(here->raft().leader()).value_or(range::StoreId{}));
    add_pending_voters(*here, one);
    one.here = true;
    one.applied = here->applier().applied().index;
    one.last = here->raft().last_index();
    if (!store.options().in_memory) {
      one.bytes = store.data().approximate_bytes(here->applier().record().extents);
    }
    // In a cluster, the leader announces these two.
    if (auto* inboxes = dynamic_cast<stores::InboxReplica*>(store.replica(descriptor->id));
        inboxes != nullptr && store.options().alone) {
      one.stored_bytes = inboxes->cost().disk;
      one.operations_per_s = inboxes->load().operations_per_s;
    }
    if (here->halted()) one.halted = here->halted()->message;
    if (service.kind() == StoreKind::dist) info.epochs = here->applier().channels().epochs();
  }
  return info;
}

void run_command(stores::Service& service, const Node& node, const Question& command,
                 std::function<void(Answer)> done) {
  host::Store& store = service.store();
  if (store.host() == nullptr) return done(Refused{kCannotWrite});
  store.wake();
  if (const auto order = cleanup_order_of(command)) {
    return service.cleanups()->run(
        *order, [&node, done, order](Result<stores::CleanupCounts> counts) {
          if (!counts) return done(Refused{counts.error().message});
          // An unknown name is no mistake if it has data: its tenant may have left the files.
          // Nor is a deleted one, because `tenant delete --forget` counts first.
          if (!counts->more &&
              counts->sessions + counts->messages + counts->retained + counts->stream_messages +
                      counts->receipts ==
                  0 &&
              !is_tenant_deleted(order->selection.tenant, node)) {
            const Status known = check_tenant_may_exist(order->selection.tenant, node);
            if (!known) return done(Refused{known.error().message});
          }
          done(answer_to(*order, *counts));
        });
  }
  if (const auto* raise = command.get_if<RaiseLevel>()) {
    const auto level = static_cast<std::uint32_t>(raise->to);
    return service.levels().raise(level, [done, level](const Status& status) {
      if (!status) return done(Refused{status.error().message});
      done(Done{"the level is " + std::to_string(level) + " now; older releases are refused"});
    });
  }
  const auto manage = [&](const auto& wanted, auto body) {
    const range::ManageRequest request{0, {wanted.conf_ver, wanted.boundary_ver}, std::move(body)};
    const bool is_split = command.is<SplitRange>();
    store.request({wanted.range, request}, [done, is_split](const range::Reply& reply) {
      done(for_operator(reply.outcome, is_split));
    });
  };
  if (const auto* transfer = command.get_if<TransferLeader>()) {
    return manage(*transfer, range::TransferTo{store_of(transfer->node)});
  }
  const auto* split = command.get_if<SplitRange>();
  if (split == nullptr) return done(skip(store, command.get<SkipEntry>()));
  const range::Descriptor* range = store.placement().known().range(split->range);
  if (range == nullptr || service.kind() != StoreKind::inbox) {
    return done(Refused{"there is no such range to split"});
  }
  manage(*split, range::SplitAt{inbox::middle_of(range->boundary),
                                range::child_of(split->range, split->boundary_ver)});
}

/// It is safe for two operators to run this on different nodes at once. Both choose the same
/// replica to recover from (operations/recovery.h), so the second command finds that the range
/// already has a leader.
Answer recover_range(host::Store& store, const RecoverRange& command,
                     const std::string& node_name) {
  if (store.host() == nullptr) return Refused{kCannotWrite};
  store.wake();
  const std::string id = hex_id(command.range.value);
  const range::Range* here = store.find(command.range);
  if (here != nullptr && here->raft().leader()) {
    return Done{command.store + " " + id + " has a leader: nothing is lost"};
  }
  if (const Status done = store.recover(command.range); !done) {
    return Refused{done.error().message};
  }
  store.notice(Notice::Level::warning,
               "range " + id + ": an operator recovers it from this node's copy");
  return Done{command.store + " " + id + " goes on with the copy of " + node_name};
}

}  // namespace skald::admin
