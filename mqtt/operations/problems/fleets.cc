#include "mqtt/operations/problems/fleets.h"

#include "config/base/fields.h"
#include "config/problems/kinds.h"
#include "kv/timing.h"

namespace skald::problem {
namespace {

constexpr Format kClientsFormat{1, "clients of a node"};
/// The clients of a dead node count twice until it is declared dead. So a number must have held for
/// this many looks to count as usual.
constexpr std::size_t kSteadyLooks = (timing::kHeardUs + timing::kDeadUs) / 1'000'000 + 2;

}  // namespace

std::string Fleets::report_of(ClientCounts counts) {
  const auto rest = counts.begin() + std::min<std::ptrdiff_t>(std::ssize(counts), kTenantsMax);
  std::ranges::partial_sort(counts, rest, std::greater(), &ClientCounts::value_type::second);
  counts.erase(rest, counts.end());
  return kClientsFormat.encode(kNoLevel, counts);
}

void Fleets::look(const std::vector<std::string_view>& reports, std::uint64_t now_ms,
                  Symptoms& symptoms) {
  std::map<std::string, std::uint64_t> sums;
  std::uint64_t untold = 0;  // a tenant may have this many more on nodes that leave it out
  for (const std::string_view report : reports) {
    const auto counts = kClientsFormat.decode<ClientCounts>(report);
    if (!counts) return;
    for (const auto& [tenant, clients] : *counts) sums[tenant] += clients;
    if (counts->size() >= kTenantsMax) untold += counts->back().second;
  }
  for (const auto& [tenant, clients] : sums) {
    if (clients >= kLeastLost) fleets_[tenant];
  }
  for (auto& [tenant, fleet] : fleets_) {
    const std::uint64_t clients = sums[tenant], most = clients + untold;
    const bool has_vanished = 2 * most < fleet.usual() && most + kLeastLost <= fleet.usual();
    if (has_vanished) {
      symptoms.add(
          Kind::fleet_vanished, tenant, "clients",
          std::to_string(clients) + " are connected, of usually " + std::to_string(fleet.usual()));
    }
    if (now_ms >= fleet.span_ms + (has_vanished ? kAcceptMs : kSpanMs)) {
      fleet.highest = {0, has_vanished ? 0 : fleet.highest[0]};
      fleet.span_ms = now_ms;
    }
    fleet.recent.push_front(clients);
    fleet.recent.resize(kSteadyLooks);
    fleet.highest[0] = std::max(fleet.highest[0], std::ranges::min(fleet.recent));
  }
  std::erase_if(fleets_, [](const auto& one) {
    return std::max(one.second.usual(), one.second.recent.front()) < kLeastLost;
  });
}

}  // namespace skald::problem
