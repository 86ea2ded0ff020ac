// Creates a store at its start: from its disks, or with its first ranges.
#include <memory>

#include "actors/entropy.h"
#include "actors/store/store_actor.h"
#include "kv/range/read_stores.h"
#include "kv/store/replayable.h"
#include "kv/timing.h"
#include "mqtt/dist/codec.h"
#include "mqtt/inbox/keys.h"
#include "mqtt/inbox/machine.h"
#include "mqtt/retain/codec.h"

namespace skald::actors {

namespace {

constexpr unsigned kInboxRanges = 8;  // one tenant is not one hot range (design.md section 6)

/// Behind the flushed state, in memory, for replicas that were away for a moment.
constexpr std::uint64_t kKeepEntries = 1000;

range::HostOptions host_options(const NodeState& node, StoreKind kind) {
  range::HostOptions options;
  options.range.store = range::StoreId{node.life.node.value};
  const bool alone = node.network == nullptr;
  options.range.keep_entries = alone ? 0 : kKeepEntries;
  // Every node matches on its own copy of routes and retained messages. Inboxes are asked only
  // where they are led.
  if (!alone && kind != StoreKind::inbox) options.range.serve_lease_us = timing::kServeLeaseUs;
  options.number = static_cast<store::StoreNumber>(kind);
  const std::uint64_t seed = node.seed;
  switch (kind) {
    case StoreKind::dist:
      options.make_machine = [seed, home = node.life.node] {
        return std::make_unique<dist::Machine>(seed, 0, home);
      };
      break;
    case StoreKind::retain:
      options.make_machine = [seed] {
        return std::make_unique<retain::Machine>(std::make_shared<SharedMessages>(seed));
      };
      break;
    default:
      options.make_machine = [] { return std::make_unique<inbox::Machine>(); };
  }
  return options;
}

std::vector<range::Boundary> first_boundaries(StoreKind kind) {
  if (kind == StoreKind::inbox) return inbox::initial_boundaries(kInboxRanges);
  return {range::Boundary{}};
}

void bootstrap(StoreKind kind, range::StoreHost& host, store::DataStore& data) {
  for (range::Boundary& boundary : first_boundaries(kind)) {
    range::Descriptor descriptor;
    descriptor.id = RangeId{random_u64()};
    descriptor.boundary = std::move(boundary);
    descriptor.epoch = {1, 1};
    descriptor.replicas = {{host.store(), ReplicaId{1}, range::Replica::Role::kVoter}};
    const store::Space space = data.allocate_space();
    host.bootstrap(descriptor, space, data.allocate_space());
  }
}

}  // namespace

Result<std::unique_ptr<range::StoreHost>> make_host(const NodeState& node, StoreKind kind,
                                                    range::HostStart found,
                                                    store::DataStore& data) {
  for (const range::HostStart::Log& log : found.logs) {
    std::optional<store::Applied> applied;
    const auto replica = data.replica(log.key.range);
    if (replica && replica->replica == log.key.replica) applied = data.applied(log.key.range);
    // The child of a split that was not flushed gets its data when its parent replays the split.
    if (!replica && log.log.base.index == 1 && range::decode_birth(log.log.meta).ok()) continue;
    if (Status s = store::check_replayable(log.key, store_name(kind), log.log, applied); !s) {
      return s.error();
    }
  }
  range::add_data(found, data);
  auto host = std::make_unique<range::StoreHost>(host_options(node, kind), Random(random_u64()));
  const bool fresh = found.logs.empty() && found.data.empty();
  if (Status s = host->start(std::move(found)); !s) {
    return Error{std::string("store ") + store_name(kind) + ": " + s.error().message};
  }
  if (fresh && node.founds) bootstrap(kind, *host, data);
  return host;
}

}  // namespace skald::actors
