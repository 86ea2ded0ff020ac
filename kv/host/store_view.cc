#include "kv/host/store_view.h"

#include <algorithm>
#include <optional>

#include "kv/lives/end_life_driver.h"
#include "kv/timing.h"

namespace skald::host {

bool serves_all(range::StoreHost& host, std::uint64_t now_us) {
  lives::KeyCover served;
  for (const auto& [id, range] : host.ranges()) {
    if (range->initialised() && host.may_serve(id, now_us)) {
      served.add(range->descriptor().boundary);
    }
  }
  return served.whole();
}

bool holds_all(const range::StoreHost& host) {
  lives::KeyCover held;
  for (const auto& [id, range] : host.ranges()) {
    if (range->initialised() && !range->needs_rebuild()) held.add(range->descriptor().boundary);
  }
  return held.whole();
}

bool leads_surely(const range::Range& range, std::uint64_t now_us) {
  if (!range.leads_up_to_date()) return false;
  const std::optional<std::uint64_t> anchor_us = range.raft().lease_anchor();
  return range.raft().config().voters.size() < 2 || !anchor_us ||
         now_us < *anchor_us + timing::kLeadsSurelyUs;
}

bool leads_all(const range::StoreHost& host) {
  return std::ranges::all_of(host.ranges(), [](const auto& one) {
    const range::Range& range = *one.second;
    return range.initialised() && !range.needs_rebuild() && range.leads_up_to_date();
  });
}

}  // namespace skald::host
