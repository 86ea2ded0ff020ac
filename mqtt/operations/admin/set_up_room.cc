#include "mqtt/operations/admin/set_up_room.h"

#include <algorithm>

#include "config/toml_scan.h"
#include "mqtt/operations/admin/declared_lists.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/stream/names.h"

namespace skald::admin {
namespace {

constexpr std::size_t kTenantBytes = config::kMaxSetUpBytes / 2;
/// Commands at other nodes, and those that are under way, can exceed the limit by this much.
constexpr std::size_t kCreditBytes = 256 << 10;

/// An escape has up to six bytes. The fixed part covers the keys and numbers. It also keeps one
/// tenant below config::kMaxTomlItems.
std::size_t bytes_of_table(std::string_view name, std::string_view text) {
  return 512 + 6 * (name.size() + text.size());
}

std::size_t bytes_of_tenant(const dispatch::ReceiverTries& tries, std::string_view tenant) {
  std::size_t bytes = 0;
  for_each_declared(tries, tenant, [&bytes](std::string_view name, const dist::QueueReceiver& one) {
    bytes += bytes_of_table(name, one.topics()) + one.dead_letters.size();
  });
  return bytes;
}

}  // namespace

std::size_t set_up_bytes_at_most(const Node& node) {
  std::size_t bytes = 0;
  const dispatch::ReceiverTries tries = node.receivers();
  tries.routes.tries().for_each_tenant(
      [&](std::string_view tenant, const auto&) { bytes += bytes_of_tenant(tries, tenant); });
  const records::TableRef table = node.records();
  for (const auto kind : {records::Kind::tenant, records::Kind::role, records::Kind::definition}) {
    table->scan(records::key_of(kind), {}, [&bytes](std::string_view name, std::string_view value) {
      bytes += bytes_of_table(name, value);
      return true;
    });
  }
  return bytes;
}

Status SetUpRoom::admit(const Question& command, const Node& node) {
  const EditDefinition* const edit = edit_in(command);
  if (edit == nullptr) return {};
  const auto& [kind, tenant, name] = edit->id;
  const std::string alias =
      kind == setup::Kind::queue ? queue::alias_of(name) : stream::alias_of(name);
  const std::string filter(config::text_in(edit->edited({}), "filter"));
  const dispatch::ReceiverTries tries = node.receivers();
  bool grows = true;
  if (const dist::RouteSet* routes = tries.routes.find(tenant, alias)) {
    routes->groups().for_each([&](const topic::MapEntry<dist::Group>& entry) {
      if (entry.value.is_alias) grows = filter.size() > entry.value.queue->topics().size();
    });
  }
  if (!grows) return {};
  const std::size_t bytes = bytes_of_table(alias, filter);
  std::size_t& credit = credits_[tenant];
  if (credit < bytes) {
    const std::size_t used = std::min(bytes_of_tenant(tries, tenant), kTenantBytes);
    credit = std::min(kTenantBytes - used, kCreditBytes);
  }
  if (credit < bytes) {
    return Error{
        "the tenant's queues and streams take all of the 32 MiB that its tokens may add to the "
        "set-up; delete some, or use shorter filters"};
  }
  credit -= bytes;
  return {};
}

}  // namespace skald::admin
