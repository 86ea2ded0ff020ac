// Permissions of a client: rules as operators write them, and their compiled form.
//
// A rule allows or denies the topics that match a filter. Rules are grouped into sets, and the
// first set with a matching rule decides. Within a set, deny wins. A topic that matches no rule is
// refused.
//
// `%c` and `%u` stand for the client id and the user name. A name is unsafe if it is empty,
// contains `+`, `#`, `/` or NUL, or would make the filter begin with `$`. With an unsafe name, an
// allow rule matches nothing, and a deny rule matches everything from the placeholder's level down.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skald::auth {

enum class Action : std::uint8_t { publish, subscribe, receive };

struct Rule {
  std::string filter;  // without $share/; placeholders not yet replaced
  bool deny = false;
  /// EMQX's `eq`: the rule matches exactly this text. Wildcards and placeholders are ordinary
  /// characters.
  bool literal = false;

  bool operator==(const Rule&) const = default;
};

/// Rules are interpreted slightly differently depending on their source:
/// * Mosquitto ACL files: a subscription is allowed if it merely overlaps an allow rule. `topic`
///   lines have no placeholders. `pattern` lines are skipped if a name contains `+` or `#`. A
///   pattern with `%u` is skipped for anonymous clients.
/// * Tokens and services: the placeholders are EMQX's `${clientid}` and `${username}` instead of
///   `%c` and `%u`.
/// * Roles: subscribe rules do not affect which messages a client may receive.
enum class Dialect : std::uint8_t { skald, topic_lines, pattern_lines, emqx, role };

struct RuleSet {
  bool everything = false;  // no restrictions
  Dialect dialect = Dialect::skald;
  std::vector<Rule> publish{};
  std::vector<Rule> subscribe{};
  std::vector<Rule> receive{};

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

inline constexpr std::string_view kEmqxClientId = "${clientid}";
inline constexpr std::string_view kEmqxUserName = "${username}";

/// Returns the reason why `filter` is not valid in a rule, or an empty string if it is valid.
std::string_view rule_problem(std::string_view filter);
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
  std::uint64_t version() const { return version_; }
  std::uint64_t serial() const { return serial_; }

  /// True if the rules allow the action. `topic` is a topic name or, for Action::subscribe, a
  /// filter without $share/.
  bool allows(Action action, std::string_view topic) const;
  /// True if the client may receive every topic that matches the filter.
  bool receives_all(std::string_view filter) const;

 private:
  struct Filters {
    std::vector<std::string> allow;
    std::vector<std::string> deny;
    // Literal rules that contain wildcards. They apply only to subscriptions to exactly these
    // filters.
    std::vector<std::string> allow_exactly;
    std::vector<std::string> deny_exactly;
  };
  /// The compiled form of one RuleSet.
  struct Stage {
    bool by_overlap = false;
    Filters publish;
    Filters subscribe;
    Filters receive;
  };

  static Filters compiled(const std::vector<Rule>& rules, Dialect dialect, std::string_view user,
                          std::string_view client_id);
  bool matched(Filters Stage::*filters, std::string_view topic) const;
  bool may_subscribe(std::string_view filter) const;

  bool everything_ = false;
  std::uint64_t version_;
  std::uint64_t serial_;
  std::vector<Stage> stages_;
};
using RightsRef = std::shared_ptr<const Rights>;

}  // namespace skald::auth
