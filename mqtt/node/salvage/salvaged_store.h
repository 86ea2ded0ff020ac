// One store during a salvage: copies what is left of its ranges, and replays the log on that.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "kv/range/applier.h"
#include "kv/range/backup_file.h"
#include "kv/store/catalog.h"
#include "mqtt/node/salvage/losses.h"
#include "mqtt/node/salvage/records.h"
#include "mqtt/node/salvage/salvaged_log.h"

namespace skald::salvage {

class SalvagedStore {
 public:
  /// The arguments must outlive this object.
  SalvagedStore(StoreKind kind, store::DataStore& scratch, Losses& losses)
      : kind_(kind),
        records_(scratch, store::kFirstSpace + static_cast<store::Space>(kind)),
        losses_(losses) {}

  Status copy(store::Remains& remains);
  /// 0 if the range is not known.
  raft::Index applied(RangeId range) const;
  /// Each range goes on until its first missing entry. Erases the records that no machine can read.
  void replay(SalvagedLog& log);

  Records& records() { return records_; }
  /// They cover all keys. Where the store had lost a range's description, level and stamp are 0.
  std::vector<range::BackupRange> ranges() const;

 private:
  struct Range {
    range::Descriptor descriptor;
    std::optional<store::ReplicaRecord> record{};  ///< absent for keys whose range is not known
    std::optional<store::Applied> applied{};       ///< absent if that is in doubt
    std::vector<std::pair<std::string, std::string>> local{};
    std::uint64_t stamp_us = 0;
    bool lacks_local = false;  ///< so the replay may skip the commands of a channel
  };

  void find_ranges(const store::Remains& remains);
  void add_unknown(range::Boundary boundary);
  bool is_live(store::Space space, std::string_view key) const;
  void take(store::Version version, store::Doubt doubt);
  std::unique_ptr<range::Machine> load(const range::Boundary& boundary);
  void replay(Range& range, SalvagedLog& log);

  const StoreKind kind_;
  Records records_;
  Losses& losses_;
  store::Catalog catalog_;
  std::deque<Range> ranges_;
};

}  // namespace skald::salvage
