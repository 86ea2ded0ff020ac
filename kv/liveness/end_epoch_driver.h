// Tells all ranges of the given stores that a liveness epoch has ended. Retries until the ranges
// that have confirmed this cover the whole key space.
//
// A pure core, used by mqtt/node/stores/epoch_ends.h. A range's confirmation counts for all keys
// that the range held when it applied the command. If the range splits later, both halves know that
// the epoch has ended. A new driver starts from scratch, which is safe because EndEpoch is
// idempotent.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/base/ids.h"
#include "kv/range/state_machine.h"
#include "kv/route/route_table.h"
#include "kv/store/log_types.h"
#include "kv/timing.h"

namespace skald::liveness {

/// A set of keys, as disjoint intervals.
class KeyCover {
 public:
  void add(const range::Boundary& boundary);
  bool has(const range::Boundary& boundary) const;
  bool whole() const { return has({}); }

 private:
  /// Maps the start key of each interval to its end key. nullopt means that there is no upper
  /// bound.
  std::map<std::string, std::optional<std::string>> parts_;
};

class EndEpochDriver {
 public:
  struct Send {
    LivenessEpoch epoch;
    store::StoreNumber store = 0;
    RangeId range;
  };
  using Tables = std::map<store::StoreNumber, const route::RouteTable*>;

  explicit EndEpochDriver(std::uint64_t retry_us = timing::kLivenessRetryUs)
      : retry_us_(retry_us) {}

  void open(LivenessEpoch epoch) { open_.try_emplace(epoch); }
  void close(LivenessEpoch epoch) { open_.erase(epoch); }
  bool empty() const { return open_.empty(); }
  /// Returns the requests to send to the ranges' leaders now. `tables` lists the known ranges of
  /// each store.
  std::vector<Send> tick(std::uint64_t now_us, const Tables& tables);
  /// Called when a range has applied EndEpoch and finished its cleanup. `boundary` is the range's
  /// key interval at that time.
  void on_done(LivenessEpoch epoch, store::StoreNumber store, const range::Boundary& boundary);
  /// Returns the epochs whose end all ranges have confirmed. An epoch keeps being returned until
  /// close() is called for it.
  std::vector<LivenessEpoch> complete(const Tables& tables) const;

 private:
  struct Open {
    std::map<store::StoreNumber, KeyCover> covers;
    std::map<std::pair<store::StoreNumber, RangeId>, std::uint64_t> sent_us;
  };

  const std::uint64_t retry_us_;
  std::map<LivenessEpoch, Open> open_;
};

}  // namespace skald::liveness
