// Formats a running trace as text for people, incrementally.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/topics.h"

namespace skald::admin {

/// Remembers column widths between calls, so that new lines align with those already printed.
class TraceView {
 public:
  /// Formats the next lines of the trace. The first output begins with the column titles.
  std::string add(const std::vector<TraceLine>& lines, const ClusterStatus& status);

 private:
  static constexpr std::size_t kColumns = 9;
  using Row = std::array<std::string, kColumns>;

  std::string aligned(const Row& row) const;

  std::array<std::size_t, kColumns> widths_{};
  bool begun_ = false;
};

}  // namespace skald::admin
