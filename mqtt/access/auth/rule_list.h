// A list of rules about one action, with an index that finds the first match among thousands.
//
// A plain value, whose copies share rules and index; other threads may read them. It holds no
// client's names, so all clients of a role use the same list. rights.h says what the rules mean.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skald::auth {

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

class RuleList {
 public:
  /// The bits of contents(): some rule has such a placeholder, names a group, or has conditions.
  enum Content : unsigned { kUser = 1, kClientId = 2, kUnknown = 4, kGroups = 8, kConditions = 16 };
  /// The rules that may match: those whose filter covers `filter`, whatever their placeholders
  /// stand for.
  struct Search {
    std::string_view filter;
    std::string_view group{};  ///< if set, also the rules about this group or stream
    bool only_groups = false;
    bool deny = false;        ///< the rules that deny, or else those that allow
    bool by_overlap = false;  ///< also those that merely overlap `filter`
    bool widens = false;      ///< a name is unsafe, so a placeholder may stand for `#`
  };
  using Matches = absl::FunctionRef<bool(const Rule&)>;

  RuleList() = default;
  RuleList(std::initializer_list<Rule> rules);

  void push_back(Rule rule);
  const Rule* begin() const;
  const Rule* end() const { return begin() + size(); }
  std::size_t size() const;
  bool empty() const { return !data_; }
  unsigned contents() const;
  std::uint64_t digest() const;
  /// The first rule that `matches` accepts, or null. It may skip the rules outside of `search`.
  const Rule* first(const Search& search, Matches matches) const;

  bool operator==(const RuleList& other) const;

 private:
  struct Data;

  std::shared_ptr<Data> data_;
};

}  // namespace skald::auth
