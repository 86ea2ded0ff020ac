// Takes erased data out of a store's files (docs/internals/erasure.md).
//
// A part of a store (store.h). Orders are numbered. One covers all that any range had deleted when
// it was given, so the store first catches up. Nothing is stored: after a restart or a failure, the
// same order begins again.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "kv/host/catch_up.h"
#include "kv/host/maintenance.h"

namespace skald::host {

class Rewrite {
 public:
  using Read = std::function<void(RangeId, Done)>;

  Rewrite(store::DataStore& data, Maintenance& maintenance, Ready& ready)
      : data_(data), maintenance_(maintenance), ready_(ready) {}

  /// Does nothing while an earlier order is under way, so repeat it until done() has reached it.
  void order(std::uint64_t number);
  std::uint64_t done() const { return done_; }
  bool is_under_way() const { return stage_ != Stage::none; }
  /// Call it with each tick. For the last two, see CatchUp::step().
  void step(range::StoreHost& host, const route::RouteTable& known, const Read& read);
  /// Call it when the store has failed.
  void give_up();

  /// True while logs must be cut up to erased_to(), which is 0 for a log that need not.
  bool cuts_logs() const { return !erased_to_.empty(); }
  raft::Index erased_to(RangeId range) const {
    return erased_to_.contains(range) ? erased_to_.at(range) : 0;
  }

  // The store's writes to the log, and the result of Ready::rewrite_log.
  void submitted(std::uint64_t commit) { submitted_ = commit; }
  void synced(std::uint64_t commit) { synced_ = commit; }
  void log_rewritten(bool is_complete);

 private:
  enum class Stage : std::uint8_t { none, catch_up, cut_logs, data, log };

  bool has_caught_up(range::StoreHost& host, const route::RouteTable& known, const Read& read);

  store::DataStore& data_;
  Maintenance& maintenance_;
  Ready& ready_;
  Stage stage_ = Stage::none;
  std::uint64_t number_ = 0;
  std::uint64_t done_ = 0;
  std::shared_ptr<CatchUp> catch_up_;  // shared with its open reads
  std::map<RangeId, raft::Index> erased_to_;
  std::uint64_t submitted_ = 0;
  std::uint64_t synced_ = 0;
  std::uint64_t cuts_in_ = 0;  // the log has the cuts once this commit is synced
  bool awaits_log_ = false;
};

}  // namespace skald::host
