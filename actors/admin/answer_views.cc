#include "actors/admin/answer_views.h"

#include <algorithm>
#include <vector>

#include "actors/admin/trace_view.h"
#include "actors/admin/units.h"
#include "actors/admin/views.h"
#include "config/base/hex.h"
#include "config/base/utf8.h"
#include "config/keys.h"

namespace skald::admin {

namespace {

using Rows = std::vector<std::vector<std::string>>;
using config::escaped;

constexpr std::uint64_t kNever = 0xFFFFFFFF;  // ClientSeen::expires_s
constexpr std::size_t kPayloadColumn = 48;
constexpr const char* kDefault = "default";

/// The rest of the answer is for somebody else to tell.
std::string below(const Scope& scope, const Picture& picture, bool more) {
  std::string text;
  if (more) text += "There are more: see --after and --limit.\n";
  for (const NodeId node : scope.silent) {
    text += "Node " + name_of(picture, node) + " has not answered: what it knows is missing.\n";
  }
  return text;
}

/// The same for what ranges of the inbox know, too.
std::string below_sessions(const Scope& scope, const Picture& picture, bool more) {
  const bool all_led = std::ranges::none_of(picture.ranges, [](const RangeSeen& range) {
    return range.store == "inbox" && range.leader == NodeId{};
  });
  const char* const missing =
      "Some ranges have no leader (see status): what their sessions have is missing.\n";
  return below(scope, picture, more) + (all_led ? "" : missing);
}

std::string full_name(const ClientName& name) {
  return name.tenant == kDefault ? escaped(name.id) : escaped(name.tenant + "/" + name.id);
}

std::string state_of(const ClientSeen& client) {
  if (!client.connected) return "away";
  return client.state.empty() ? "connected" : escaped(client.state);
}

std::string expiry_of(const ClientSeen& client) {
  if (!client.persistent) return "with its connection";
  if (client.expires_s == kNever) return "never";
  return duration_text(client.expires_s) + " after its connection";
}

std::string shown(const std::string& payload, std::uint64_t bytes) {
  std::string text = escaped(payload);
  const bool is_cut = text.size() > kPayloadColumn || payload.size() < bytes;
  text.resize(whole_characters(text, kPayloadColumn).size());
  return is_cut ? text + "..." : text;
}

std::string view(const Refused& refused, const Picture&) { return refused.reason + "\n"; }
std::string view(const Done& done, const Picture&) { return done.text + "\n"; }
std::string view(const Picture& picture, const Picture&) { return status_text(picture); }
std::string view(const RangeCopy& copy, const Picture&) {
  return std::to_string(copy.records.size()) + " bytes of records\n";
}
std::string view(const Copies& copies, const Picture& picture) {
  Rows rows = {{"RANGE", "NODE", "LEADER", "TERM", "LAST"}};
  for (const CopySeen& copy : copies.copies) {
    rows.push_back({copy.store + " " + hex_id(copy.range.value), name_of(picture, copy.node),
                    copy.led ? "yes" : "-", std::to_string(copy.term), std::to_string(copy.last)});
  }
  return table(rows) + below(copies.scope, picture, false);
}
std::string view(const ConsoleOpen& open, const Picture&) {
  return "127.0.0.1:" + std::to_string(open.port) + "\n";
}

std::string view(const Clients& answer, const Picture& picture) {
  Rows rows = {{"CLIENT", "USER", "NODE", "ADDRESS", "MQTT", "SUBSCRIPTIONS", "QUEUED", "STATE"}};
  for (const ClientSeen& one : answer.clients) {
    rows.push_back({full_name(one.name), or_dash(one.user), name_of(picture, one.node),
                    or_dash(one.address), or_dash(one.version), std::to_string(one.subscriptions),
                    std::to_string(one.queued), state_of(one)});
  }
  return table(rows) + below_sessions(answer.scope, picture, answer.more);
}

std::string view(const ClientDetail& answer, const Picture& picture) {
  if (answer.client.empty())
    return "There is no such client.\n" + below_sessions(answer.scope, picture, false);
  const ClientSeen& one = answer.client.front();
  Rows facts = {
      {"client", full_name(one.name)}, {"user", or_dash(one.user)}, {"state", state_of(one)}};
  if (one.connected) {
    facts.push_back({"node", name_of(picture, one.node)});
    facts.push_back({"address", escaped(one.address)});
    facts.push_back({"speaks", "MQTT " + one.version + ", keep-alive " +
                                   std::to_string(one.keep_alive_s) + " s, last packet " +
                                   duration_text(one.silent_ms / 1000) + " ago"});
    facts.push_back({"in flight", std::to_string(one.in_flight) + " not acknowledged, " +
                                      size_text(one.unsent_bytes) + " not sent"});
  }
  facts.push_back({"session", "ends " + expiry_of(one)});
  facts.push_back(
      {"queue", std::to_string(one.queued) + " waiting, " + size_text(one.queued_bytes)});
  std::string text = table(facts);
  if (!answer.subscriptions.empty()) {
    Rows rows = {{"FILTER", "QOS", "ID", "OPTIONS"}};
    for (const SubscriptionSeen& filter : answer.subscriptions) {
      std::string options = filter.no_local ? "no local" : "";
      if (filter.retain_as_published) options += options.empty() ? "retain" : ", retain";
      rows.push_back({escaped(filter.filter), std::to_string(filter.qos),
                      filter.id == 0 ? "-" : std::to_string(filter.id), or_dash(options)});
    }
    text += "\n" + table(rows);
  }
  return text + below(answer.scope, picture, answer.more);
}

template <class Row>
void add_message(const Row& one, std::vector<std::string>& row) {
  row.push_back(escaped(one.topic));
  row.push_back(std::to_string(one.qos));
  row.push_back(size_text(one.bytes));
  row.push_back(time_text(one.received_ms));
  row.push_back(one.expires_ms == 0 ? "-" : time_text(one.expires_ms));
  row.push_back(shown(one.payload, one.bytes));
}

std::string view(const Queue& answer, const Picture& picture) {
  if (!answer.found)
    return "There is no such client.\n" + below_sessions(answer.scope, picture, false);
  Rows rows = {{"NUMBER", "TOPIC", "QOS", "SIZE", "RECEIVED (UTC)", "EXPIRES", "PAYLOAD"}};
  for (const QueuedMessage& one : answer.messages) {
    add_message(one, rows.emplace_back(1, std::to_string(one.seq)));
  }
  return table(rows) + below(answer.scope, picture, answer.more);
}

std::string view(const Retained& answer, const Picture& picture) {
  Rows rows = {{"TOPIC", "QOS", "SIZE", "RECEIVED (UTC)", "EXPIRES", "PAYLOAD"}};
  for (const RetainedMessage& one : answer.messages) add_message(one, rows.emplace_back());
  return table(rows) + below({}, picture, answer.more);
}

std::string view(const Route& answer, const Picture& picture) {
  if (answer.receivers.empty()) {
    return "Nobody has subscribed to this topic.\n" + below(answer.scope, picture, false);
  }
  Rows rows = {{"CLIENT", "FILTER", "GROUP", "QOS", "GETS IT", "NODE"}};
  bool has_groups = false;
  for (const ReceiverSeen& one : answer.receivers) {
    has_groups |= !one.group.empty();
    const std::string but = one.no_local ? ", not its own messages" : "";
    rows.push_back({escaped(one.client), escaped(one.filter), or_dash(one.group),
                    std::to_string(one.qos), one.way + but, name_of(picture, one.node)});
  }
  return table(rows) + (has_groups ? "One member of each group gets a message.\n" : "") +
         below(answer.scope, picture, answer.more);
}

std::string view(const Actors& answer, const Picture& picture) {
  Rows rows = {{"NODE", "THREAD", "ACTOR", "WAITING", "HANDLED", "STATE"}};
  for (const ActorSeen& one : answer.actors) {
    rows.push_back({name_of(picture, one.node), one.thread, one.kind, std::to_string(one.waiting),
                    std::to_string(one.handled), or_dash(one.state)});
  }
  return table(rows) + below(answer.scope, picture, false);
}

std::string view(const Balancers& answer, const Picture& picture) {
  if (answer.balancers.empty()) return "There are no balancers: this node is in no cluster.\n";
  Rows rows = {{"BALANCER", "NODE", "ON", "DECIDED (UTC)", "LAST DECISION", "OUTCOME"}};
  for (const BalancerSeen& one : answer.balancers) {
    rows.push_back({one.name, name_of(picture, one.node), one.on ? "yes" : "no",
                    one.decided_ms == 0 ? "-" : time_text(one.decided_ms), or_dash(one.decision),
                    or_dash(one.outcome)});
  }
  return table(rows) + below(answer.scope, picture, false);
}

std::string view(const Figures& answer, const Picture& picture) {
  Rows rows = {{"NODE", "CLIENTS", "SESSIONS", "QUEUED", "RETAINED", "RECEIVED", "SENT", "DROPPED",
                "MEMORY", "UP"}};
  for (const NodeFigures& one : answer.nodes) {
    rows.push_back({name_of(picture, one.node), std::to_string(one.clients),
                    std::to_string(one.sessions), std::to_string(one.queued),
                    std::to_string(one.retained), std::to_string(one.received),
                    std::to_string(one.sent), std::to_string(one.dropped),
                    size_text(one.memory_bytes), duration_text(one.uptime_s)});
  }
  return table(rows) + below(answer.scope, picture, false);
}

std::string view(const Limits& answer, const Picture&) {
  if (answer.limits.empty()) return "No tenant has limits of its own.\n";
  Rows rows = {{"TENANT", "LIMIT", "VALUE", "USED", "CHANGED"}};
  for (const LimitSeen& one : answer.limits) {
    rows.push_back({one.tenant, one.name, std::to_string(one.value),
                    one.counted ? std::to_string(one.used) : "-",
                    one.changed ? "from " + std::to_string(one.configured) : "-"});
  }
  return table(rows) + (answer.more ? "There are more: name a tenant.\n" : "");
}

std::string view(const Trace& answer, const Picture& picture) {
  return TraceView().add(answer.lines, picture) + below(answer.scope, picture, false);
}

std::string view(const Waits& answer, const Picture& picture) {
  if (answer.waits.empty()) {
    return "Nothing waits for longer than a second.\n" + below(answer.scope, picture, false);
  }
  Rows rows = {{"NODE", "WHAT", "NAME", "SINCE", "REASON"}};
  for (const WaitSeen& one : answer.waits) {
    rows.push_back({name_of(picture, one.node), one.what, escaped(one.name),
                    duration_text(one.waits_ms / 1000), escaped(one.reason)});
  }
  return table(rows) + below(answer.scope, picture, answer.more);
}

}  // namespace

std::string text_of(const Answer& answer, const Picture& picture) {
  return std::visit([&picture](const auto& one) { return view(one, picture); }, answer);
}

}  // namespace skald::admin
