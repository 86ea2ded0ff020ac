#include "mqtt/operations/admin/loop/trial_queries.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <cstdlib>

#include "config/listener_changes.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/loop/changed_filter.h"
#include "mqtt/broker/loop/loop_rights.h"
#include "mqtt/broker/monitoring/traffic.h"
#include "mqtt/protocol/topic/delayed.h"

namespace skald::admin {
namespace {

/// A position in the samples begins with this mark, and has a tenant, a topic and a client id.
constexpr char kAtSamples = '/';

/// The subscription with the present filter of its queue or stream, by which rights go.
std::string as_judged(broker::Broker& broker, std::string_view tenant, const std::string& filter) {
  if (topic::is_stream(filter) && topic::topics_of(filter).empty())
    return filter + "/" + broker.rights().filter_to_judge(tenant, filter);
  return broker::with_present_filter(broker.dispatch(), tenant, filter);
}

void try_connection(broker::Broker& broker, const broker::Connection& connection,
                    const TryOnTraffic& question, TrialPart& part) {
  const session::Session& session = connection.session();
  if (connection.closed || session.state() != session::Session::State::connected) return;
  for (const config::Listener& one : question.listeners) {
    const config::Listener* own = connection.peer().listener;
    if (own != nullptr && config::keeps_clients(*own, one) && address_of(*own) == address_of(one))
      part.add(Finding::kClosed, {{"listener " + address_of(one)}}, 1);
  }
  const RightsChange change =
      part.change_of(*connection.identity(), session.client_id(),
                     connection.peer().anonymous != config::Anonymous::standard);
  if (!change.matters()) return;
  const ClientName name{std::string(session.tenant()), session.client_id()};
  part.add(Finding::kShutOut, change.of_default_role(), 1);
  part.add(Finding::kClosed, change.of_login(), 1);
  part.add(Finding::kRefused, change.of_login(), 0, &name);
  if (connection.will)
    part.add(Finding::kWills, change.of(auth::Action::publish, connection.will->topic), 1);
  const auto try_all = [&](const auto& subscriptions) {
    for (const auto& one : subscriptions) {
      part.spend();
      const auto loss = change.of_subscription(as_judged(broker, name.tenant, one.first));
      if (part.add(Finding::kSubscriptions, loss, 1)) return;
    }
  };
  if (connection.persistent) return try_all(connection.persistent->subscriptions);
  if (session.subscriptions() != nullptr) try_all(*session.subscriptions());
}

/// Goes backwards, as LoopQueries::each() does. Returns where to resume; empty at the end.
std::string try_connections(broker::Broker& broker, const TryOnTraffic& question, TrialPart& part) {
  broker::Connections& all = broker.connections();
  std::size_t left =
      std::min<std::size_t>(all.size(), std::strtoull(part.position().c_str(), nullptr, 10));
  for (; left > 0 && part.has_room(); part.spend())
    try_connection(broker, all.at(--left), question, part);
  return left == 0 ? "" : std::to_string(left);
}

bool matches_any(const std::string& filters, std::string_view name) {
  for (const absl::string_view one : absl::StrSplit(filters, TryOnTraffic::kBetweenFilters)) {
    if (!one.empty() && topic::matches({one.data(), one.size()}, name)) return true;
  }
  return false;
}

void try_sample(const std::string& tenant, const broker::LastValues::Value& sample,
                const TryOnTraffic& question, TrialPart& part) {
  const std::string name(topic::destination_of(sample.topic));
  part.spend();
  if (sample.publisher && !question.keys.empty()) {
    const RightsChange change = part.change_of(*sample.publisher, sample.client_id);
    const ClientName client{tenant, sample.client_id};
    part.add(Finding::kRefused, change.of_login(), 0, &client);
    part.add(Finding::kPublishes, change.of(auth::Action::publish, name), 0, &client);
  }
  for (std::size_t i = 0; i < question.subjects.size(); ++i) {
    if (question.tenants[i] != tenant) continue;
    part.spend();
    const bool did = matches_any(question.old_filters[i], name);
    const bool will = matches_any(question.new_filters[i], name);
    const std::string& subject = question.subjects[i];
    if (did) part.add(Finding::kOld, {{subject}}, sample.count);
    if (will) part.add(Finding::kNew, {{subject}}, sample.count);
    if (did && !will) part.add(Finding::kOnlyOld, {{subject, name}}, sample.count);
  }
}

/// Returns where to resume; empty at the end.
std::string try_samples(const broker::Traffic& traffic, const TryOnTraffic& question,
                        TrialPart& part) {
  std::vector<std::string> from;
  if (!part.position().empty()) from = absl::StrSplit(part.position().substr(1), '\0');
  from.resize(3);
  const broker::Traffic::ByTenant& all = traffic.tenants();
  for (auto at = all.lower_bound(from[0]); at != all.end(); ++at) {
    const std::string tenant(at->first);
    if (question.keys.empty() && std::ranges::count(question.tenants, tenant) == 0) continue;
    if (tenant != from[0]) from = {tenant, "", ""};
    std::string next;
    traffic.values().visit(tenant, from[1], from[2], [&](const broker::LastValues::Value& one) {
      if (!part.has_room()) next = kAtSamples + tenant + '\0' + one.topic + '\0' + one.client_id;
      if (next.empty()) try_sample(tenant, one, question, part);
      return next.empty();
    });
    if (!next.empty()) return next;
  }
  return {};
}

}  // namespace

Part trial_on(broker::Broker& broker, const Node& node, const TryOnTraffic& question,
              const std::string& resume) {
  TrialPart part(question, node, resume);
  if (!part.position().empty() && !part.position().starts_with(kAtSamples))
    return part.finish(try_connections(broker, question, part));
  std::string next = try_samples(broker.traffic(), question, part);
  if (next.empty() && !(question.keys.empty() && question.listeners.empty()))
    next = std::to_string(broker.connections().size());
  return part.finish(next);
}

}  // namespace skald::admin
