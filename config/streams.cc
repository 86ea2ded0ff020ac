#include "config/streams.h"

#include <algorithm>

#include "config/accounts.h"
#include "config/limits.h"

namespace skald::config {

std::string_view tenant_of(const StreamOptions& stream) { return tenant_or_default(stream.tenant); }

bool is_stream_name(std::string_view name) {
  return is_tenant_key(name) && name.size() <= kMaxQueueNameBytes;
}

std::optional<QueueFault> fault_of(const StreamOptions& stream) {
  if (stream.filter.empty()) return QueueFault{"filter", "is missing"};
  if (auto fault = fault_of(QueueOptions{{}, {}, stream.name, {}, stream.filter})) return fault;
  for (const std::string_view reserved : {"$stream/", "$replay/", "$delayed/", "$dead-letters/"}) {
    if (stream.filter.starts_with(reserved))
      return QueueFault{"filter", "cannot be under " + std::string(reserved)};
  }
  if (stream.partitions < 1 || stream.partitions > kMaxPartitions)
    return QueueFault{"partitions", "must be from 1 to 64"};
  if (stream.key_levels > kMaxTopicLevels) return QueueFault{"key_levels", "must be at most 200"};
  if (stream.max_bytes < kMinQueueBytes || stream.max_bytes > kMaxStreamBytes)
    return QueueFault{"max_bytes", "must be from 1024 to 1099511627776 (1 TiB)"};
  if (stream.replay_rate > kMaxReplayRate)
    return QueueFault{"replay_rate", "must be at most 1000000"};
  return std::nullopt;
}

std::optional<QueueFault> fault_of_stream(const Options& options, std::size_t index) {
  const StreamOptions& stream = options.streams[index];
  if (auto fault = fault_of(stream)) return fault;
  const std::string_view tenant = tenant_of(stream);
  if (!is_tenant_key(tenant))
    return QueueFault{"tenant", "must be a tenant's name: letters, digits, _, - and ."};
  auto earlier = static_cast<std::uint64_t>(std::ranges::count_if(
      options.queues, [tenant](const QueueOptions& one) { return tenant_of(one) == tenant; }));
  for (std::size_t i = 0; i < index; ++i) {
    if (tenant_of(options.streams[i]) != tenant) continue;
    if (options.streams[i].name == stream.name)
      return QueueFault{"name", "another stream of the tenant has this name"};
    ++earlier;
  }
  if (is_at_total_queues(options, tenant, earlier))
    return QueueFault{"tenant", "has more queues and streams than its TotalQueues allows"};
  return std::nullopt;
}

}  // namespace skald::config
