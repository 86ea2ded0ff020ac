// Manages a store's replicas. Creates one for each range and distributes their inputs. In each
// step, it lets every replica do a limited amount of rebuilding and applying.
//
// A part of a store (store.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "kv/host/application.h"
#include "kv/host/digests.h"
#include "kv/host/maintenance.h"
#include "kv/host/options.h"
#include "kv/host/placement.h"
#include "kv/host/replica.h"

namespace skald::host {

/// Work for the owners of the replicas, to be carried out in field order.
struct Mail {
  /// Newly created replicas. A null pointer means that the range's replica has ended.
  std::vector<std::pair<RangeId, std::shared_ptr<Replica>>> replicas;
  /// Inputs for Replica::step(). Those that the owners leave here give their memory to later ones.
  range::InputsByRange inputs;
};

class Replicas {
 public:
  /// The arguments must outlive this object. `host` is null while the store has failed.
  Replicas(const Options& options, const std::unique_ptr<range::StoreHost>& host,
           Application& application, Placement& placement, Maintenance& maintenance, Ready& ready)
      : options_(options),
        host_(host),
        application_(application),
        placement_(placement),
        maintenance_(maintenance),
        ready_(ready) {}

  /// Null if the range is not here.
  Replica* find(RangeId range) const;
  const std::map<RangeId, std::shared_ptr<Replica>>& all() const { return all_; }

  /// Returns the new work for the replicas' owners, which is valid until the next call. `wall_ms`
  /// is the node's time at the last tick.
  Mail& take_mail(std::uint64_t wall_ms);
  /// Returns true if there was something to rebuild or apply, and an Error if the data store has
  /// failed. `has_started`: the store has begun to serve.
  Result<bool> apply(store::DataStore& data, Digests& digests, bool has_started);
  /// Creates and ends replicas to match the host's ranges.
  void match();

 private:
  void tell(Notice::Level level, RangeId id, const std::string& text);
  void report_halt(RangeId id, const std::string& why, bool has_started);
  void publish(Replica& replica);

  const Options& options_;
  const std::unique_ptr<range::StoreHost>& host_;
  Application& application_;
  Placement& placement_;
  Maintenance& maintenance_;
  Ready& ready_;
  std::map<RangeId, std::shared_ptr<Replica>> all_;
  std::map<RangeId, raft::Index> shown_;  // what the replicas had applied when the store failed
  std::uint64_t matched_ = 0;             // StoreHost::version() at the last match()
  decltype(Mail::replicas) changes_;      // for the next Mail
  Mail mail_;
  std::vector<RangeId> to_apply_;  // during apply()
};

}  // namespace skald::host
