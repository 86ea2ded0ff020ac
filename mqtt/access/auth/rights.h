// Permissions of a client: rules as operators write them, and their evaluation.
//
// A rule allows or denies the topics that match a filter. Rules are grouped into sets, and the
// first set with a matching rule decides. Within a set, deny wins, unless its Dialect says
// otherwise. A topic that matches no rule is refused.
//
// `%c` or `${clientid}` stands for the client id, and `%u` or `${username}` for the user name. A
// name is unsafe if it is empty, contains `+`, `#`, `/` or NUL, or would make the filter begin with
// `$`. With an unsafe name or an unknown placeholder, an allow rule matches nothing, and a deny
// rule matches everything from the placeholder's level down.
//
// A *group rule* names shared groups and queues: `$share/NAME/FILTER`, where NAME may be `+` or `#`
// and FILTER is optional. `$queue/` and `$oshare/` mean the same. It is about subscribing only. If
// the first matching group rule denies, no rule about topics overrides that.
// `$stream/NAME/FILTER` is such a rule for the readers of streams, in both of their spellings.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/auth/rule_list.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::auth {

enum class Action : std::uint8_t { publish, subscribe, receive };
inline constexpr std::array<std::string_view, 3> kActionNames = {"publish", "subscribe", "receive"};
constexpr std::string_view name_of(Action action) {
  return kActionNames[static_cast<std::size_t>(action)];
}

/// The properties of a publish or subscription that a rule may depend on, beside its topic.
struct Traits {
  codec::QoS qos = codec::QoS::at_most_once;
  bool retain = false;
  std::uint32_t payload_bytes = 0;
};

/// Rules are interpreted slightly differently depending on their source:
/// * Mosquitto ACL files: a subscription is allowed if it merely overlaps an allow rule. `topic`
///   lines have no placeholders. `pattern` lines are skipped if a name contains `+` or `#`. A
///   pattern with `%u` is skipped for anonymous clients.
/// * Tokens and services: the placeholders are only `${clientid}` and `${username}`, as in EMQX.
///   The first matching rule decides.
/// * Roles: the first matching rule decides. Subscribe rules do not affect which messages a client
///   may receive.
enum class Dialect : std::uint8_t { skald, topic_lines, pattern_lines, emqx, role };

/// The limits that roles set for one user, over all that user's connections (role.h). 0: no limit.
struct UserLimits {
  std::uint64_t stored_bytes_per_second = 0;
  std::uint64_t delayed_messages = 0;

  /// Takes those of `later` that are not set yet, so the first line about a limit decides.
  void complete(const UserLimits& later) {
    if (stored_bytes_per_second == 0) stored_bytes_per_second = later.stored_bytes_per_second;
    if (delayed_messages == 0) delayed_messages = later.delayed_messages;
  }
  bool operator==(const UserLimits&) const = default;
};

struct RuleSet {
  bool everything = false;  // no restrictions
  Dialect dialect = Dialect::skald;
  RuleList publish{};
  RuleList subscribe{};
  RuleList receive{};
  /// Patterns of the client ids that a role allows; see fits_client_id().
  std::vector<std::string> client_ids{};
  UserLimits limits{};

  /// A hash of the rules about topics.
  std::uint64_t digest() const;
  bool operator==(const RuleSet&) const = default;
};

/// Permissions that came with a client's login (given_rules.h).
struct GivenRules {
  std::vector<RuleSet> sets{};
  // If false, the user's own rules decide the topics that these rules do not match.
  bool complete = true;

  bool operator==(const GivenRules&) const = default;
};
using GivenRulesRef = std::shared_ptr<const GivenRules>;

/// True for a subscription or rule that names a shared group, a queue or a stream.
bool names_group(std::string_view filter);
/// The kinds of placeholders in `text`, as bits of RuleList::Content.
unsigned placeholders_in(std::string_view text);
/// True if `text` has a `${` that begins neither `${clientid}` nor `${username}`.
bool has_unknown_placeholder(std::string_view text);
/// Returns the reason why `filter` is not valid in a rule, or an empty string if it is valid. Only
/// a rule that `subscribes` may be a group rule.
std::string_view rule_problem(std::string_view filter, bool subscribes);
/// The same for the placeholders of a rule. `replaces`: this kind of rule has placeholders.
std::string_view placeholder_problem(std::string_view filter, bool replaces);
/// True if the client id matches the pattern, in which `*` stands for any text, and `%u` or
/// `${username}` for the user name. These never match for an anonymous client.
bool fits_client_id(std::string_view pattern, std::string_view user, std::string_view client_id);
/// The texts around such a pattern's stars, with the user name filled in; none if it cannot match.
std::vector<std::string> pieces_of_pattern(std::string_view pattern, std::string_view user);

