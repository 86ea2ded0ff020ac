#include "mqtt/node/stores/service.h"

#include <utility>
#include <variant>

#include "config/base/release.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/node/stores/dist_service.h"
#include "mqtt/node/stores/inbox_service.h"
#include "mqtt/node/stores/retain_service.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::stores {

namespace {

constexpr std::uint64_t kHoldLogBytes = std::uint64_t{8} << 30;

}  // namespace

Service::Service(const Options& options, store::DataStore& data, Node& node)
    : kind_(options.kind),
      node_(node),
      epoch_{options.node, {}},
      ends_(options.kind, options.sweep),
      store_(options.store, data, node, *this, ready_) {}

/// From the node's second liveness epoch on, this makes the ranges repeat their unfinished outbox
/// work. For example, the previous epoch may have ended before a will was published.
void Service::serve(LivenessEpoch epoch) {
  epoch_ = epoch;
  if (!epoch.number) return store_.start_again();
  if (!std::exchange(has_served_, true)) return;
  on_next_epoch();
  if (store_.host() == nullptr) return;
  if (SKALD_GUARD(broker::Guard::kIntentsRepeated)) store_.host()->repeat_intents();
}

void Service::end_epoch(LivenessEpoch epoch) {
  ends_.end(epoch);
  if (store_.host() == nullptr) return;
  store_.wake();
  Service::on_tick();
}

void Service::take_cleanup(const CleanupRef& cleanup) {
  kind_ == StoreKind::dist ? cleanups()->stepped(cleanup) : step_cleanup(*this, cleanup);
}

/// Keeps the ranges at the cluster's level, and sends the pending "end this liveness epoch"
/// requests to the ranges that have not confirmed them yet.
void Service::on_tick() {
  if (const bool now = store_.maintenance().is_behind(); now != std::exchange(is_behind_, now))
    node_.budgets().count_stores_behind(now ? 1 : -1);
  levels_.tick();
  rewrite_files();
  if (ends_.empty()) return;
  for (const EpochEnds::EndRequest& end : ends_.tick(node_.now_us(), store_.placement().known()))
    ask(end);
}

void Service::on_round_end() {
  const std::uint64_t wait_us = turns_.run([this] { return node_.now_us(); });
  if (wait_us != 0 && (ready_.round_within_us == 0 || wait_us < ready_.round_within_us))
    ready_.round_within_us = wait_us;
}

/// Follows the cluster's order. The dist store notes when all stores of the node have done so.
void Service::rewrite_files() {
  const records::TableRef table = node_.users().records;
  const std::uint64_t ordered = table ? records::due_rewrite(*table, store_.wall_ms()) : 0;
  if (ordered == 0) return;
  const std::string key = records::rewritten_key(epoch_.node);
  const std::uint64_t noted = records::noted(*table, key);
  if (noted >= ordered) return;
  const std::uint64_t done = node_.merge_rewritten(store_.rewrite(ordered));
  if (done <= noted || record_writer() == nullptr || std::exchange(is_noting_, true)) return;
  record_writer()->write({records::note(key, done)}, [this](const Status&) { is_noting_ = false; });
}

void Service::ask(const EpochEnds::EndRequest& end) {
  const auto done = [this, epoch = end.epoch, range = end.range](const range::Reply& reply) {
    const route::RouteTable& known = store_.placement().known();
    if (const auto more = ends_.answered(epoch, range, reply, known)) ask(*more);
    for (const LivenessEpoch ended : ends_.take_ended(known)) ready_.ended_here.push_back(ended);
  };
  std::visit([&](const auto& body) { store_.request({end.range, body}, done); }, end.body);
}

std::unique_ptr<Service> make_service(Options options, store::DataStore& data, Node& node) {
  range::HostOptions& host = options.store.host;
  host.number = static_cast<store::StoreNumber>(options.kind);
  host.range.store = store_of(options.node);
  if (options.store.alone) host.range.keep_entries = 0;  // no follower needs old entries
  if (!options.store.alone) host.range.hold_bytes = kHoldLogBytes;
  if (options.kind == StoreKind::inbox) {
    host.range.raft.thrifty = true;
    host.make_machine = [] { return std::make_unique<inbox::Machine>(); };
    return std::make_unique<InboxService>(options, data, node);
  }
  // The rest applies to the dist and retain stores. Each node reads from its local replica of
  // these, so in a cluster the replicas need a serve lease. Without a disk, their state machines
  // keep everything, and need not read from the data store.
  if (!options.store.alone) host.range.serve_lease_us = timing::kServeLeaseUs;
  options.store.reads_data = false;
  if (options.kind == StoreKind::retain) {
    const std::size_t from = options.store.in_memory ? SIZE_MAX : options.retained_on_disk_bytes;
    host.make_machine = [&node, from] {
      return std::make_unique<retain::Machine>(node.make_retained(), from);
    };
    return std::make_unique<RetainService>(options, data, node);
  }
  host.make_machine = [seed = options.hash_seed, home = options.node] {
    return std::make_unique<DistMachine>(seed, home);
  };
  return std::make_unique<DistService>(options, data, node);
}

std::vector<range::Descriptor> first_ranges(StoreKind kind, unsigned inbox_ranges,
                                            const std::vector<range::Replica>& replicas, Random ids,
                                            std::uint32_t level) {
  std::vector<range::Boundary> boundaries{range::Boundary{}};
  if (kind == StoreKind::inbox) boundaries = inbox::initial_boundaries(inbox_ranges);
  std::vector<range::Descriptor> ranges;
  for (range::Boundary& boundary : boundaries) {
    range::Descriptor& range = ranges.emplace_back();
    range.id = RangeId{ids.next()};
    range.boundary = std::move(boundary);
    range.epoch = {1, 1};
    range.replicas = replicas;
    range.level = level == 0 ? kRelease.level : level;
  }
  return ranges;
}

}  // namespace skald::stores
