#include "mqtt/access/auth/given_rules.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skald::auth {

namespace {

constexpr std::string_view kLiteral = "eq ";
const RuleSet kNoRules{.dialect = Dialect::emqx};

/// Makes a rule from a topic in EMQX's syntax. Returns nothing if the topic has a placeholder that
/// Skald does not know.
std::optional<Rule> rule_of(std::string_view topic, bool deny) {
  if (topic.starts_with(kLiteral)) {
    return Rule{
        .filter = std::string(topic.substr(kLiteral.size())), .deny = deny, .literal = true};
  }
  if (has_unknown_placeholder(topic)) return std::nullopt;
  return Rule{.filter = std::string(topic), .deny = deny};
}

void add_to(RuleSet& set, std::string_view action, const Rule& rule) {
  if (action != "subscribe") set.publish.push_back(rule);
  if (action == "publish") return;
  set.subscribe.push_back(rule);
  set.receive.push_back(rule);
}

/// Reads permissions of the form {"pub": [...], "sub": [...], "all": [...]}.
Result<GivenRules> read_lists(const json_t* acl) {
  constexpr std::array<std::pair<const char*, std::string_view>, 3> kLists = {
      {{"pub", "publish"}, {"sub", "subscribe"}, {"all", "all"}}};
  GivenRules given{.sets = {kNoRules}, .complete = true};
  const auto is_there = [acl](const auto& list) {
    return json_object_get(acl, list.first) != nullptr;
  };
  if (json_object_size(acl) > 0 && std::ranges::none_of(kLists, is_there)) {
    return Error{"has none of `pub`, `sub` and `all`"};
  }
  std::size_t count = 0;
  for (const auto& [name, action] : kLists) {
    const json_t* list = member_of(acl, name);
    if (list == nullptr) continue;
    if (!json_is_array(list)) return Error{"`pub`, `sub` and `all` must be lists"};
    for (std::size_t i = 0; i < json_array_size(list); ++i) {
      if (++count > kMaxGivenRules) return Error{"too many permissions"};
      const std::optional<Rule> rule = rule_of(text_of(json_array_get(list, i)), false);
      if (!rule) continue;
      if (!rule_problem(rule->filter, action != "publish").empty())
        return Error{"not a topic filter: " + rule->filter};
      add_to(given.sets.front(), action, *rule);
    }
  }
  return given;
}

/// True if the rule has a condition that Skald does not check.
bool is_conditional(const json_t* rule) {
  constexpr std::array<std::string_view, 3> kKnown = {"permission", "action", "topic"};
  const char* name = nullptr;
  json_t* value = nullptr;
  json_object_foreach(const_cast<json_t*>(rule), name, value) {
    if (std::find(kKnown.begin(), kKnown.end(), name) == kKnown.end()) return true;
  }
  return false;
}

bool is_emqx_action(std::string_view action) {
  return action == "publish" || action == "subscribe" || action == "all";
}

/// Reads permissions of the form [{"permission": ..., "action": ..., "topic": ...}, ...].
Result<GivenRules> read_rules(const json_t* acl) {
  if (json_array_size(acl) > kMaxGivenRules) return Error{"too many permissions"};
  GivenRules given{.sets = {kNoRules}, .complete = false};
  for (std::size_t i = 0; i < json_array_size(acl); ++i) {
    const json_t* rule = json_array_get(acl, i);
    const auto text = [rule](const char* name) { return text_of(json_object_get(rule, name)); };
    const bool is_ignored = text("permission") == "allow" && is_emqx_action(text("action")) &&
                            (is_conditional(rule) || !rule_of(text("topic"), false));
    if (is_ignored) continue;
    SKALD_RETURN_IF_ERROR(
        add_emqx_rule(given, text("permission"), text("action"), text("topic"), Conditions{}));
  }
  return given;
}

}  // namespace

Status add_emqx_rule(GivenRules& given, std::string_view permission, std::string_view action,
                     std::string_view topic, const Conditions& conditions) {
  if (permission != "allow" && permission != "deny")
    return Error{"`permission` must be allow or deny"};
  if (!is_emqx_action(action)) return Error{"`action` must be publish, subscribe or all"};
  std::optional<Rule> rule = rule_of(topic, permission == "deny");
  if (!rule) return Error{"its `topic` has an unknown placeholder"};
  if (!rule_problem(rule->filter, action != "publish").empty())
    return Error{"not a topic filter: " + rule->filter};
  rule->conditions = conditions;
  add_to(given.sets.back(), action, *rule);
  return {};
}

Result<GivenRulesRef> read_given_rules(const json_t* acl) {
  if (!json_is_object(acl) && !json_is_array(acl)) return Error{"must be an object or a list"};
  Result<GivenRules> given = json_is_object(acl) ? read_lists(acl) : read_rules(acl);
  SKALD_RETURN_IF_ERROR(given);
  return GivenRulesRef(std::make_shared<const GivenRules>(std::move(*given)));
}

}  // namespace skald::auth
