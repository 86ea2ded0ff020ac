// The operations (operation.h) on clients and their sessions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "config/keys.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/operations/admin/operations/cleaning.h"
#include "mqtt/operations/admin/operations/erasure.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/story.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/protocol/codec/utf8.h"

namespace skald::admin {

/// A client and its session.
struct ClientInfo {
  ClientName name;         ///< its tenant and client id
  std::string user;        ///< its user name; empty: anonymous
  bool connected = false;  ///< it has a connection; otherwise the fields about that are empty
  NodeId node;             ///< the node that has the connection
  std::string address;     ///< its address, such as "192.0.2.7:41234"
  std::string version;     ///< its version of MQTT: one of "3.1", "3.1.1", "5" or ""
  std::uint64_t keep_alive_s = 0;   ///< its Keep Alive
  std::uint64_t silent_ms = 0;      ///< time since the client's last packet
  std::uint64_t unsent_bytes = 0;   ///< output that the socket has not taken yet
  std::uint64_t in_flight = 0;      ///< QoS 1 and 2 messages not yet acknowledged by the client
  std::string state;                ///< an optional remark, such as "takes messages too slowly"
  bool persistent = false;          ///< the session outlives the connection
  std::uint64_t expires_s = 0;      ///< session expiry interval; 4294967295: never
  std::uint64_t subscriptions = 0;  ///< the number of its subscriptions
  std::uint64_t queued = 0;         ///< messages queued for the client
  std::uint64_t queued_bytes = 0;   ///< their size
  /// When the client connected or, if it is offline, disconnected, in ms since 1970. 0 if unknown.
  std::uint64_t since_ms = 0;
  std::string last_reason;     ///< why the last connection of a persistent session ended
  std::uint64_t listener = 0;  ///< the local port of the client's connection; 0: none
  ClientCounts counts;         ///< the traffic of the present connection
  SKALD_RECORD(name, user, connected, node, address, version, keep_alive_s, silent_ms, unsent_bytes,
               in_flight, state, persistent, expires_s, subscriptions, queued, queued_bytes,
               since_ms, last_reason, listener, counts)
};

inline Parameter id_parameter(std::string& id) {
  return {"id", as_string(&id), "client", "client id, such as meter-7", kRequired, {}, true};
}

/// Merges two rows about the same client. One comes from the loop that has its connection, and the
/// other from the inbox store that has its session.
inline void merge_client(ClientInfo& to, ClientInfo& from) {
  if (std::pair(from.connected, !from.version.empty()) >
      std::pair(to.connected, !to.version.empty()))
    std::swap(to, from);
  if (to.last_reason.empty()) to.last_reason = from.last_reason;
  if (!to.connected) to.since_ms = std::max(to.since_ms, from.since_ms);
  if (to.user.empty()) to.user = from.user;
  to.persistent |= from.persistent;
  to.expires_s = std::max(to.expires_s, from.expires_s);
  to.subscriptions = std::max(to.subscriptions, from.subscriptions);
  to.queued = std::max(to.queued, from.queued);
  to.queued_bytes = std::max(to.queued_bytes, from.queued_bytes);
}

inline bool join_clients(std::vector<ClientInfo>& to, std::vector<ClientInfo>& from,
                         std::uint64_t limit, bool by_queue = false) {
  join(to, from, &ClientInfo::name);
  std::vector<ClientInfo> whole;
  for (ClientInfo& one : to) {
    if (!whole.empty() && whole.back().name == one.name) {
      merge_client(whole.back(), one);
    } else {
      whole.push_back(std::move(one));
    }
  }
  if (by_queue) sort_rows(whole, [](const ClientInfo& one) { return ~one.queued; });
  to = std::move(whole);
  return end_page(to, limit);
}

inline std::string full_name(const ClientName& name) {
  return name.tenant == auth::kDefaultTenant ? config::escaped(name.id)
                                             : config::escaped(name.tenant + "/" + name.id);
}

inline std::string state_of(const ClientInfo& client) {
  if (!client.connected) return client.persistent ? "away" : "no session";
  return client.state.empty() ? "connected" : config::escaped(client.state);
}

inline std::string expiry_of(const ClientInfo& client) {
  if (!client.persistent) return "with its connection";
  if (client.expires_s == UINT32_MAX) return "never";
  return duration_text(client.expires_s) + " after its connection";
}

struct Clients {
  Scope scope;                      ///< the nodes that have answered
  std::vector<ClientInfo> clients;  ///< the clients, by tenant and id unless `sort` is set
  bool more = false;                ///< there are more rows
  SKALD_RECORD(scope, clients, more)
};

struct ListClients {
  using Answer = Clients;
  static constexpr OperationInfo kInfo{
      .name = "clients",
      .help = "list connected clients and offline persistent sessions",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all}};

