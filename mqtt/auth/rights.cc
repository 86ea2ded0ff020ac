#include "mqtt/auth/rights.h"

#include <algorithm>

#include "config/filters.h"
#include "mqtt/auth/filters.h"
#include "mqtt/topic/topic.h"

namespace skald::auth {

namespace {

using namespace std::string_view_literals;

/// The placeholders for the client id and the user name in one rule syntax, such as `%c` and `%u`.
struct Placeholders {
  std::string_view client_id;
  std::string_view user;

  bool occur_in(std::string_view text) const {
    return text.find(client_id) != std::string_view::npos ||
           text.find(user) != std::string_view::npos;
  }
};

Placeholders placeholders_of(Dialect dialect) {
  if (dialect == Dialect::emqx) return {kEmqxClientId, kEmqxUserName};
  return {"%c", "%u"};
}

bool holds_wildcard(std::string_view name) {
  return name.find_first_of("+#") != std::string_view::npos;
}

/// True if the name is a single topic level without special characters.
bool is_harmless(std::string_view name, bool at_start) {
  if (name.empty() || name.find_first_of("+#/\0"sv) != std::string_view::npos) return false;
  return !at_start || !name.starts_with('$');
}

/// Replaces the filter's placeholders by the user name and client id. If a name is unsafe to
/// insert, returns nothing and sets `bad_at` to the placeholder's position.
std::optional<std::string> substituted(std::string_view filter, const Placeholders& marks,
                                       std::string_view user, std::string_view client_id,
                                       std::size_t& bad_at) {
  std::string out;
  for (std::size_t at = 0; at < filter.size();) {
    const std::string_view rest = filter.substr(at);
    const bool is_client = rest.starts_with(marks.client_id);
    if (!is_client && !rest.starts_with(marks.user)) {
      out.push_back(rest.front());
      ++at;
      continue;
    }
    const std::string_view name = is_client ? client_id : user;
    if (!is_harmless(name, out.empty())) {
      bad_at = at;
      return std::nullopt;
    }
    out.append(name);  // placeholders inside a name are not replaced
    at += (is_client ? marks.client_id : marks.user).size();
  }
  return out;
}

/// Widens a deny rule whose placeholder at position `at` cannot be filled in. That level and all
/// later ones become `#`, and earlier levels with a placeholder become `+`.
std::string widened(std::string_view filter, const Placeholders& marks, std::size_t at) {
  const std::size_t slash = filter.substr(0, at).rfind('/');
  if (slash == std::string_view::npos) return "#";
  std::string out;
  std::string_view rest = filter.substr(0, slash);
  for (bool more = true; more;) {
    const std::string_view level = topic::next_level(rest, more);
    out.append(marks.occur_in(level) ? "+"sv : level).append("/");
  }
  return out + "#";
}

/// Presence topics reveal which clients are online, and from where. So a rule allows these topics
/// only if it names them explicitly.
bool may_allow(std::string_view rule, std::string_view topic) {
  return !config::names_presence(topic) || config::names_presence(rule);
}

}  // namespace

std::string_view rule_problem(std::string_view filter) {
  if (topic::is_shared(filter))
    return "rules are about topics: leave $share/<group>/ out; for a queue, name its topic filter";
  const topic::Refusal refusal = topic::check_plain_filter(filter);
  return refusal == topic::Refusal::none ? std::string_view{} : topic::to_string(refusal);
}

bool depends_on_client(const RuleSet& rules, std::string_view client_id) {
  if (rules.dialect == Dialect::topic_lines) return false;
  if (rules.dialect == Dialect::pattern_lines && holds_wildcard(client_id)) return true;
  const std::string_view mark = placeholders_of(rules.dialect).client_id;
  for (const auto* list : {&rules.publish, &rules.subscribe, &rules.receive}) {
    for (const Rule& rule : *list) {
      if (rule.filter.find(mark) != std::string::npos) return true;
    }
  }
  return false;
}

Rights::Rights(std::span<const RuleSet* const> rules, std::string_view user,
               std::string_view client_id, std::uint64_t version, std::uint64_t serial)
    : version_(version), serial_(serial) {
  for (const RuleSet* set : rules) {
    everything_ |= set->everything;
    const bool patterns = set->dialect == Dialect::pattern_lines;
    if (patterns && (holds_wildcard(user) || holds_wildcard(client_id))) continue;
    const auto made = [&](const std::vector<Rule>& list) {
      return compiled(list, set->dialect, user, client_id);
    };
    Stage stage{.by_overlap = patterns || set->dialect == Dialect::topic_lines,
                .publish = made(set->publish),
                .subscribe = made(set->subscribe),
                .receive = made(set->receive)};
    // Apply the deny rules for subscribing to deliveries, too. Otherwise a client could get the
    // denied messages by subscribing to a wider filter.
    if (set->dialect != Dialect::role) {
      stage.receive.deny.insert(stage.receive.deny.end(), stage.subscribe.deny.begin(),
                                stage.subscribe.deny.end());
    }
    // A literal rule allows a subscription to one exact filter. Also allow receiving every message
    // that matches that filter.
    stage.receive.allow.insert(stage.receive.allow.end(), stage.receive.allow_exactly.begin(),
                               stage.receive.allow_exactly.end());
    stages_.push_back(std::move(stage));
  }
}

Rights::Filters Rights::compiled(const std::vector<Rule>& rules, Dialect dialect,
                                 std::string_view user, std::string_view client_id) {
  const Placeholders marks = placeholders_of(dialect);
  Filters made;
  for (const Rule& rule : rules) {
    if (rule.literal && holds_wildcard(rule.filter)) {
      (rule.deny ? made.deny_exactly : made.allow_exactly).push_back(rule.filter);
      continue;
    }
    std::optional<std::string> filter = rule.filter;
    if (dialect != Dialect::topic_lines && !rule.literal) {
      const bool about_users = rule.filter.find(marks.user) != std::string::npos;
      if (dialect == Dialect::pattern_lines && user.empty() && about_users) continue;
      std::size_t bad_at = 0;
      filter = substituted(rule.filter, marks, user, client_id, bad_at);
      if (!filter && !rule.deny) continue;
      if (!filter) filter = widened(rule.filter, marks, bad_at);
    }
    (rule.deny ? made.deny : made.allow).push_back(std::move(*filter));
  }
  return made;
}

bool Rights::matched(Filters Stage::*filters, std::string_view topic) const {
  const auto matches = [topic](const std::string& filter) { return topic::matches(filter, topic); };
  const auto allows = [&](const std::string& one) { return matches(one) && may_allow(one, topic); };
  for (const Stage& stage : stages_) {
    if (std::ranges::any_of((stage.*filters).deny, matches)) return false;
    if (std::ranges::any_of((stage.*filters).allow, allows)) return true;
  }
  return false;
}

/// A filter that a deny rule covers completely is refused. Otherwise it is granted if an allow rule
/// covers it, or, for Mosquitto ACL files, merely overlaps it. A granted filter may still match
/// forbidden topics; those messages are withheld at delivery.
bool Rights::may_subscribe(std::string_view filter) const {
  for (const Stage& stage : stages_) {
    const Filters& rules = stage.subscribe;
    const auto equals = [filter](const std::string& one) { return one == filter; };
    const auto denies = [filter](const std::string& one) { return covers(one, filter); };
    const auto allows = [filter, &stage](const std::string& one) {
      return may_allow(one, filter) &&
             (stage.by_overlap ? overlaps(one, filter) : covers(one, filter));
    };
    if (std::ranges::any_of(rules.deny, denies)) return false;
    if (std::ranges::any_of(rules.deny_exactly, equals)) return false;
    if (std::ranges::any_of(rules.allow, allows)) return true;
    if (std::ranges::any_of(rules.allow_exactly, equals)) return true;
  }
  return false;
}

bool Rights::receives_all(std::string_view filter) const {
  const auto denies = [filter](const std::string& one) { return overlaps(one, filter); };
  const auto allows = [filter](const std::string& one) {
    return covers(one, filter) && may_allow(one, filter);
  };
  if (everything_) return true;
  for (const Stage& stage : stages_) {
    if (std::ranges::any_of(stage.receive.deny, denies)) return false;
    if (std::ranges::any_of(stage.receive.allow, allows)) return true;
  }
  return false;
}

bool Rights::allows(Action action, std::string_view topic) const {
  if (everything_) return true;
  switch (action) {
    case Action::publish:
      return matched(&Stage::publish, topic);
    case Action::subscribe:
      return may_subscribe(topic);
    case Action::receive:
      return matched(&Stage::receive, topic);
  }
  return false;
}

}  // namespace skald::auth
