#include "mqtt/operations/admin/operations/usage.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

namespace {

/// Keeps the first of the rows that have the same key.
template <class Row>
void keep_first(std::vector<Row>& rows, auto key) {
  std::set<decltype(key(rows.front()))> seen;
  std::erase_if(rows, [&](const Row& one) { return !seen.insert(key(one)).second; });
}

std::string amount_text(const auto& row, std::uint64_t amount) {
  return row.unit == "bytes" ? size_text(amount) : std::to_string(amount);
}

std::string percent_text(std::uint64_t percent) { return std::to_string(percent) + " %"; }

std::string full_text(const auto& row) {
  const std::string when = row.full             ? "now"
                           : row.full_in_s == 0 ? "-"
                                                : "in " + duration_text(row.full_in_s);
  return row.counts ? when : when + " (limits no other node)";
}

}  // namespace

std::uint64_t percent_of(std::uint64_t part, std::uint64_t whole) {
  return part >= whole ? 100 : part * 100 / whole;
}

void ShowUsage::merge(RoomUsage& whole, RoomUsage& part) const {
  if (!part.budgets.empty() || !part.tenants.empty()) {
    join(whole.budgets, part.budgets,
         [](const BudgetInfo& one) { return std::tie(one.budget, one.free, one.node); });
    join(whole.tenants, part.tenants, [](const ShareInfo& one) {
      return std::tuple(!one.counts, one.share - std::min(one.share, one.held), one.node);
    });
    keep_first(whole.tenants,
               [](const ShareInfo& one) { return std::pair(one.budget, one.tenant); });
    sort_rows(whole.tenants, [](const ShareInfo& one) {
      return std::tuple(std::string_view(one.budget), !one.full, ~one.held);
    });
    std::map<std::string, std::uint64_t> listed;
    std::erase_if(whole.tenants,
                  [&](const ShareInfo& one) { return ++listed[one.budget] > rows_of(limit); });
  }
  if (part.holders.empty()) return;
  join(
      whole.holders, part.holders, [](const HolderInfo& one) { return ~one.bytes; },
      rows_of(limit));
  // During a leader change, two nodes may report the same holder.
  keep_first(whole.holders,
             [](const HolderInfo& one) { return std::tuple(one.kind, one.tenant, one.name); });
}

std::string ShowUsage::view(const RoomUsage& answer, const ClusterStatus& status) {
  Rows budgets = {{"BUDGET", "NODE", "SIZE", "FREE", "USED", "FULL"}};
  for (const BudgetInfo& one : answer.budgets) {
    budgets.push_back({or_dash(one.budget), name_of(status, one.node), amount_text(one, one.size),
                       amount_text(one, one.free),
                       percent_text(percent_of(one.size - one.free, one.size)), full_text(one)});
  }
  Rows tenants = {{"BUDGET", "TENANT", "NODE", "HOLDS", "SHARE", "OF SHARE", "FULL"}};
  for (const ShareInfo& one : answer.tenants) {
    tenants.push_back({or_dash(one.budget), or_dash(one.tenant), name_of(status, one.node),
                       amount_text(one, one.held), amount_text(one, one.share),
                       percent_text(percent_of(one.held, one.share)), full_text(one)});
  }
  Rows holders = {{"HOLDER", "TENANT", "NAME", "MESSAGES", "SIZE", "OF LIMIT", "CONNECTED"}};
  for (const HolderInfo& one : answer.holders) {
    holders.push_back({or_dash(one.kind), or_dash(one.tenant), or_dash(one.name),
                       std::to_string(one.messages), size_text(one.bytes),
                       percent_text(one.used_percent), one.connected ? "yes" : "no"});
  }
  std::string text;
  for (const Rows* rows : {&budgets, &tenants, &holders}) {
    if (rows->size() > 1) text.append(text.empty() ? "" : "\n").append(table(*rows));
  }
  if (text.empty())
    text =
        absence("Nothing is held by a tenant of this name; `tenants` lists them.\n", answer.scope);
  return text + below_sessions(answer.scope, status, false);
}

}  // namespace skald::admin
