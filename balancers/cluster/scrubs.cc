#include "balancers/cluster/scrubs.h"

#include <algorithm>

#include "config/base/fields.h"
#include "kv/host/store_id.h"

namespace skald::cluster {
namespace {

constexpr std::string_view kScrubKey = "scrub";
constexpr Format kDiskReportFormat{1, "report of a disk"};

}  // namespace

void Scrubs::hear() {
  host::DiskHealth health = states_.environment.disk_health();
  reports_.clear();
  for (const auto& [node, bytes] : states_.live_entries(kScrubKey)) {
    auto report = kDiskReportFormat.decode<DiskReport>(bytes);
    if (!report || !states_.is_heard(node)) continue;
    health.ask(report->order);
    reports_[node] = std::move(*report);
  }
  // The others count on a node that is apart no more than on one whose log is damaged.
  own() = {health.is_apart() ? "its directory " + health.rollback.describe() : health.damage,
           health.order, health.verified_ms, health.percent,
           states_.landscapes.stores_run() && !health.is_apart()};
}

void Scrubs::tell() {
  ready_.scrub = own().order;
  gossip_.set(kScrubKey, kDiskReportFormat.encode(kNoLevel, own()));
  const bool hangs = states_.environment.writing_us() >= timing::kDiskHangsUs;
  gossip_.set(kDiskKey, !own().damage.empty() ? "damaged" : hangs ? "hangs" : "sound");
}

std::uint64_t Scrubs::scrubbed_ms(NodeId node) const {
  const auto report = reports_.find(node);
  std::uint64_t least = report == reports_.end() ? 0 : report->second.verified_ms;
  for (const StoreKind store : kStoreKinds) {
    const landscape::StoreView* const seen =
        states_.landscapes.landscape(store).store(store_of(node));
    least = std::min(least, seen == nullptr ? 0 : seen->last.scrubbed_ms);
  }
  return least;
}

const landscape::Digest* Scrubs::digest(NodeId node, StoreKind store, RangeId range) const {
  const landscape::StoreView* const seen =
      states_.landscapes.landscape(store).store(store_of(node));
  if (seen == nullptr) return nullptr;
  const auto found = std::ranges::find(seen->last.digests, range, &landscape::Digest::range);
  return found == seen->last.digests.end() ? nullptr : &*found;
}

/// A replica that has missed the first mark of a scrub takes its digest at a later one.
std::map<std::uint32_t, std::vector<NodeId>> Scrubs::compare(StoreKind store,
                                                             const range::Descriptor& range) const {
  std::map<std::uint32_t, std::vector<NodeId>> by_hash;
  std::pair<std::uint64_t, std::uint64_t> best;
  for (const range::Replica& replica : range.replicas) {
    const landscape::Digest* const one = digest(node_of(replica.store), store, range.id);
    if (one == nullptr) continue;
    const std::pair rank(one->scrub_ms, ~one->index);
    if (rank > best) by_hash.clear();
    if ((best = std::max(best, rank)) == rank) by_hash[one->hash].push_back(node_of(replica.store));
  }
  return by_hash;
}

}  // namespace skald::cluster