  std::string tenant;
  std::string prefix;
  std::string address;
  ClientName after;
  std::uint64_t limit = kRowsUsual;
  std::string user{};
  std::string state{};
  std::string sort{};
  std::string contains{};

  Parameters parameters() {
    static constexpr std::string_view kStates[] = {"connected", "away"}, kSorts[] = {"queue"};
    return {
        {"tenant", as_name(&tenant), "--tenant", "only this tenant"},
        {"prefix",
         as_string(&prefix),
         "[prefix]",
         "beginning of the client id",
         !kRequired,
         {},
         true},
        {"contains", as_string(&contains), "--contains",
         "a part of the client id; also finds clients without a session that were seen lately"},
        {"address", as_string(&address), "--address", "beginning of the client's address"},
        {"user", as_string(&user), "--user", "beginning of the user's name"},
        {"state", one_of(&state, kStates), "--state", "connected or away"},
        {"sort", one_of(&sort, kSorts), "--sort", "queue: the longest queues first, as one page"},
        {"after_tenant", as_name(&after.tenant), "--after-tenant",
         "tenant of the previous page's last client; defaults to the listed tenant"},
        {"after_id", as_string(&after.id), "--after", "id of the previous page's last client"},
        limit_parameter(limit)};
  }
  Status check() {
    if (!sort.empty() && !(after.id.empty() && address.empty()))
      return Error{"sort cannot be combined with after or address"};
    if (after.id.empty() || !after.tenant.empty()) return {};
    after.tenant = tenant.empty() ? auth::kDefaultTenant : std::string_view(tenant);
    return {};
  }
  bool fits_id(std::string_view id) const {
    // Unlike find(), memmem() does not take the product of the two lengths.
    return id.starts_with(prefix) &&
           (contains.empty() || memmem(id.data(), id.size(), contains.data(), contains.size()));
  }
  void merge(Clients& whole, Clients& part) const {
    whole.more |= join_clients(whole.clients, part.clients, rows_of(limit), !sort.empty());
  }
  static std::string view(const Clients& answer, const ClusterStatus& status) {
    Rows rows = {{"CLIENT", "USER", "NODE", "ADDRESS", "MQTT", "SUBSCRIPTIONS", "QUEUED", "STATE"}};
    for (const ClientInfo& one : answer.clients) {
      rows.push_back({full_name(one.name), or_dash(one.user), name_of(status, one.node),
                      or_dash(one.address), or_dash(one.version), std::to_string(one.subscriptions),
                      std::to_string(one.queued), state_of(one)});
    }
    return table(rows) + below_sessions(answer.scope, status, answer.more);
  }
};

struct SubscriptionInfo {
  std::string filter;                ///< the topic filter, such as "$share/workers/jobs/#"
  std::uint64_t qos = 0;             ///< the granted QoS
  std::uint64_t id = 0;              ///< subscription identifier; 0: none
  bool no_local = false;             ///< the option No Local
  bool retain_as_published = false;  ///< the option Retain As Published
  SKALD_RECORD(filter, qos, id, no_local, retain_as_published)
};

struct CertificateInfo {
  std::string subject;        ///< the certificate's subject
  std::string issuer;         ///< the authority that has signed it
  std::uint64_t ends_ms = 0;  ///< its expiry, in ms since 1970
  SKALD_RECORD(subject, issuer, ends_ms)
};

struct ClientDetail {
  Scope scope;                     ///< the nodes that have answered
  std::vector<ClientInfo> client;  ///< one element, or empty if there is no such client
  std::vector<SubscriptionInfo> subscriptions;  ///< its subscriptions, by filter
  bool more = false;                            ///< there are more subscriptions
  std::vector<CertificateInfo> certificate{};  ///< one element, if the client is connected with one
  std::vector<StoryEvent> story{};  ///< its last connects, ends and refusals, the newest first
  std::string psk_identity{};       ///< the identity of its pre-shared key, if it has one
  SKALD_RECORD(scope, client, subscriptions, more, certificate, story, psk_identity)
};

