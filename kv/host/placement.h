// Tracks all ranges of one kind of store across the cluster, and their leaders.
//
// A part of a store (store.h). It learns from the local replicas and from other stores'
// announcements, and builds this store's announcements.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/host/application.h"
#include "kv/host/options.h"
#include "kv/landscape/landscape.h"
#include "kv/route/route_table.h"

namespace skald::host {

class Placement {
 public:
  /// The arguments must outlive this object. `host` is null while the store has failed.
  Placement(const Options& options, const std::unique_ptr<range::StoreHost>& host,
            Application& application)
      : options_(options), host_(host), application_(application) {}

  void learn(const range::Descriptor& range);
  void see(std::shared_ptr<const landscape::Landscape> others);
  const route::RouteTable& known() const { return known_; }
  /// The merged announcements of all stores; null until the first announcement.
  const landscape::Landscape* others() const { return others_.get(); }

  /// Returns the range's leader as the local replica knows it. Falls back to the other stores'
  /// announcements, and then to `guess`.
  range::StoreId leader_of(RangeId range, range::StoreId guess = {}) const;
  /// The node that leads the range; 0 if that is this node or unknown.
  NodeId leader_elsewhere(RangeId range, range::StoreId guess = {}) const;
  NodeId leader_elsewhere(std::string_view key) const;
  /// The locally led range that holds `key`; null if there is none now.
  range::Range* led_here(std::string_view key) const;
  /// True if `store` leads a range. Also true if we cannot tell, because some range's leader is
  /// unknown.
  bool leads_any(range::StoreId store) const;

  // -- The functions below must not be called while the store has failed (`host` is null).

  /// True if local replicas cover all keys.
  bool holds_all() const;
  /// Returns a new announcement if a range or `has_caught_up` has changed since the last one, or if
  /// timing::kAnnounceMs has passed.
  std::optional<Announcement> announce(std::uint64_t now_ms, bool has_caught_up);
  /// Builds the announcement that the store sends when it closes its replicas after a write
  /// failure.
  Announcement announce_failure();
  /// Makes the next announce() return an announcement, even if nothing has changed.
  void announce_soon() { announced_.clear(); }
  /// Returns the report for Ready::started, or nullopt if this store cannot serve clients yet.
  std::optional<Started> started(std::uint64_t now_us) const;
  Untimed untimed() const;

 private:
  Announcement describe() const;
  bool may_serve(std::uint64_t now_us) const;

  const Options& options_;
  const std::unique_ptr<range::StoreHost>& host_;
  Application& application_;
  route::RouteTable known_;
  std::shared_ptr<const landscape::Landscape> others_;
  // The state at the last announcement: for each range, its epoch and whether this store led it.
  // One extra element at the end holds the has_caught_up flag.
  std::vector<std::pair<range::Epoch, bool>> announced_;
  std::uint64_t announced_ms_ = 0;
};

}  // namespace skald::host
