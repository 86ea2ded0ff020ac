// The operations (operation.h) that show and explain decisions about permissions.
#pragma once

#include "config/keys.h"
#include "mqtt/access/auth/rights.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::admin {

inline Parameter secret_parameter(Parameter parameter) {
  parameter.is_secret = true;
  return parameter;
}

inline constexpr std::string_view kLoginWays[] = {"password", "certificate", "psk",
                                                  "token",    "service",     "database"};

struct DenialInfo {
  NodeId node;               ///< the node that has denied it
  std::string tenant;        ///< the client's tenant
  std::string client_id;     ///< the client id
  std::string user;          ///< its user name; empty: anonymous
  std::string action;        ///< the denied action. One of auth::kActionNames
  std::string topic;         ///< the topic or filter
  std::string rule;          ///< the rule that has decided, in words
  std::uint64_t count = 0;   ///< how often it was denied
  std::uint64_t ago_ms = 0;  ///< the time since the last denial
  SKALD_RECORD(node, tenant, client_id, user, action, topic, rule, count, ago_ms)
};

struct Denials {
  Scope scope;                      ///< the nodes that have answered
  std::vector<DenialInfo> denials;  ///< the denials, the newest first
  bool more = false;                ///< there are more rows
  SKALD_RECORD(scope, denials, more)
};

struct ListDenials {
  using Answer = Denials;
  static constexpr OperationInfo kInfo{
      .name = "denials",
      .help = "the latest denied publishes and subscriptions, with their rules",
      .details = "Each event loop keeps a sample of 64 for each tenant.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops, Handler::all}};
  std::string tenant{};
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {{"tenant", as_name(&tenant), "--tenant", "only this tenant"}, limit_parameter(limit)};
  }
  void merge(Denials& whole, Denials& part) const {
    whole.more |= join(whole.denials, part.denials, &DenialInfo::ago_ms, rows_of(limit));
  }
  static std::string view(const Denials& answer, const ClusterStatus& status) {
    if (answer.denials.empty())
      return absence("Nothing was denied.\n", answer.scope) + below(answer.scope, status, false);
    Rows rows = {{"AGO", "TIMES", "TENANT", "CLIENT", "USER", "ACTION", "TOPIC", "RULE"}};
    for (const DenialInfo& one : answer.denials) {
      rows.push_back({duration_text(one.ago_ms / 1000), std::to_string(one.count), one.tenant,
                      or_dash(one.client_id), or_dash(one.user), one.action, or_dash(one.topic),
                      or_dash(one.rule)});
    }
    return table(rows) + below(answer.scope, status, false) +
           (answer.more ? "There are more: see --limit and --tenant.\n" : "");
  }
};

struct Permission {
  std::string decision;   ///< one of "allowed", "denied" or "unknown" (an HTTP service decides)
  std::string rule;       ///< the rule that decides, in words
  std::string user;       ///< the tenant and the user, such as "shop/bob"
  std::string client_id;  ///< the client id that was supposed
  std::string login;      ///< how the user is supposed to log in, in words
  SKALD_RECORD(decision, rule, user, client_id, login)
};

struct ExplainPermission {
  using Answer = Permission;
  static constexpr OperationInfo kInfo{
      .name = "may",
      .help = "whether a user may publish or subscribe, and which rule decides",
      .details = "It does not know the rules that a token or a login service gives a client.",
      .role = config::Role::read,
      .confinement = Confinement::by_login,
      .handler = {Handler::first_loop}};
  std::string name{};
  std::string action{};
  std::string topic{};
  std::string client_id{};
  std::string by{};
  std::uint64_t port = 0;

  Parameters parameters() {
    return {{"name", as_string(&name), "user",
             "a user, such as bob or shop/bob; - for an anonymous client", kRequired},
            {"action", one_of(&action, auth::kActionNames), "action",
             "publish, subscribe or receive", kRequired},
            {"topic", as_string(&topic), "topic",
             "a topic, such as sensors/7, or the filter of a subscription", kRequired},
            {"client_id", as_string(&client_id), "--client-id",
             "its client id; if absent, one that it may use"},
            {"by", one_of(&by, kLoginWays), "--by",
             "how it logs in: password, certificate, psk, token, service or database"},
            {"port", between(&port, 0, UINT16_MAX), "--listener", "the port of its listener"}};
  }
  /// Requires: check() has passed.
  auth::Action kind() const {
    return static_cast<auth::Action>(std::ranges::find(auth::kActionNames, action) -
                                     auth::kActionNames.begin());
  }
  Status check() const {
    if (std::ranges::count(auth::kActionNames, action) == 0)
      return Error{"the action is publish, subscribe or receive"};
    const topic::Refusal refusal =
        action == "subscribe" ? topic::parse_filter(topic).refusal : topic::check_name(topic);
    if (refusal == topic::Refusal::none || refusal == topic::Refusal::queue_without_filter)
      return {};
    return Error{std::string("topic: ") + topic::to_string(refusal)};
  }
  static std::string view(const Permission& answer, const ClusterStatus&) {
    return answer.decision + ": " + config::escaped(answer.rule) + "\n(supposing the user " +
           config::escaped(answer.user) + " logs in " + answer.login + ", with the client id " +
           or_dash(answer.client_id) + ")\n";
  }
};

struct LoginStep {
  std::string step;  ///< the thing that was tried, such as "password"
  bool ok = true;    ///< it has passed
  std::string text;  ///< its result in words, which never has a hash or password
  SKALD_RECORD(step, ok, text)
};

struct LoginTrial {
  bool ok = true;                ///< the login works; otherwise the last step has failed
  std::vector<LoginStep> steps;  ///< the steps, in order
  SKALD_RECORD(ok, steps)
};

/// See mqtt/operations/admin/login_trial.h.
struct TestLogin {
  using Answer = LoginTrial;
  static constexpr OperationInfo kInfo{
      .name = "login-test",
      .help = "try a user's login on this node, and tell which step fails",
      .details =
          "It asks the files, the stored users and the database, but no HTTP service. It does not "
          "count as a failed login.",
      .role = config::Role::operate};
  std::string name{};
  std::string password{};
  std::string client_id{};
  std::string address{};
  std::string by{};
  std::uint64_t port = 0;

  Parameters parameters() {
    return {
        {"name", as_string(&name), "user", "the user name, as the client sends it, such as bob",
         kRequired},
        secret_parameter({"password", as_string(&password), {}, "if absent, it is not checked"}),
        {"client_id", as_string(&client_id), "--client-id", "its client id; if absent, the name"},
        {"address", as_word(&address), "--address", "its IP address; if absent, 127.0.0.1"},
        {"by", one_of(&by, kLoginWays), "--by",
         "suppose that a certificate, psk, token or service has admitted it"},
        {"port", between(&port, 0, UINT16_MAX), "--listener", "the port of its listener"}};
  }
  static std::string view(const LoginTrial& answer, const ClusterStatus&) {
    std::string text;
    for (const LoginStep& one : answer.steps)
      text +=
          (one.ok ? "ok      " : "FAILED  ") + one.step + ": " + config::escaped(one.text) + "\n";
    return text + (answer.ok ? "The login works.\n" : "The login fails.\n");
  }
};

}  // namespace skald::admin
