// The ranges of one kind, wherever they are, and the stores that lead them.
//
// A part of a store (store.h). It learns from the replicas here and from the announcements of other
// stores, and makes those of its own.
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
  /// The arguments outlive it. `host` is null while the store has failed.
  Placement(const Options& options, const std::unique_ptr<range::StoreHost>& host,
            Application& application)
      : options_(options), host_(host), application_(application) {}

  void learn(const range::Descriptor& range);
  void see(std::shared_ptr<const landscape::Landscape> others);
  const route::RouteTable& known() const { return known_; }
  /// Null until the first announcement.
  const landscape::Landscape* others() const { return others_.get(); }

  /// The replica here, if there is one, knows best; then the announcements; otherwise `guess`.
  range::StoreId leader_of(RangeId range, range::StoreId guess = {}) const;
  /// The node that leads the range; 0: this one, or nobody knows.
  NodeId leader_elsewhere(RangeId range, range::StoreId guess = {}) const;
  NodeId leader_elsewhere(std::string_view key) const;
  /// The range here that holds `key` and leads; null if there is none now.
  range::Range* led_here(std::string_view key) const;
  /// Or may do so, as far as this store knows.
  bool leads_any(range::StoreId store) const;

  // -- These require a host.

  /// There is a replica here for every key.
  bool holds_all() const;
  /// Set if one is due: a range has changed, or the last one is old.
  std::optional<Announcement> announce(std::uint64_t now_ms, bool has_caught_up);
  /// The store cannot write, and closes its replicas.
  Announcement announce_failure();
  /// Set if clients can be served as far as this store goes.
  std::optional<Started> started(std::uint64_t now_us) const;

 private:
  Announcement describe() const;
  bool may_serve(std::uint64_t now_us) const;

  const Options& options_;
  const std::unique_ptr<range::StoreHost>& host_;
  Application& application_;
  route::RouteTable known_;
  std::shared_ptr<const landscape::Landscape> others_;
  std::vector<std::pair<range::Epoch, bool>> announced_;  // whether each leads; last: has_caught_up
  std::uint64_t announced_ms_ = 0;
};

}  // namespace skald::host
