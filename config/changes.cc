#include "config/changes.h"

#include <algorithm>

#include "config/keys.h"

namespace skald::config {

bool keeps_node_tls(const Options& running, const Options& wanted) {
  const auto has_it = [](const ClusterOptions& one) {
    return one.port != 0 && !one.certificate_file.empty();
  };
  return has_it(running.cluster) && has_it(wanted.cluster);
}

std::vector<std::string> waiting_for_restart(const Options& running, const Options& wanted) {
  std::vector<std::string> lines;
  for (const Key& key : keys()) {
    if (key.needs == Needs::reload) continue;
    if (key.needs == Needs::reload_within_tls && keeps_node_tls(running, wanted)) continue;
    const std::size_t count =
        std::min(count_of(running, key.section), count_of(wanted, key.section));
    for (std::size_t i = 0; i < count; ++i) {
      if (has_same_value(key, running, wanted, i)) continue;
      const std::string now = value_text(key, running, i);
      const std::string then = value_text(key, wanted, i);
      lines.push_back(title_of(key.section) + " " + std::string(key.name) + " = " + then +
                      " (now " + now + ")");
    }
  }
  return lines;
}

}  // namespace skald::config
