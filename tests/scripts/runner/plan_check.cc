#include "tests/scripts/runner/plan_check.h"

#include <algorithm>

#include "mqtt/access/records/state.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/json.h"
#include "tests/scripts/runner/filters.h"

namespace skald::script {
namespace {

struct Listing {
  const char* title;
  admin::Question question;
  Lines fields;  // the arguments of the filter `json`
};

admin::Answer answer_of(sim::MqttNode& node, const admin::Question& question) {
  Result<admin::Answer> answer = node.ask(question, {admin::Origin::own_thread});
  if (!answer) throw ScriptError(answer.error().message);
  return std::move(*answer);
}

/// All that operators can change, as far as they can see it.
std::set<std::string> rows_on(sim::MqttNode& node) {
  using namespace admin;
  admin::ListRetained retained{};
  retained.filter = "#";
  const Listing listings[] = {
      {"user", ListUsers{}, {"users", "name", "login", "disabled", "roles"}},
      {"role", ListRoles{}, {"roles", "name", "rules"}},
      {"tenant", ListTenants{}, {"tenants", "name", "disabled"}},
      {"token", ListTokens{}, {"tokens", "name", "role"}},
      {"ban", ListBans{}, {"bans", "kind", "name"}},
      {"limit", ListLimits{}, {"limits", "tenant", "name", "value"}},
      {"queue", ListQueues{}, {"queues", "name", "filter", "max_age_s", "waiting"}},
      {"stream", ListStreams{}, {"streams", "name", "filter", "max_age_s", "messages"}},
      {"client", ListClients{}, {"clients", "name.id", "connected", "subscriptions", "queued"}},
      {"retained", retained, {"messages", "topic"}},
      {"definition", ListDefinitions{}, {"definitions", "kind", "name", "keys.name"}},
      {"node", ShowStatus{}, {"nodes", "name", "drains", "leaves"}},
      {"setting", ShowStatus{}, {"balancer_settings", "balancer", "name", "value"}},
      {"off", ShowStatus{}, {"balancers_off"}}};
  std::set<std::string> rows;
  Variables none;
  for (const Listing& one : listings) {
    const Answer answer = answer_of(node, one.question);
    if (answer.is<Refused>()) continue;
    Lines filter{"json"};
    filter.insert(filter.end(), one.fields.begin(), one.fields.end());
    for (const std::string& row : filtered(lines_of(json_of(answer)), Words(filter), none))
      rows.insert(one.title + (" " + row));
  }
  return rows;
}

Lines journal_on(sim::MqttNode& node) {
  Lines all;
  admin::ReadJournal read{.kind = "command"};
  for (bool more = true; more;) {
    const auto page = admin::expect<admin::JournalPage>(answer_of(node, read));
    if (!page) break;
    for (const admin::JournalEntry& one : page->entries) all.push_back(one.text);
    more = page->more;
    read.after = page->next;
  }
  return all;
}

}  // namespace

Outcome PlanCheck::run(Nodes& nodes, sim::MqttNode& node, const Lines& words) {
  const auto with = [&](const char* option) {
    Lines all = words;
    all.emplace_back(option);
    const Outcome outcome = run_ctl(nodes, node, std::move(all),
                                    [this](const char* operation) { seen_.insert(operation); });
    nodes.pass(2 * sim::kSecond);
    return outcome;
  };
  const std::set<std::string> before = rows_on(node);
  const std::size_t entries = journal_on(node).size();
  const std::uint64_t revision = records::revision_of(*node.view().records());
  Outcome shown = with("--dry-run");
  if (rows_on(node) != before || journal_on(node).size() != entries ||
      records::revision_of(*node.view().records()) != revision)
    throw ScriptError("the dry run has changed something");
  if (const Outcome done = with("--yes"); done.status != shown.status)
    throw ScriptError("only the dry run or the command has failed: " + done.lines.back());
  const Lines journal = journal_on(node);
  for (std::size_t i = entries; i < journal.size(); ++i)
    shown.lines.push_back("journal: " + journal[i]);
  const std::set<std::string> after = rows_on(node);
  for (const std::string& row : before) {
    if (!after.contains(row)) shown.lines.push_back("- " + row);
  }
  for (const std::string& row : after) {
    if (!before.contains(row)) shown.lines.push_back("+ " + row);
  }
  return shown;
}

Lines PlanCheck::unplanned() const {
  Lines all;
  for (const admin::Descriptor& one : admin::descriptors()) {
    if (one.planned_by != admin::PlannedBy::nobody && !seen_.contains(one.name))
      all.emplace_back(one.name);
  }
  return all;
}

}  // namespace skald::script