/// The permissions of a client: the lists of rules that it shares with others, and those of its
/// names that they need. Immutable; created when a client connects and when its rules have changed.
class Rights {
 public:
  /// `version` is the Authorizer's. `serial` is unique among all Rights of the loop, so that a
  /// cache can tell them apart.
  Rights(std::span<const RuleSet* const> rules, std::string_view user, std::string_view client_id,
         std::uint64_t version, std::uint64_t serial);

  bool everything() const { return everything_; }
  bool has_conditions() const { return (contents_ & RuleList::kConditions) != 0; }
  const UserLimits& limits() const { return limits_; }
  std::uint64_t version() const { return version_; }
  std::uint64_t serial() const { return serial_; }
  /// A hash of the rules and names. Unlike version(), it stays if only the rules of others change.
  std::uint64_t digest() const { return digest_; }
  /// True if one can stand for the other. It ignores serial().
  bool operator==(const Rights& other) const;

  struct Verdict {
    bool allowed = false;
    /// The rule that has decided; null if none matches. Valid while this object lives.
    const Rule* rule = nullptr;
    Action action = Action::publish;  ///< a shared subscription may fail for lack of `receive`
  };
  /// `topic` is a topic name or, for Action::subscribe, a valid filter, which may be a shared one.
  /// Without `traits`, a rule with conditions counts only if it allows.
  Verdict check(Action action, std::string_view topic, std::optional<Traits> traits = {}) const;
  bool allows(Action action, std::string_view topic) const { return check(action, topic).allowed; }
  /// Returns the group rule that denies this subscription, or null.
  const Rule* denies_group(std::string_view subscription) const;
  /// True if the client may receive every topic that matches the filter.
  bool receives_all(std::string_view filter) const;
  /// Denies if the client can receive no topic that matches the filter.
  Verdict receives_any(std::string_view filter) const;
  /// Lowers `qos` to the highest one with which check() allows the topic, if it allows it at all.
  codec::QoS limit(Action action, std::string_view topic, codec::QoS qos) const;

 private:
  /// The rules of one set that count for the client.
  struct Part {
    std::array<RuleList, 3> lists;  // by Action
    Dialect dialect = Dialect::skald;
    bool only_groups = false;
    bool only_denials = false;

    bool operator==(const Part&) const = default;
  };
  /// A rule with its placeholders replaced.
  struct Entry {
    std::string_view filter;
    bool deny = false;
    bool exact = false;       // it matches only a subscription to this very filter
    bool by_overlap = false;  // it allows every subscription that overlaps its filter
    bool names_group = false;

    bool matches_subscription(std::string_view subscription) const;
  };
  struct Question {
    Action action;
    std::string_view topic;
    std::optional<Traits> traits{};
    bool only_groups = false;
    // Whether such rules may match by a mere overlap with `topic`.
    bool denies_by_overlap = false;
    bool allows_by_overlap = false;
  };
  using Matches = absl::FunctionRef<bool(const Entry&)>;

  bool try_rule(const Rule& rule, const Part& part, const Question& question,
                Matches matches) const;
  Verdict first(const Question& question, Matches matches) const;
  Verdict check_subscription(std::string_view subscription,
                             const std::optional<Traits>& traits) const;

  bool everything_ = false;
  bool allows_rest_ = false;  // the verdict if no rule matches
  bool widens_ = false;       // some placeholder cannot be filled in
  unsigned contents_ = 0;     // of all lists
  std::uint64_t version_;
  std::uint64_t serial_;
  std::uint64_t digest_ = 0;
  UserLimits limits_;
  std::vector<Part> parts_;  // the first with a match decides
  std::string user_;         // empty unless a rule has its placeholder
  std::string client_id_;    // likewise
};
using RightsRef = std::shared_ptr<const Rights>;

}  // namespace skald::auth
