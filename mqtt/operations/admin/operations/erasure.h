// The operation (operation.h) that erases the data of a device (docs/guides/erasure.md).
#pragma once

#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/cleaning.h"

namespace skald::admin {

/// The things erased so far, or found by a dry run.
struct Erased {
  std::string tenant;                  ///< the tenant that was searched
  bool dry_run = false;                ///< nothing was erased; the numbers tell what would be
  std::uint64_t sessions = 0;          ///< the sessions that were erased so far
  std::uint64_t messages = 0;          ///< messages in sessions and queues, delayed ones, and wills
  std::uint64_t retained = 0;          ///< retained messages
  std::uint64_t stream_messages = 0;   ///< messages in streams
  std::uint64_t receipts = 0;          ///< receipts of commands
  std::vector<std::string> clients{};  ///< the client ids by which it has searched
  std::vector<std::string> unsearched{};  ///< the places that it has left out, in words
  bool some_remain = false;               ///< its last search has still found something
  bool more = false;                      ///< repeat the request to go on
  bool rewrite_skipped = false;    ///< a tenant's token has found nothing, so no file is rewritten
  std::uint64_t rewrite_in_s = 0;  ///< for a tenant's token: the time until the files are rewritten
  SKALD_RECORD(tenant, dry_run, sessions, messages, retained, stream_messages, receipts, clients,
               unsearched, some_remain, more, rewrite_skipped, rewrite_in_s)
};

struct EraseData : BulkDeletion {
  using Answer = Erased;
  static constexpr OperationInfo kInfo{
      .name = "erase",
      .help = "erase all data of a client, a user or topics, also from the files",
      .details =
          "It erases all that meets any condition. While `more` is true, send the same request to "
          "the same node within 10 s. It is complete only if `unsearched` is empty and "
          "`some_remain` is false. "
          "Afterwards the nodes rewrite their files, until `rewritten` of "
          "each has reached `rewrites` in `status`. For a tenant's token they begin after "
          "`rewrite_in_s`, or not at all with `rewrite_skipped`.",
      .role = config::Role::operate,
      .confinement = Confinement::by_tenant};

  std::vector<std::string> clients{};
  std::string user{};
  std::vector<std::string> filters{};
  bool is_by_tenant = false;  ///< no parameter; see inbox::ErasureTarget

  Parameters parameters() {
    return {{"tenant", as_name(&tenant), "--tenant", "name of a tenant; \"default\" if absent"},
            {"clients", list_up_to(&clients, 32 << 10, 32 << 10), "--client",
             "a client id: its session, receipts, and what it has published"},
            {"user", as_string(&user), "--user",
             "USER or TENANT/USER: its sessions, and the few messages that name their user"},
            {"filters", list_up_to(&filters, 100, 128 << 10), "--filter",
             "all messages of this topic filter, also in streams"},
            dry_run_parameter()};
  }
  Status check() {
    if (clients.empty() && user.empty() && filters.empty())
      return Error{"name a client, a user or a filter"};
    for (const std::string& one : filters) {
      if (const std::string problem = config::filter_problem(one); !problem.empty())
        return Error{"the filter " + problem};
    }
    if (std::ranges::count(clients, "") > 0) return Error{"a client id is empty"};
    return take_tenant_from(user);
  }
  static std::string erased_text(const Erased& answer) {
    return counts_text({{answer.sessions, "session"},
                        {answer.messages, "queued message"},
                        {answer.retained, "retained message"},
                        {answer.stream_messages, "stream message"},
                        {answer.receipts, "receipt"}});
  }
  std::vector<Difference> effects(const Erased& done) const {
    auto all = effect_by("erase data of", {{"user", user}}, erased_text(done), done.more);
    for (const std::string& one : done.clients)
      all.back().keys.push_back("client = " + config::quoted(one));
    for (const std::string& one : filters)
      all.back().keys.push_back("filter = " + config::quoted(one));
    return all;
  }
  static std::string view(const Erased& answer, const ClusterStatus&) {
    std::string text = (answer.dry_run ? "would erase " : "erased ") + erased_text(answer) +
                       " in the tenant " + answer.tenant;
    if (answer.more) return text + " so far\n";
    for (const std::string& one : answer.unsearched)
      text += "\nnot searched: " + config::escaped(one);
    return text + "\n";
  }
};

/// Erases what nodes have only in memory: sessions and their queues, stories, samples, denials,
/// traces, and the details of problems.
struct ForgetClients {
  static constexpr OperationInfo kInfo{
      .name = "forget_clients",
      .handler = {Handler::parts, Handler::own | Handler::loops, Handler::all}};

  std::string tenant{};
  std::vector<std::string> clients{};
  std::string user{};
  std::vector<std::string> filters{};
  bool is_by_tenant = false;

  /// `tenant purge` names nobody, and means the stories, samples and denials of all its clients.
  bool is_purge() const {
    return clients.empty() && user.empty() && filters.empty() && !is_by_tenant;
  }
  Parameters parameters() {
    return {{"tenant", as_name(&tenant)},
            {"clients", derived_list(&clients)},
            {"user", as_string(&user)},
            {"filters", derived_list(&filters)},
            {"by_tenant", &is_by_tenant}};
  }
};

}  // namespace skald::admin
