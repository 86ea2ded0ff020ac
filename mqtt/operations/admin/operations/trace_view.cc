#include "mqtt/operations/admin/operations/trace_view.h"

#include <algorithm>
#include <utility>

#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

std::string TraceView::add(const std::vector<TraceLine>& lines, const ClusterStatus& status) {
  if (lines.empty()) return {};
  std::vector<Row> rows;
  if (!std::exchange(begun_, true)) {
    rows.push_back(
        {"TIME (UTC)", "NODE", "CLIENT", "EVENT", "ID", "TOPIC", "QOS", "SIZE", "REASON"});
  }
  for (const TraceLine& line : lines) {
    const bool has_message = !line.topic.empty();
    rows.push_back({moment_text(line.at_ms), name_of(status, line.node), or_dash(line.client),
                    line.event + (line.packet.empty() ? "" : " " + line.packet),
                    line.packet_id == 0 ? "-" : std::to_string(line.packet_id), or_dash(line.topic),
                    has_message ? std::to_string(line.qos) : "-",
                    has_message ? size_text(line.bytes) : "-",
                    with_remote_text(line.reason, line.remote_text)});
  }
  for (const Row& row : rows) {
    for (std::size_t i = 0; i < kColumns; ++i) widths_[i] = std::max(widths_[i], row[i].size());
  }
  std::string text;
  for (const Row& row : rows) text += aligned(row);
  return text;
}

std::string TraceView::aligned(const Row& row) const {
  std::string text;
  for (std::size_t i = 0; i < kColumns; ++i) {
    text += (i == 0 ? "" : "  ") + row[i] + std::string(widths_[i] - row[i].size(), ' ');
  }
  text.erase(text.find_last_not_of(' ') + 1);
  return text + "\n";
}

}  // namespace skald::admin
