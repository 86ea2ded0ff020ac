// Cluster keys that Skald also accepts under BifroMQ's names (docs/guides/bifromq.md).
#pragma once

#include <span>
#include <string_view>

namespace skald::config {

struct BifromqName {
  std::string_view section;  // "clusterConfig", or empty for a top-level key
  std::string_view name;
  std::string_view skald_section;
  std::string_view skald_name;
};

std::span<const BifromqName> bifromq_names();

/// Returns null if there is no such name. Ignores case, because environment variables are often in
/// capitals.
const BifromqName* find_bifromq_name(std::string_view section, std::string_view name);
/// Looks up a path such as "clusterConfig.clusterDomainName" or "inbox_store_range_voter_count".
const BifromqName* find_bifromq_path(std::string_view path);

}  // namespace skald::config
