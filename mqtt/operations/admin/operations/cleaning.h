// The operations (operation.h) that delete in bulk. The dist store drives them
// (mqtt/node/stores/cleanups.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "config/base/duration.h"
#include "config/filters.h"
#include "config/keys.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

/// The things deleted so far, or found by a dry run.
struct Deleted {
  std::string tenant;          ///< the tenant that was searched
  bool dry_run = false;        ///< nothing was deleted; the numbers tell what would be
  std::uint64_t sessions = 0;  ///< the sessions that were ended so far
  std::uint64_t messages = 0;  ///< the messages in these sessions, and in queues
  std::uint64_t retained = 0;  ///< the retained messages that were deleted so far
  bool more = false;           ///< repeat the request to go on
  SKALD_RECORD(tenant, dry_run, sessions, messages, retained, more)
};

struct BulkDeletion {
  using Answer = Deleted;
  static constexpr std::string_view kDetails =
      "It works for about a second. While `more` is true, send the same request to the same node "
      "within 10 s; each answer has the counts so far.";

  std::string tenant{};
  bool dry_run = false;

  Parameter dry_run_parameter() { return {"dry_run", &dry_run, "--dry-run", "only count"}; }
  Status check_tenant() const {
    if (auth::is_tenant_name(tenant)) return {};
    return Error{config::quoted(tenant) + " is not a tenant's name"};
  }
  static Status check_age(const char* name, const std::string& age) {
    if (age.empty() || seconds_in(age)) return {};
    return Error{name + (": " + config::quoted(age)) + " is not a time like 90s, 15m, 24h or 7d"};
  }
  /// Splits "TENANT/USER", unless another tenant is named, and checks the tenant.
  Status take_tenant_from(std::string& user) {
    if (tenant.empty())
      tenant = auth::claims_of_login(user).tenant.value_or(std::string(auth::kDefaultTenant));
    if (user.starts_with(tenant + "/") && user.erase(0, tenant.size() + 1).empty())
      return Error{"user: the name after the tenant is missing"};
    return check_tenant();
  }
  static std::string counts_text(
      std::initializer_list<std::pair<std::uint64_t, const char*>> counts) {
    std::string text;
    for (const auto& [count, noun] : counts) {
      if (count > 0) text += (text.empty() ? "" : ", ") + count_text(count, noun);
    }
    return text.empty() ? "nothing" : text;
  }
  static std::string counts_text(const Deleted& answer) {
    return counts_text({{answer.sessions, "session"},
                        {answer.messages, "queued message"},
                        {answer.retained, "retained message"}});
  }
  static std::string view(const Deleted& answer, const ClusterStatus&) {
    return (answer.dry_run ? "would delete " : "deleted ") + counts_text(answer) +
           " in the tenant " + answer.tenant + (answer.more ? " so far\n" : "\n");
  }
  /// A bulk effect names its conditions, those that are not empty, and not each message.
  std::vector<Difference> effect_by(const char* action, const Values& conditions,
                                    const std::string& counts, bool more) const {
    Difference effect{"tenant", {}, tenant, action, {}, "erases " + counts};
    if (more) effect.loss += " so far";
    for (const auto& [key, value] : conditions) {
      if (!value.empty()) effect.keys.push_back(key + " = " + config::quoted(value));
    }
    return {effect};
  }
};

/// On the command line, this is `end` without a client id.
struct EndSessions : BulkDeletion {
  static constexpr OperationInfo kInfo{
      .name = "end-sessions",
      .help = "end the persistent sessions that meet all conditions",
      .details = kDetails,
      .role = config::Role::operate,
      .confinement = Confinement::by_function,
      .handler = {Handler::store}};

  std::string prefix{};
  std::string user{};
  std::string offline{};

  Parameters parameters() {
    return {{"tenant", as_name(&tenant), {}, "name of a tenant; \"default\" if absent"},
            {"prefix", as_string(&prefix), "--prefix", "sessions whose client id begins with this"},
            {"user", as_string(&user), "--user", "sessions of this user: USER or TENANT/USER"},
            {"offline", as_word(&offline), "--offline",
             "sessions offline for at least this long, such as 7d"},
            dry_run_parameter()};
  }
  bool has_condition() const { return !(tenant + prefix + user + offline).empty(); }
  Status confine(const std::string& own) {
    return has_condition() ? auth::confine_tenant(tenant, own) : check();
  }
  Status check() {
    if (!has_condition()) return Error{"name a prefix, a user, a tenant or a time offline"};
    const Status age = check_age("offline", offline);
    return age ? take_tenant_from(user) : age;
  }
  std::vector<Difference> effects(const Deleted& done) const {
    return effect_by("end sessions of", {{"prefix", prefix}, {"user", user}, {"offline", offline}},
                     counts_text(done), done.more);
  }
};

struct ClearRetained : BulkDeletion {
  static constexpr OperationInfo kInfo{.name = "clear",
                                       .help = "delete the retained messages of a topic or filter",
                                       .details = kDetails,
                                       .role = config::Role::operate,
                                       .confinement = Confinement::by_tenant,
                                       .handler = {Handler::store}};

  std::string filter{};
  std::string older{};

  Parameters parameters() {
    return {
        tenant_parameter(tenant),
        {"filter", as_string(&filter), "filter", "a topic, or a topic filter such as sensors/#",
         kRequired},
        {"older", as_word(&older), "--older", "only messages of at least this age, such as 30d"},
        dry_run_parameter()};
  }
  Status check() const {
    if (const std::string problem = config::filter_problem(filter); !problem.empty())
      return Error{"the filter " + problem};
    const Status age = check_age("older", older);
    return age ? check_tenant() : age;
  }
  std::vector<Difference> effects(const Deleted& done) const {
    return effect_by("clear retained messages of", {{"filter", filter}, {"older", older}},
                     counts_text(done), done.more);
  }
};

struct PurgeTenant : BulkDeletion {
  static constexpr OperationInfo kInfo{
      .name = "tenant-purge",
      .help = "delete a tenant's sessions and messages; the tenant stays",
      .details = kDetails,
      .role = config::Role::operate};

  Parameters parameters() {
    return {{"name", as_name(&tenant), "name", "its name, such as shop", kRequired},
            dry_run_parameter()};
  }
  Status check() const { return check_tenant(); }
  std::vector<Difference> effects(const Deleted& done) const {
    return effect_by("purge", {}, counts_text(done), done.more);
  }
};

}  // namespace skald::admin
