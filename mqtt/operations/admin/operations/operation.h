// How an operation, which is a question or command of operators, is declared.
//
// An operation is one struct in the header of its task (catalog.h). Its fields are its parameters.
// It has `static constexpr OperationInfo kInfo`, and those of the following that it needs:
//
//   using Answer = A;          the record (record.h) that answers it, unless that is Done
//   Parameters parameters();   one Parameter for each field, with its greatest size (bounds.h)
//   std::vector<std::string> seen;   for an edit: see check_seen(); it becomes a parameter
//   Status check();            validates it on the node before any actor gets it; may set fields
//   Status confine(const std::string& tenant);                 see Confinement::by_function
//   void merge(A& whole, A& part) const;
//                              adds one actor's partial answer, except for its `more` flag. Without
//                              it, a single actor gives the whole answer
//   void finish(A& whole) const;   or with a Status, whose error refuses the operation
//                              changes the merged answer, only on the node that the operator asked
//   static std::string view(const A&, const ClusterStatus&);   the answer as text for people
//
// A command also needs a plan (docs/internals/plans.md), or it does not compile. Mostly that is a
// function in mqtt/operations/admin/plans/. One that works in pages has its own parameter
// `dry_run`, and:
//
//   std::vector<Difference> effects(const A&) const;           what it has done so far
//
// The commands of `skald ctl` and `skald console`, the HTTP API with its OpenAPI document, the
// messages between nodes and the Dispatcher's work all follow from that struct.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/api_token.h"
#include "mqtt/operations/admin/operations/bounds.h"
#include "mqtt/operations/admin/operations/question.h"
#include "mqtt/operations/admin/operations/rows.h"

namespace skald::admin {

/// A field of a question.
struct Parameter {
  const char* name;  ///< used in the HTTP API and between nodes
  BoundedField value;
  /// The command-line syntax: "topic" is required, "[filter]" is optional, "--limit" is an option.
  /// Empty: not on the command line.
  std::string_view word{};
  const char* help = "";  ///< the words after "such as" are its example in the OpenAPI document
  bool required = false;  ///< required in the HTTP API
  std::string_view if_empty{};  ///< the default that the node uses for an empty value
  bool is_client = false;       ///< the value is a client id, which the console can complete
  bool is_secret = false;       ///< the value is hidden in the audit log

  FieldRef field() const;  ///< the value, under its name
};
using Parameters = std::vector<Parameter>;
inline constexpr bool kRequired = true;

/// The error names the first parameter that is beyond its bounds, and that bound.
Status check_bounds(const Parameters& parameters);

/// Parameters that several questions have.
Parameter tenant_parameter(std::string& tenant, std::string_view word = "--tenant");
Parameter limit_parameter(std::uint64_t& limit);
/// The names of a table's rows, for one_of().
std::vector<std::string_view> names_of(const auto& rows) {
  std::vector<std::string_view> names;
  for (const auto& row : rows) names.push_back(row.name);
  return names;
}

/// The actors that answer a question.
struct Handler {
  enum Way : std::uint8_t {
    admin,       ///< own_operations.h
    cluster,     ///< the cluster actor, which gets an OperatorCommand
    store,       ///< the store that the question names, or else dist, which gets an OperatorCommand
    first_loop,  ///< the first loop, in LoopQueries::execute()
    parts,       ///< `actors` on `nodes`, whose partial answers are merged (gathering.h)
    records,     ///< the functions of accounts.h; the dist store commits their changes
    set_up,      ///< run_set_up()
    stream,      ///< the monitor, for as long as an HTTP client listens
  };
  /// Bit flags for the actors to ask. If the question has a `store` field, only that one of the
  /// three stores is asked.
  enum Actor : unsigned {
    own = 1,      ///< own_part()
    loops = 2,    ///< LoopQueries::part()
    inbox = 4,    ///< StoreQueries::answer()
    stores = 8,   ///< as `inbox`, but for all three stores
    retain = 16,  ///< RetainedLists
  };
  /// The nodes that answer: the asked node, the node named in the question's `node` field, or all
  /// nodes.
  enum Nodes : std::uint8_t { asked, named, all };
  /// The startup stage that the node must have reached to answer.
  enum Needs : std::uint8_t { nothing, open_stores, service };

  Way way = admin;
  unsigned actors = 0;
  Nodes nodes = asked;
  Needs needs = service;
};

/// How an operation is kept within the tenant of a token that has one. Its answer and its refusals
/// must then tell nothing of other tenants.
enum class Confinement : std::uint8_t {
  forbidden,    ///< such a token cannot use the operation
  by_tenant,    ///< the parameter `tenant` must be that tenant, and defaults to it
  by_login,     ///< the parameter `name` must be "TENANT/user"; "user" is turned into that
  by_accounts,  ///< the operation's function in accounts.h obeys Accounts::tenant
  by_function,  ///< the operation's confine() adjusts its parameters, or fails
};

struct OperationInfo {
  /// The name on the command line, in the HTTP path after "/api/", and between nodes.
  const char* name;
  /// One line of help. It is empty for questions that the command line does not offer.
  std::string_view help{};
  std::string_view details{};  ///< sentences for the OpenAPI document
  /// The role that an API token's role must include. Questions that need `operate`, `publish` or
  /// `send` use POST. If unset, the HTTP API does not offer the question.
  std::optional<config::Role> role{};
  Confinement confinement = Confinement::forbidden;
  Handler handler{};
  /// The refusal if the operation has no merge(), and no actor answers it.
  const char* unanswered = "the node has not answered";
  /// True for a question whose parameters are too large for a URL, so that it uses POST, too.
  bool needs_body = false;

  /// True if `skald ctl` and `skald console` offer this question as a command.
  bool is_typed() const { return !help.empty() && handler.way != Handler::stream; }
  constexpr bool is_command() const {
    return role == config::Role::operate || (role && config::has_topics(*role));
  }
  std::string_view method() const { return is_command() || needs_body ? "POST" : "GET"; }
};

/// The operations for one task of operators, in the order of `skald ctl --help`.
template <class... Operations>
struct Task {
  const char* title;
};

/// The common fields of operations that list stored records, and of those that name one.
struct NamePage {
  std::string prefix{};
  std::string after{};
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {{"prefix", as_string(&prefix), "[prefix]", "beginning of the name"},
            {"after", as_cursor(&after), "--after",
             "last name of the previous page; for bans, its `next`"},
            limit_parameter(limit)};
  }
};

struct Named {
  std::string name{};

  Parameters parameters() {
    return {{"name", as_string(&name), "name", "its name, such as shop", kRequired}};
  }
};

/// The same for users and tenants, whose deletion leaves a record that refuses the name.
struct AccountPage : NamePage {
  bool deleted = false;
  Parameters parameters() {
    Parameters all = NamePage::parameters();
    all.push_back({"deleted", &deleted, "--deleted", "list the deleted names instead"});
    return all;
  }
};
struct Deletion : Named {
  bool forget = false;
  Parameters parameters() {
    Parameters all = Named::parameters();
    all.push_back({"forget", &forget, "--forget",
                   "keep no record, so that a certificate, token or service can admit the name"});
    return all;
  }
};

}  // namespace skald::admin
