// Permissions of a client: rules as operators write them, and their compiled form.
//
// A rule allows or denies the topics that match a filter. Rules are grouped into sets, and the
// first set with a matching rule decides. Within a set, deny wins. A topic that matches no rule is
// refused.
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

/// The traits for which a rule holds. Only the rows of a database have such conditions.
struct Conditions {
  std::uint8_t qos = 0b111;  ///< a bit for each QoS
  std::optional<bool> retain{};
  std::uint32_t max_payload_bytes = UINT32_MAX;

  bool operator==(const Conditions&) const = default;
};

struct Rule {
  std::string filter;  // placeholders not yet replaced
  bool deny = false;
  /// EMQX's `eq`: the rule matches exactly this text. Wildcards and placeholders are ordinary
  /// characters.
  bool literal = false;
  std::string origin{};  // for operators: "role device", "acl:7"; empty: it came with the login
  std::string_view action{};  // as a role has written it; a string literal
  Conditions conditions{};

  bool operator==(const Rule&) const = default;
};

/// Rules are interpreted slightly differently depending on their source:
/// * Mosquitto ACL files: a subscription is allowed if it merely overlaps an allow rule. `topic`
///   lines have no placeholders. `pattern` lines are skipped if a name contains `+` or `#`. A
///   pattern with `%u` is skipped for anonymous clients.
/// * Tokens and services: the placeholders are only `${clientid}` and `${username}`, as in EMQX.
/// * Roles: subscribe rules do not affect which messages a client may receive.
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
  std::vector<Rule> publish{};
  std::vector<Rule> subscribe{};
  std::vector<Rule> receive{};
  /// Patterns of the client ids that a role allows; see fits_client_id().
  std::vector<std::string> client_ids{};
  UserLimits limits{};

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
/// True if the rules depend on the client id, so that clients of the same user may have different
/// permissions.
bool depends_on_client(const RuleSet& rules, std::string_view client_id);

/// Compiled permissions. Immutable; created when a client connects and when the rules have changed.
class Rights {
 public:
  /// `version` is that of the directory with the rules. `serial` is unique among all Rights of the
  /// loop, so that a cache can tell them apart.
  Rights(std::span<const RuleSet* const> rules, std::string_view user, std::string_view client_id,
         std::uint64_t version, std::uint64_t serial);

  bool everything() const { return everything_; }
  bool has_conditions() const { return has_conditions_; }
  const UserLimits& limits() const { return limits_; }
  std::uint64_t version() const { return version_; }
  std::uint64_t serial() const { return serial_; }
  /// A hash of the compiled rules. Unlike version(), it stays when only the rules of others change.
  std::uint64_t digest() const { return digest_ + allows_rest_; }

  struct Verdict {
    bool allowed = false;
    /// The rule that has decided; null if none matches. Valid while the given rule sets live.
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

 private:
  /// A rule with its placeholders replaced.
  struct Entry {
    std::string filter;
    const Rule* rule = nullptr;
    bool deny = false;
    bool exact = false;       // it matches only a subscription to this very filter
    bool by_overlap = false;  // it allows every subscription that overlaps its filter
    bool names_group = false;
    Conditions conditions{};

    bool holds_for(const std::optional<Traits>& traits) const;
    bool matches_subscription(std::string_view subscription) const;
  };

  void add(Action action, const Rule& rule, Dialect dialect, std::string_view user,
           std::string_view client_id);
  template <class Matches>
  Verdict first(Action action, Matches matches, const std::optional<Traits>& traits = {}) const;
  Verdict check_subscription(std::string_view subscription,
                             const std::optional<Traits>& traits) const;

  bool everything_ = false;
  bool has_conditions_ = false;
  bool allows_rest_ = false;  // the verdict if no entry matches
  std::uint64_t version_;
  std::uint64_t serial_;
  std::uint64_t digest_ = 0;
  UserLimits limits_;
  std::array<std::vector<Entry>, 3> entries_;  // by Action; the first match decides
};
using RightsRef = std::shared_ptr<const Rights>;

}  // namespace skald::auth
