// Defines Descriptor, which holds the name, parameters, handler and text format of one operator
// question or command.
//
// The commands of `skald ctl` and `skald console`, the HTTP API with its OpenAPI document, the
// messages between nodes and the admin actor's dispatch are all derived from the descriptors. They
// are immutable, so any thread may read them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "actors/operations/questions.h"
#include "config/api_token.h"
#include "config/base/result.h"

namespace skald::admin {

/// A field of a question.
struct Parameter {
  const char* name;  ///< used in the HTTP API and between nodes
  std::variant<std::string*, std::uint64_t*, bool*, NodeId*, RangeId*> value;
  /// The command-line syntax: "topic" is required, "[filter]" is optional, "--limit" is an option.
  /// Empty: not on the command line.
  std::string_view word{};
  const char* help = "";
  bool required = false;        ///< required in the HTTP API
  std::string_view if_empty{};  ///< the default that the node uses for an empty value
  /// The minimum and maximum that the command line accepts. If unset, it accepts any number.
  std::pair<int, int> between{};
  bool is_client = false;  ///< the value is a client id, which the console can complete
  bool is_secret = false;  ///< the value is hidden in the audit log
};
using Parameters = std::vector<Parameter>;
inline constexpr bool kRequired = true;

/// Parameters that several questions have.
Parameter tenant_parameter(std::string& tenant, std::string_view word = "--tenant");
Parameter limit_parameter(std::uint64_t& limit);

/// The actors that answer a question.
struct Handler {
  enum Way : std::uint8_t {
    admin,       ///< AdminActor::handle()
    cluster,     ///< the cluster actor, which gets an OperatorCommand
    store,       ///< the store that the question names, which gets an OperatorCommand
    first_loop,  ///< the first loop, in LoopQueries::obey()
    parts,       ///< `actors` on `nodes`, whose partial answers are merged (gathering.h)
    records,     ///< the functions of accounts.h; the dist store commits their changes
    stream,      ///< the monitor, for as long as an HTTP client listens
  };
  /// Bit flags for the actors to ask. If the question has a `store` field, only that one of the
  /// three stores is asked.
  enum Actor : unsigned {
    own = 1,    ///< OwnParts::part()
    loops = 2,  ///< LoopQueries::part()
    inbox = 4,  ///< part() in actors/store/store_queries.cc
    stores = 8  ///< as `inbox`, but for all three stores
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

/// Describes a question of type `Q`, whose answer is an `A` or a Refused.
template <class Q, class A = Done>
struct DescriptorOf {
  /// The name on the command line, in the HTTP path after "/api/", and between nodes.
  const char* name;
  /// One line of help. It is empty for internal questions, which are not offered to operators.
  std::string_view help{};
  std::string_view details{};  ///< sentences for the OpenAPI document
  /// The lowest role that an API token needs for this question. Questions that need `operate` use
  /// POST. If unset, the HTTP API does not offer the question.
  std::optional<config::Role> role{};
  Handler handler{};
  /// Returns a Parameter for each field of the question.
  std::function<Parameters(Q&)> parameters = [](Q&) { return Parameters(); };
  /// Validates the question on the node, before any actor gets it. May fill in fields.
  std::function<Status(Q&)> check = [](Q&) { return Status(); };
  /// Merges one actor's partial answer into the whole. The `more` flag is merged automatically.
  /// Leave this unset if a single actor gives the whole answer. If that actor does not reply, the
  /// question is refused with the text in `unanswered`.
  std::function<void(A& whole, A& part, const Q&)> merge{};
  const char* unanswered = "the node has not answered";
  /// Formats the answer as text for people, taking node names from the ClusterStatus. Not needed if
  /// the answer type is Done.
  std::function<std::string(const A&, const ClusterStatus&)> view{};
  Q question{};  ///< a question with default parameters
  A answer{};    ///< an empty answer
};

/// A type-erased DescriptorOf. The Question and Answer variants passed to its functions must hold
/// the same types as its members `question` and `answer`.
struct Descriptor : DescriptorOf<Question, Answer> {
  template <class Q, class A>
  Descriptor(const DescriptorOf<Q, A>& of)
      : DescriptorOf{.name = of.name,
                     .help = of.help,
                     .details = of.details,
                     .role = of.role,
                     .handler = of.handler,
                     .unanswered = of.unanswered,
                     .question = Q{},
                     .answer = A{}} {
    parameters = [typed = of.parameters](Question& any) { return typed(std::get<Q>(any)); };
    check = [typed = of.check](Question& any) { return typed(std::get<Q>(any)); };
    view = [typed = of.view](const Answer& any, const ClusterStatus& status) {
      const auto* done = std::get_if<Done>(&any);
      return done != nullptr ? done->text + "\n" : typed(std::get<A>(any), status);
    };
    if (!of.merge) return;
    merge = [typed = of.merge](Answer& whole, Answer& part, const Question& any) {
      if constexpr (requires { &A::more; }) std::get<A>(whole).more |= std::get<A>(part).more;
      typed(std::get<A>(whole), std::get<A>(part), std::get<Q>(any));
    };
  }

  /// True if `skald ctl` and `skald console` offer this question as a command.
  bool is_typed() const { return !help.empty() && handler.way != Handler::stream; }
  bool is_command() const { return role == config::Role::operate; }
  std::string_view method() const { return is_command() ? "POST" : "GET"; }
};

/// Together these lists have one descriptor for each alternative of Question.
extern const std::vector<Descriptor> kClusterQuestions, kClientQuestions, kQueueQuestions,
    kAccountQuestions, kNodeQuestions;
const std::vector<Descriptor>& descriptors();
const Descriptor& descriptor_of(const Question& question);
/// Returns null if no descriptor has this name.
const Descriptor* find_descriptor(std::string_view name);

/// Gives empty parameters their defaults (Parameter::if_empty), and validates the question. The
/// error is worded for the operator.
Status prepare(Question& question);

/// Helper for `merge`: moves the rows of `from` into `to`, sorted by key. Drops rows beyond the
/// limit, and returns true if it dropped any.
template <class Row, class Key>
bool join(std::vector<Row>& to, std::vector<Row>& from, Key key, std::uint64_t limit = ~0ULL) {
  std::ranges::move(from, std::back_inserter(to));
  std::ranges::stable_sort(to, {}, key);
  if (to.size() <= limit) return false;
  to.resize(limit);
  return true;
}

/// Extracts the answer of type `A`. A Refused becomes an Error with its reason.
template <class A>
Result<A> expect(Result<Answer> answer) {
  if (!answer) return answer.error();
  if (auto* expected = std::get_if<A>(&*answer)) return std::move(*expected);
  const auto* refused = std::get_if<Refused>(&*answer);
  return Error{refused != nullptr ? refused->reason : "the answer belongs to another request"};
}

}  // namespace skald::admin
