#include "config/queues.h"

#include <algorithm>
#include <utility>

#include "config/accounts.h"
#include "config/base/utf8.h"
#include "config/filters.h"
#include "config/limits.h"
#include "config/sinks.h"

namespace skald::config {
namespace {

std::string queue_filter_problem(const std::string& filter) {
  if (filter.size() > kMaxQueueFilterBytes) return "is too long";
  if (filter.starts_with("$SYS") && !names_presence(filter))
    return "cannot be under $SYS, whose values are never queued, except under $SYS/brokers/";
  if (std::ranges::count(filter, '/') >= std::ptrdiff_t{kMaxTopicLevels})
    return "has too many levels";
  for (std::string_view rest = filter; !rest.empty();) {
    const Character next = character_at(rest);
    if (next.size == 0 || steers_display(next.code))
      return "must be UTF-8 without control characters";
    rest.remove_prefix(next.size);
  }
  return filter_problem(filter);
}

/// Returns the first queue whose `field` equals `name`, or null. Searches only the tenant that the
/// queue `beside` belongs to.
const QueueOptions* find_queue(const Options& options, const QueueOptions& beside,
                               const std::string& name,
                               std::string QueueOptions::* field = &QueueOptions::name) {
  const auto found = std::ranges::find_if(options.queues, [&](const QueueOptions& one) {
    return one.*field == name && tenant_of(one) == tenant_of(beside);
  });
  return found == options.queues.end() ? nullptr : &*found;
}

bool leads_back(const Options& options, const QueueOptions& queue) {
  const QueueOptions* next = &queue;
  for (std::size_t left = options.queues.size(); left > 0 && next != nullptr; --left) {
    next = find_queue(options, queue, next->dead_letters);
    if (next == &queue) return true;
  }
  return false;
}

}  // namespace

bool is_at_total_queues(const Options& options, std::string_view name, std::uint64_t count) {
  const auto tenant = std::ranges::find(options.tenants, name, &TenantOptions::name);
  return tenant != options.tenants.end() && tenant->settings.is_set(TenantKey::total_queues) &&
         std::cmp_greater_equal(count, tenant->settings.get(TenantKey::total_queues));
}

std::string_view tenant_or_default(std::string_view tenant) {
  return tenant.empty() ? "default" : tenant;
}

std::string_view tenant_of(const QueueOptions& queue) { return tenant_or_default(queue.tenant); }

std::string filter_of(const QueueOptions& queue) {
  return queue.filter.empty() ? std::string(kDeadLetters) + queue.name : queue.filter;
}

std::optional<QueueFault> fault_of(const QueueOptions& queue) {
  if (!is_tenant_key(queue.name) || queue.name.size() > kMaxQueueNameBytes) {
    return QueueFault{"name", "must have 1 to 64 letters, digits, _, - and ."};
  }
  if (std::string problem = queue_filter_problem(filter_of(queue)); !problem.empty()) {
    return QueueFault{"filter", std::move(problem)};
  }
  if (queue.max_bytes < kMinQueueBytes || queue.max_bytes > kMaxQueueBytes) {
    return QueueFault{"max_bytes", "must be from 1024 to 8589934592 (8 GiB)"};
  }
  if (queue.dead_letters == queue.name) return QueueFault{"dead_letters", "must be another queue"};
  if (queue.dead_letters.starts_with(kSinkQueue))
    return QueueFault{"dead_letters", "cannot be a sink's queue"};
  return std::nullopt;
}

std::optional<QueueFault> fault_in_file(const Options& options, std::size_t index) {
  const QueueOptions& queue = options.queues[index];
  if (auto fault = fault_of(queue)) return fault;
  if (!is_tenant_key(tenant_of(queue))) {
    return QueueFault{"tenant", "must be a tenant's name: letters, digits, _, - and ."};
  }
  if (find_queue(options, queue, queue.name) != &queue) {
    return QueueFault{"name", "another queue of the tenant has this name"};
  }
  const auto earlier = std::count_if(options.queues.data(), &queue, [&](const QueueOptions& one) {
    return tenant_of(one) == tenant_of(queue);
  });
  if (is_at_total_queues(options, tenant_of(queue), earlier)) {
    return QueueFault{"tenant", "has more queues than its TotalQueues allows"};
  }
  if (queue.filter.empty() &&
      find_queue(options, queue, queue.name, &QueueOptions::dead_letters) == nullptr) {
    return QueueFault{"filter",
                      "is missing; only a queue that is named in dead_letters needs none"};
  }
  if (queue.dead_letters.empty()) return std::nullopt;
  if (find_queue(options, queue, queue.dead_letters) == nullptr) {
    return QueueFault{"dead_letters", "no [[queue]] of the same tenant has this name"};
  }
  if (leads_back(options, queue))
    return QueueFault{"dead_letters", "leads in a circle back to this queue"};
  return std::nullopt;
}

}  // namespace skald::config
