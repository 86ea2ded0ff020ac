#include "mqtt/access/auth/role.h"

#include <algorithm>
#include <charconv>

#include "config/base/release.h"
#include "config/base/text.h"
#include "config/base/units.h"
#include "config/keys.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::auth {

namespace {

struct RoleAction {
  std::string_view name;
  bool publish = false;
  bool subscribe = false;
  bool receive = false;
  bool literal = false;
};
constexpr RoleAction kRoleActions[] = {
    {.name = "all", .publish = true, .subscribe = true, .receive = true},
    {.name = "publish", .publish = true},
    {.name = "subscribe", .subscribe = true, .receive = true},
    {.name = "receive", .receive = true},
    {.name = "subscribe-pattern", .subscribe = true},
    {.name = "subscribe-literal", .subscribe = true, .literal = true}};

bool is_limit(std::string_view line) {
  const std::vector<std::string_view> words = words_of(line);
  return !words.empty() && words[0] == "limit";
}

/// Returns what is wrong with the line `limit NAME NUMBER`, or an empty string.
std::string_view add_limit(const std::vector<std::string_view>& words, UserLimits& limits) {
  constexpr std::uint64_t kMost = std::uint64_t{1} << 36;
  if (words.size() != 3 || (words[1] != kStoredBytesLimit && words[1] != kDelayedMessagesLimit))
    return "write limit stored-bytes-per-second SIZE, or limit delayed-messages NUMBER";
  const bool is_size = words[1] == kStoredBytesLimit;
  std::uint64_t& limit = is_size ? limits.stored_bytes_per_second : limits.delayed_messages;
  if (limit != 0) return "the role has this limit already";
  if (std::from_chars(words[2].begin(), words[2].end(), limit).ptr != words[2].end())
    limit = static_cast<std::uint64_t>(quantity_in(words[2], is_size ? "bytes" : "").value_or(0));
  if (limit > 0 && limit <= kMost) return {};
  return is_size ? "the size is from 1 to 64GiB, such as 20000 or 20KiB"
                 : "the number is from 1 to 68719476736";
}

Result<RuleSet> parse_rules(std::string_view text, const std::string& origin, bool is_new) {
  if (pieces_of(text, '\n').empty())
    return Error{"a role needs a rule, such as \"allow publish sensors/%u/#\""};
  RuleSet set{.dialect = Dialect::role};
  for (const std::string_view line : pieces_of(text, '\n')) {
    const auto wrong = [line](std::string_view why) {
      return Error{"the rule \"" + config::escaped(line) + "\": " + std::string(why)};
    };
    const std::vector<std::string_view> words = words_of(line);
    if (is_limit(line)) {
      const std::string_view problem = add_limit(words, set.limits);
      if (!problem.empty()) return wrong(problem);
      continue;
    }
    if (words.size() < 3 || (words[0] != "allow" && words[0] != "deny")) {
      return wrong("write allow or deny, an action, and a topic filter");
    }
    const std::string filter(line.substr(words[2].data() - line.data()));
    if (words[1] == "client-id") {
      if (words[0] == "deny" || (placeholders_in(filter) & ~RuleList::kUser) != 0) {
        return wrong("write allow client-id PATTERN, with %u for the user and * for any text");
      }
      set.client_ids.push_back(filter);
      continue;
    }
    const auto* action = std::ranges::find(kRoleActions, words[1], &RoleAction::name);
    if (action == std::end(kRoleActions)) {
      return wrong(
          "the actions are publish, subscribe, all, receive, subscribe-pattern, "
          "subscribe-literal and client-id");
    }
    const Rule rule{filter, words[0] == "deny", action->literal, origin, action->name};
    std::string_view problem = rule_problem(filter, action->subscribe);
    if (problem.empty() && is_new) problem = placeholder_problem(filter, !action->literal);
    if (!problem.empty()) return wrong(problem);
    if (action->publish) set.publish.push_back(rule);
    if (action->subscribe) set.subscribe.push_back(rule);
    if (action->receive) set.receive.push_back(rule);
  }
  return set;
}

}  // namespace

Status check_level_of_role(std::string_view text, std::uint32_t level) {
  if (allows(level, Feature::role_limits) || std::ranges::none_of(pieces_of(text, '\n'), is_limit))
    return {};
  return Error{rule_of(Feature::role_limits).refusal};
}

Result<RuleSet> parse_role(std::string_view text) { return parse_rules(text, "", true); }

std::optional<RuleSet> read_role(std::string_view name, std::string_view text) {
  auto set = parse_rules(text, "role " + std::string(name), false);
  return set ? std::optional(std::move(*set)) : std::nullopt;
}

}  // namespace skald::auth
