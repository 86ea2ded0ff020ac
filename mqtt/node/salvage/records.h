// The salvaged records of one store, in a scratch database, with the places where others are
// missing.
//
// After the first failure of that database, calls do nothing; see status().
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/base/coding.h"
#include "kv/range/state_machine.h"
#include "kv/store/data_store.h"

namespace skald::salvage {

/// The keys that begin with `prefix`, which must have a byte below 0xff.
inline store::Interval under(std::string_view prefix) {
  return {std::string(prefix), prefix_end(prefix)};
}

class Records {
 public:
  Records(store::DataStore& data, store::Space space) : data_(data), space_(space) {}

  /// An absent value erases the record.
  void set(std::string_view key, std::optional<std::string> value) {
    store::DataBatch batch;
    batch.writes.push_back({space_, std::string(key), std::move(value)});
    if (status_) status_ = data_.write(batch);
  }
  void write(std::vector<range::Write> writes) {
    for (range::Write& one : writes)
      set(one.key,
          one.kind == range::Write::Kind::put ? std::optional(std::move(one.value)) : std::nullopt);
  }
  std::optional<std::string> get(std::string_view key) {
    auto value = data_.get(space_, key);
    if (!value) status_ = value.error();
    return value ? std::move(*value) : std::nullopt;
  }
  /// Calls `visit(key, value)` for the records as they are now, whatever it changes.
  void each(const store::Interval& keys, auto visit) {
    auto at = data_.iterate({{keys, space_}});
    for (; status_ && at && at->valid(); at->next()) visit(at->key(), at->value());
    if (status_) status_ = at ? at->status() : at.error();
  }
  const Status& status() const { return status_; }

  /// True if records with unknown keys may be missing there.
  bool has_hole(const store::Interval& keys) const {
    return std::ranges::any_of(
        holes, [&keys](const auto& hole) { return !store::intersection(hole, keys).empty(); });
  }
  bool is_hit(const store::Interval& keys) const {
    const auto next = lost.lower_bound(keys.begin);
    return (next != lost.end() && keys.contains(*next)) || has_hole(keys);
  }

  std::vector<store::Interval> holes;
  std::set<std::string> lost;              ///< keys
  std::set<std::string> doubted_sessions;  ///< the keys of those whose newer record may be lost

 private:
  store::DataStore& data_;
  const store::Space space_;
  Status status_;
};

}  // namespace skald::salvage
