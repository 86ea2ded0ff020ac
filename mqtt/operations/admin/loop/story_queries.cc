#include "mqtt/operations/admin/loop/story_queries.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

namespace skald::admin {

std::string address_text(const std::string& address, std::uint16_t port) {
  const bool v6 = address.contains(':');
  return (v6 ? "[" + address + "]" : address) + ":" + std::to_string(port);
}

ClientCounts counts_row(const broker::ClientCounts& counts) {
  return {counts.received, counts.received_bytes, counts.sent, counts.sent_bytes};
}

std::vector<StoryEvent> story_of(const broker::Stories& stories, const ClientName& name,
                                 const Node& node) {
  const WallTime wall = node.wall_time();
  std::vector<StoryEvent> events;
  for (const broker::Episode& one : stories.of(name.tenant, name.id)) {
    const std::uint64_t began_ms = wall.of(one.began_ms);
    const std::string address = address_text(one.address, one.port);
    if (one.refusals == 0)
      events.push_back({began_ms, "connected", node.id(), address, one.user, {}, {}, began_ms});
    events.push_back({std::max(began_ms, wall.of(one.ended_ms)),
                      one.refusals == 0 ? "disconnected" : "refused", node.id(), address, one.user,
                      std::string(one.reason()), one.detail, began_ms,
                      std::max<std::uint64_t>(1, one.refusals), counts_row(one.counts)});
  }
  return events;
}

std::vector<ClientInfo> remembered_clients(const broker::Stories& stories,
                                           const ListClients& question, WallTime wall) {
  if (question.contains.empty() || !question.state.empty() || !question.address.empty() ||
      !question.user.empty() || !question.sort.empty())
    return {};
  using Name = std::pair<std::string_view, std::string_view>;
  const Name after(question.after.tenant, question.after.id);
  std::map<Name, mqtt::TimeMs> first;
  stories.each(question.tenant,
               [&](std::string_view tenant, std::string_view id, const broker::Episode& newest) {
                 if (!question.fits_id(id) || Name(tenant, id) <= after) return;
                 mqtt::TimeMs& left_ms = first[{tenant, id}];
                 if (newest.refusals == 0) left_ms = newest.ended_ms;
                 if (first.size() > rows_of(question.limit) + 1)
                   first.erase(std::prev(first.end()));
               });
  std::vector<ClientInfo> rows;
  for (const auto& [name, left_ms] : first) {
    rows.emplace_back().name = {std::string(name.first), std::string(name.second)};
    rows.back().since_ms = wall.of(left_ms);
  }
  return rows;
}

}  // namespace skald::admin