struct ShowClient {
  using Answer = ClientDetail;
  static constexpr OperationInfo kInfo{
      .name = "client",
      .help = "one client: its session, its subscriptions and its last connections",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all}};

  ClientName name;
  std::string after;
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {tenant_parameter(name.tenant),
            id_parameter(name.id),
            {"after", as_string(&after), "--after", "last filter of the previous page"},
            limit_parameter(limit)};
  }
  void merge(ClientDetail& whole, ClientDetail& part) const {
    join_clients(whole.client, part.client, 1);
    join_stories(whole.story, part.story);
    if (whole.certificate.empty()) whole.certificate = std::move(part.certificate);
    if (whole.psk_identity.empty()) whole.psk_identity = std::move(part.psk_identity);
    whole.more |=
        join(whole.subscriptions, part.subscriptions, &SubscriptionInfo::filter, rows_of(limit));
  }
  static std::string view(const ClientDetail& answer, const ClusterStatus& status) {
    if (answer.client.empty()) {
      return absence(answer.story.empty() ? "There is no such client.\n"
                                          : "The client is not connected, and has no session.\n",
                     answer.scope) +
             story_text(answer.story, status) + below_sessions(answer.scope, status, false);
    }
    const ClientInfo& one = answer.client.front();
    Rows facts = {
        {"client", full_name(one.name)}, {"user", or_dash(one.user)}, {"state", state_of(one)}};
    if (one.since_ms != 0) facts.push_back({"since", time_text(one.since_ms) + " UTC"});
    if (!one.last_reason.empty()) facts.push_back({"last end", config::escaped(one.last_reason)});
    if (one.connected) {
      facts.push_back({"node", name_of(status, one.node)});
      facts.push_back({"address", config::escaped(one.address)});
      if (one.listener != 0) facts.push_back({"listener", "port " + std::to_string(one.listener)});
      facts.push_back({"speaks", "MQTT " + one.version + ", keep-alive " +
                                     std::to_string(one.keep_alive_s) + " s, last packet " +
                                     duration_text(one.silent_ms / 1000) + " ago"});
      facts.push_back({"in flight", std::to_string(one.in_flight) + " not acknowledged, " +
                                        size_text(one.unsent_bytes) + " not sent"});
      if (one.counts.received_bytes != 0) facts.push_back({"traffic", counts_text(one.counts)});
    }
    for (const CertificateInfo& shown : answer.certificate) {
      facts.push_back({"certificate", config::escaped(shown.subject + ", by " + shown.issuer) +
                                          ", until " + time_text(shown.ends_ms) + " UTC"});
    }
    if (!answer.psk_identity.empty())
      facts.push_back({"psk identity", config::escaped(answer.psk_identity)});
    facts.push_back({"session", "ends " + expiry_of(one)});
    facts.push_back(
        {"queue", std::to_string(one.queued) + " waiting, " + size_text(one.queued_bytes)});
    std::string text = table(facts);
    if (!answer.subscriptions.empty()) {
      Rows rows = {{"FILTER", "QOS", "ID", "OPTIONS"}};
      for (const SubscriptionInfo& filter : answer.subscriptions) {
        std::string options = filter.no_local ? "no local" : "";
        if (filter.retain_as_published) options += options.empty() ? "retain" : ", retain";
        rows.push_back({config::escaped(filter.filter), std::to_string(filter.qos),
                        filter.id == 0 ? "-" : std::to_string(filter.id), or_dash(options)});
      }
      text += "\n" + table(rows);
    }
    return text + story_text(answer.story, status) + below(answer.scope, status, answer.more);
  }
};

struct Queue {
  Scope scope;                          ///< the nodes that have answered
  bool found = false;                   ///< there is such a session
  std::vector<QueuedMessage> messages;  ///< the messages that wait, the oldest first
  bool more = false;                    ///< there are more rows
  SKALD_RECORD(scope, found, messages, more)
};

struct ShowQueue {
  using Answer = Queue;
  static constexpr OperationInfo kInfo{
      .name = "queue",
      .help = "messages that wait for a client",
      .details = "For the role read, each `payload` is empty.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all}};

  ClientName name;
  std::uint64_t after = 0;
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {tenant_parameter(name.tenant),
            id_parameter(name.id),
            {"after", any_number(&after), "--after", "number of the previous page's last message"},
            limit_parameter(limit)};
  }
  void merge(Queue& whole, Queue& part) const {
    whole.found |= part.found;
    whole.more |= join(whole.messages, part.messages, &QueuedMessage::seq, rows_of(limit));
  }
  static std::string view(const Queue& answer, const ClusterStatus& status) {
    if (!answer.found) {
      return absence("There is no such client.\n", answer.scope) +
             below_sessions(answer.scope, status, false);
    }
    return messages_table(answer.messages) + below(answer.scope, status, answer.more);
  }
};

struct Disconnect {
  static constexpr OperationInfo kInfo{
      .name = "disconnect",
      .help = "close the connection of a client; its session stays",
      .role = config::Role::operate,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops, Handler::all},
      .unanswered = "no such client is connected"};

  ClientName name;

  Parameters parameters() { return {tenant_parameter(name.tenant), id_parameter(name.id)}; }
};

