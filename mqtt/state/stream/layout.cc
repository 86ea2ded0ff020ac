#include "mqtt/state/stream/layout.h"

#include <algorithm>
#include <numeric>

#include "config/base/random.h"
#include "config/filters.h"
#include "mqtt/protocol/publication.h"

namespace skald::stream {
namespace {

/// `$SYS/brokers/NODE/clients/ID/...` and `$SYS/brokers/cluster/state/ID`.
constexpr std::uint32_t kLevelsBeforeClientId = 4;

/// The position of the slash after `count` levels; npos if there is none.
std::size_t end_of_levels(std::string_view text, std::uint32_t count) {
  std::size_t end = text.find('/');
  for (; count > 1 && end != text.npos; --count) end = text.find('/', end + 1);
  return end;
}

std::string_view key_text(std::string_view topic, std::uint32_t levels) {
  if (!config::names_presence(topic)) return topic.substr(0, end_of_levels(topic, levels));
  const std::size_t before = end_of_levels(topic, kLevelsBeforeClientId);
  return before == topic.npos ? topic
                              : topic.substr(before + 1, topic.find('/', before + 1) - before - 1);
}

}  // namespace

Key Layout::key_of(std::string_view topic) const {
  return {Random(mqtt::persistent_epoch({}, key_text(topic, key_levels)).node.value).next()};
}

std::optional<Key> Layout::key_fixed_by(std::string_view filter) const {
  if (key_text(filter, key_levels).find_first_of("+#") != filter.npos) return std::nullopt;
  return key_of(filter);
}

std::vector<std::uint32_t> Layout::partitions_of(std::string_view filter) const {
  if (const std::optional<Key> key = key_fixed_by(filter)) return {partition_of(*key)};
  std::vector<std::uint32_t> all(partitions);
  std::iota(all.begin(), all.end(), 0U);
  return all;
}

std::uint32_t default_key_levels(std::string_view filter) {
  return 1 +
         static_cast<std::uint32_t>(std::ranges::count(filter.substr(0, filter.rfind('+')), '/'));
}

}  // namespace skald::stream
