#include "config/changes.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "config/keys.h"

namespace skald::config {
namespace {

constexpr std::string_view kSections[] = {"node",       kListenerSection, "cluster",
                                          "store.dist", "store.inbox",    "store.retain"};
/// Keys that need a restart, in sections that a reload applies otherwise.
constexpr std::pair<std::string_view, std::string_view> kKeysReadAtStart[] = {
    {"mqtt", "connect_timeout_ms"},
    {"mqtt", "publisher_credit"},
    {"mqtt", "slow_receiver_timeout_ms"},
    {"mqtt", "response_information"},
    {"mqtt", "max_retained_messages"},
    {"mqtt", "max_retained_bytes"},
    {"auth", "hash_threads"},
    {"admin", "bind"},
    {"admin", "port"},
    {"admin", "certificate_file"},
    {"admin", "key_file"},
    {"admin", "sys_interval_s"},
    {"admin", "tenant"},
    {"log", "format"},
    {"log", "file"},
};

/// Keys of `[cluster]` that a reload applies, unless it would switch TLS on or off.
constexpr std::string_view kNodeTlsKeys[] = {"certificate_file", "key_file", "authority_file",
                                             "revoked_file"};

bool is_of_node_tls(const Key& key) {
  return key.section == "cluster" &&
         std::ranges::find(kNodeTlsKeys, key.name) != std::end(kNodeTlsKeys);
}

bool read_at_start(const Key& key) {
  const std::pair name(key.section, key.name);
  return std::find(std::begin(kSections), std::end(kSections), key.section) !=
             std::end(kSections) ||
         std::find(std::begin(kKeysReadAtStart), std::end(kKeysReadAtStart), name) !=
             std::end(kKeysReadAtStart);
}

}  // namespace

bool keeps_node_tls(const Options& running, const Options& wanted) {
  const auto has_it = [](const ClusterOptions& one) {
    return one.port != 0 && !one.certificate_file.empty();
  };
  return has_it(running.cluster) && has_it(wanted.cluster);
}

std::vector<std::string> waiting_for_restart(const Options& running, const Options& wanted) {
  std::vector<std::string> lines;
  const std::size_t old_count = running.listeners.size();
  const std::size_t new_count = wanted.listeners.size();
  if (old_count != new_count) {
    lines.push_back(std::to_string(new_count) + " [[listener]] (now " + std::to_string(old_count) +
                    ")");
  }
  for (const Key& key : keys()) {
    if (!read_at_start(key) || (is_of_node_tls(key) && keeps_node_tls(running, wanted))) continue;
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