struct EndSession {
  static constexpr OperationInfo kInfo{
      .name = "end",
      .help = "end a session, and close its connection",
      .details = "Its subscriptions and queued messages are deleted. A bridge keeps the former.",
      .role = config::Role::operate,
      .confinement = Confinement::by_tenant};

  ClientName name;

  Parameters parameters() { return {tenant_parameter(name.tenant), id_parameter(name.id)}; }
  Status check() const { return name.id.empty() ? Error{"a client id is missing"} : Status(); }
};

struct Kicked {
  Scope scope;               ///< the nodes that have answered
  std::uint64_t closed = 0;  ///< number of connections closed
  SKALD_RECORD(scope, closed)
};

/// Closes all connections of a user or tenant.
struct Kick {
  using Answer = Kicked;
  static constexpr OperationInfo kInfo{
      .name = "kick",
      .help = "close all connections of a tenant, or of one of its users",
      .details = "Their sessions stay, and they may connect again.",
      .role = config::Role::operate,
      .confinement = Confinement::by_function,
      .handler = {Handler::parts, Handler::loops, Handler::all}};

  std::string kind;
  std::string name;

  Parameters parameters() {
    static constexpr std::string_view kKinds[] = {"user", "tenant"};
    return {{"kind", one_of(&kind, kKinds), "kind", "user or tenant", kRequired},
            {"name", as_string(&name), "name", "a user, such as bob or shop/bob; or the tenant",
             kRequired}};
  }
  Status check() const {
    const bool fits = (kind == "user" || kind == "tenant") && !name.empty();
    return fits ? Status() : Error{"say user or tenant, and its name"};
  }
  Status confine(const std::string& tenant) {
    if (name.empty()) return check();
    return kind == "user" ? auth::confine_login(name, tenant) : auth::confine_tenant(name, tenant);
  }
  void merge(Kicked& whole, Kicked& part) const { whole.closed += part.closed; }
  static std::string view(const Kicked& answer, const ClusterStatus& status) {
    return "connections closed: " + std::to_string(answer.closed) + "\n" +
           below(answer.scope, status, false);
  }
};

struct SubscribeClient {
  static constexpr OperationInfo kInfo{
      .name = "subscribe",
      .help = "add a subscription to the session of a client",
      .details =
          "Returns when the subscription is in effect. The client's permissions still apply "
          "to each message. A shared filter needs a connected client.",
      .role = config::Role::operate,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all},
      .unanswered = "there is no such session, or it has not answered in time"};

  ClientName name;
  std::string filter;
  std::uint64_t qos = 1;

  Parameters parameters() {
    return {tenant_parameter(name.tenant),
            id_parameter(name.id),
            {"filter", as_string(&filter), "filter", "topic filter, such as sensors/#", kRequired},
            {"qos", between(&qos, 0, 2), "--qos", "0, 1 or 2"}};
  }
  Status check() const {
    const bool fits = !filter.empty() && codec::is_utf8(filter);
    return fits ? Status() : Error{"invalid topic filter"};
  }
};

struct UnsubscribeClient {
  static constexpr OperationInfo kInfo{
      .name = "unsubscribe",
      .help = "remove a subscription from the session of a client",
      .role = config::Role::operate,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all},
      .unanswered = "there is no such session, or it has not answered in time"};

  ClientName name;
  std::string filter;

  Parameters parameters() {
    return {tenant_parameter(name.tenant),
            id_parameter(name.id),
            {"filter", as_string(&filter), "filter",
             "topic filter as subscribed, such as sensors/#", kRequired}};
  }
};

/// Turns the connection on which it arrives into an MQTT connection of the kind
/// auth::ClientKind::importer. Accepted only on the Unix socket.
struct OpenClient {
  static constexpr OperationInfo kInfo{.name = "open_client"};

  std::string tenant{};
  std::string user{};                 ///< the owner of the new session; empty: anonymous
  std::string queue{};                ///< if set, publishes go into the queue of this client id
  std::uint64_t subscription_id = 0;  ///< subscription identifier for the queued messages; 0: none

  Parameters parameters() {
    return {{"tenant", as_name(&tenant)},
            {"user", as_string(&user)},
            {"queue", as_string(&queue)},
            {"subscription_id", any_number(&subscription_id)}};
  }
};

inline constexpr Task<ListClients, ShowClient, ShowQueue, Disconnect, EndSession, EndSessions,
                      EraseData, ForgetClients, Kick, SubscribeClient, UnsubscribeClient,
                      OpenClient>
    kClientsTask{"Clients and sessions"};

}  // namespace skald::admin
