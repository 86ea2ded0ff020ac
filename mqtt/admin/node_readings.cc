#include "mqtt/admin/node_readings.h"

#include "mqtt/auth/explain.h"
#include "mqtt/records/state.h"

namespace skald::admin {

problem::Readings NodeReadings::take() {
  problem::Readings now{.now = {node_.monotonic_us() / 1000, node_.wall_ms()},
                        .node_ms = node_.now_ms(),
                        .state = node_.state(),
                        .waits_for = node_.waits_for(),
                        .budgets = node_.outlook(),
                        .records = node_.records()};
  now.has_lease = now.state.has_loops() && node_.has_lease();
  if (now.state.has_loops()) now.role_warnings = role_warnings(now.records);
  if (const auto outcome = node_.file_outcome()) {
    for (const auto& one : outcome->conflicts) now.conflicts[one.title] = one.detail;
  }
  return now;
}

const std::vector<std::string>& NodeReadings::role_warnings(const records::TableRef& records) {
  const auto files = node_.rules();
  const std::uint64_t revision = records::revision_of(*records);
  if (files != files_ || revision != revision_)
    role_warnings_ = auth::role_warnings(*files->users->with(records));
  files_ = files;
  revision_ = revision;
  return role_warnings_;
}

}  // namespace skald::admin
