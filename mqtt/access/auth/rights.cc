#include "mqtt/access/auth/rights.h"

#include <absl/hash/hash.h>

#include <algorithm>

#include "config/filters.h"
#include "config/listener_topics.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/access/auth/placeholders.h"
#include "mqtt/protocol/codec/utf8.h"
#include "mqtt/protocol/topic/streams.h"

namespace skald::auth {

namespace {

using namespace std::string_view_literals;

struct Placeholder {
  enum Kind : std::uint8_t { none, client_id, user, unknown };
  std::string_view text{};
  Kind kind = none;
};
constexpr Placeholder kPlaceholders[] = {{"%c", Placeholder::client_id},
                                         {"%u", Placeholder::user},
                                         {"${clientid}", Placeholder::client_id},
                                         {"${username}", Placeholder::user},
                                         {"${", Placeholder::unknown}};

/// The placeholder with which `text` begins.
Placeholder placeholder_at(std::string_view text, Dialect dialect) {
  if (!text.starts_with('$') && (!text.starts_with('%') || dialect == Dialect::emqx)) return {};
  for (const Placeholder& one : kPlaceholders) {
    if (text.starts_with(one.text)) return one;
  }
  return {};
}

bool has_placeholder(std::string_view text, Placeholder::Kind kind, Dialect dialect) {
  for (; !text.empty(); text.remove_prefix(1)) {
    if (placeholder_at(text, dialect).kind == kind) return true;
  }
  return false;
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
std::optional<std::string> substituted(std::string_view filter, Dialect dialect,
                                       std::string_view user, std::string_view client_id,
                                       std::size_t& bad_at) {
  std::string out;
  for (std::size_t at = 0; at < filter.size();) {
    const std::string_view rest = filter.substr(at);
    const Placeholder found = placeholder_at(rest, dialect);
    if (found.kind == Placeholder::none) {
      out.push_back(rest.front());
      ++at;
      continue;
    }
    const std::string_view name = found.kind == Placeholder::client_id ? client_id : user;
    if (found.kind == Placeholder::unknown || !is_harmless(name, out.empty())) {
      bad_at = at;
      return std::nullopt;
    }
    out.append(name);  // placeholders inside a name are not replaced
    at += found.text.size();
  }
  return out;
}

/// Widens a deny rule whose placeholder at position `at` cannot be filled in. That level and all
/// later ones become `#`, and earlier levels with a placeholder become `+`.
std::string widened(std::string_view filter, Dialect dialect, std::size_t at) {
  const std::size_t slash = filter.substr(0, at).rfind('/');
  if (slash == std::string_view::npos) return "#";
  std::string out;
  std::string_view rest = filter.substr(0, slash);
  for (bool more = true; more;) {
    const std::string_view level = topic::next_level(rest, more);
    const bool varies = has_placeholder(level, Placeholder::client_id, dialect) ||
                        has_placeholder(level, Placeholder::user, dialect);
    out.append(varies ? "+"sv : level).append("/");
  }
  return out + "#";
}

/// Presence topics reveal which clients are online, and from where. So a rule allows these topics
/// only if it names them explicitly.
bool may_allow(std::string_view rule, std::string_view topic) {
  return !config::names_presence(topic) || config::names_presence(rule);
}

/// The group and the filter of a subscription or a rule. A missing filter is `#`.
std::pair<std::string_view, std::string_view> group_and_filter(std::string_view shared) {
  if (topic::is_stream(shared)) {
    const topic::StreamFilter parsed = topic::parse_stream(shared);
    return {parsed.name, parsed.filter.empty() ? "#"sv : parsed.filter};
  }
  if (!topic::is_shared(shared)) return {{}, shared};
  bool more = true;
  topic::next_level(shared, more);
  const std::string_view group = topic::next_level(shared, more);
  return {group, more ? shared : "#"sv};
}

}  // namespace

bool names_group(std::string_view filter) {
  return topic::is_shared(filter) || topic::is_stream(filter);
}

std::optional<std::string> with_names(std::string_view text, std::string_view user,
                                      std::string_view client_id) {
  std::size_t bad_at = 0;
  return substituted(text, Dialect::emqx, user, client_id, bad_at);
}

std::optional<std::string> mount_point_for(std::string_view pattern, std::string_view user,
                                           std::string_view client_id) {
  auto text = with_names(pattern, user, client_id);
  if (text && (text->size() > config::kMaxMountPointBytes || !codec::is_utf8(*text))) text.reset();
  return text;
}

bool has_unknown_placeholder(std::string_view text) {
  text.remove_prefix(std::min(text.find("${"), text.size()));
  return has_placeholder(text, Placeholder::unknown, Dialect::emqx);
}

std::string_view rule_problem(std::string_view filter, bool subscribes) {
  if (names_group(filter)) {
    if (!subscribes)
      return "only a rule about subscribing can name a group, queue or stream; name its topics";
    const auto [group, rest] = group_and_filter(filter);
    if (filter.starts_with(topic::kReplay) || (group.empty() && topic::is_stream(filter)))
      return "write $stream/NAME, or $stream/NAME/FILTER; that covers $replay/, too";
    if (group.empty() || rest.empty()) return "write $queue/NAME, or $share/NAME/FILTER";
  }
  const topic::Refusal refusal = topic::check_plain_filter(filter);
  return refusal == topic::Refusal::none ? std::string_view{} : topic::to_string(refusal);
}

std::string_view placeholder_problem(std::string_view filter, bool replaces) {
  if (has_unknown_placeholder(filter))
    return "the placeholders are ${username} or %u, and ${clientid} or %c";
  if (!replaces && filter.contains("${"))
    return "this kind of rule is taken literally; only a pattern has placeholders";
  return {};
}

std::vector<std::string> pieces_of_pattern(std::string_view pattern, std::string_view user) {
  std::vector<std::string> pieces(1);
  while (!pattern.empty()) {
    const Placeholder found = placeholder_at(pattern, Dialect::role);
    if (found.kind != Placeholder::none) {
      if (found.kind != Placeholder::user || user.empty()) return {};
      pieces.back().append(user);
    } else if (pattern.front() == '*') {
      pieces.emplace_back();
    } else {
      pieces.back().push_back(pattern.front());
    }
    pattern.remove_prefix(std::max<std::size_t>(found.text.size(), 1));
  }
  return pieces;
}

bool fits_client_id(std::string_view pattern, std::string_view user, std::string_view client_id) {
  const std::vector<std::string> pieces = pieces_of_pattern(pattern, user);
  if (pieces.size() <= 1) return !pieces.empty() && client_id == pieces.front();
  if (!client_id.starts_with(pieces.front())) return false;
  for (const std::string& piece : std::span(pieces).first(pieces.size() - 1)) {
    const std::size_t at = client_id.find(piece);
    if (at == std::string_view::npos) return false;
    client_id.remove_prefix(at + piece.size());
  }
  return client_id.ends_with(pieces.back());
}

bool depends_on_client(const RuleSet& rules, std::string_view client_id) {
  if (rules.dialect == Dialect::topic_lines) return false;
  if (rules.dialect == Dialect::pattern_lines && holds_wildcard(client_id)) return true;
  for (const auto* list : {&rules.publish, &rules.subscribe, &rules.receive}) {
    for (const Rule& rule : *list) {
      if (has_placeholder(rule.filter, Placeholder::client_id, rules.dialect)) return true;
    }
  }
  return false;
}

Rights::Rights(std::span<const RuleSet* const> rules, std::string_view user,
               std::string_view client_id, std::uint64_t version, std::uint64_t serial)
    : version_(version), serial_(serial) {
  for (const RuleSet* set : rules) limits_.complete(set->limits);
  for (const RuleSet* set : rules) {
    // Such a name gets nothing from patterns. It gets nothing from later sets either, because
    // otherwise it would escape the patterns that deny.
    const bool patterns = set->dialect == Dialect::pattern_lines;
    if (patterns && (holds_wildcard(user) || holds_wildcard(client_id))) {
      for (const Rule& rule : set->subscribe) {
        if (rule.deny && names_group(rule.filter))
          add(Action::subscribe, rule, set->dialect, user, client_id);
      }
      break;
    }
    allows_rest_ |= set->everything;
    for (const bool deny : {true, false}) {
      const auto add_all = [&](Action action, const std::vector<Rule>& list) {
        for (const Rule& rule : list) {
          if (rule.deny == deny) add(action, rule, set->dialect, user, client_id);
        }
      };
      add_all(Action::publish, set->publish);
      add_all(Action::subscribe, set->subscribe);
      add_all(Action::receive, set->receive);
      // Apply the deny rules for subscribing to deliveries, too. Otherwise a client could get the
      // denied messages by subscribing to a wider filter.
      if (deny && set->dialect != Dialect::role) add_all(Action::receive, set->subscribe);
    }
  }
  everything_ = allows_rest_ && std::ranges::all_of(entries_, std::ranges::empty);
}

void Rights::add(Action action, const Rule& rule, Dialect dialect, std::string_view user,
                 std::string_view client_id) {
  Entry entry{.filter = {},
              .rule = &rule,
              .deny = rule.deny,
              .exact = rule.literal && holds_wildcard(rule.filter),
              .by_overlap = dialect == Dialect::pattern_lines || dialect == Dialect::topic_lines,
              .names_group = names_group(rule.filter)};
  if (entry.names_group ? action != Action::subscribe : allows_rest_) return;
  // A literal rule is about one exact subscription. If it allows that, it also allows receiving.
  if (entry.exact && (action == Action::publish || (action == Action::receive && rule.deny)))
    return;
  entry.conditions = action == Action::publish ? rule.conditions : Conditions{rule.conditions.qos};
  has_conditions_ |= entry.conditions != Conditions{};
  std::size_t bad_at = 0;
  if (dialect == Dialect::topic_lines || rule.literal) {
    entry.filter = rule.filter;
  } else if (auto filter = substituted(rule.filter, dialect, user, client_id, bad_at)) {
    entry.filter = std::move(*filter);
  } else if (!rule.deny || (dialect == Dialect::pattern_lines && user.empty() &&
                            has_placeholder(rule.filter, Placeholder::user, dialect))) {
    return;
  } else {
    entry.filter = widened(rule.filter, dialect, bad_at);
  }
  digest_ =
      absl::HashOf(digest_, action, entry.deny, entry.exact, entry.filter, entry.conditions.qos);
  entries_[static_cast<std::size_t>(action)].push_back(std::move(entry));
}

bool Rights::Entry::holds_for(const std::optional<Traits>& traits) const {
  if (!traits) return !deny || conditions == Conditions{};
  return (conditions.qos >> static_cast<int>(traits->qos) & 1) != 0 &&
         conditions.retain.value_or(traits->retain) == traits->retain &&
         traits->payload_bytes <= conditions.max_payload_bytes;
}

template <class Matches>
Rights::Verdict Rights::first(Action action, Matches matches,
                              const std::optional<Traits>& traits) const {
  for (const Entry& entry : entries_[static_cast<std::size_t>(action)]) {
    if (entry.holds_for(traits) && matches(entry)) return {!entry.deny, entry.rule, action};
  }
  return {allows_rest_, nullptr, action};
}

/// A rule about topics matches a filter that it covers completely, or, if it allows in a Mosquitto
/// ACL file, merely overlaps. Forbidden topics of a granted filter are withheld at delivery. A
/// group rule is not asked at delivery, so it denies every filter that it overlaps.
bool Rights::Entry::matches_subscription(std::string_view subscription) const {
  const auto [group, wanted] = group_and_filter(subscription);
  if (names_group) {
    if (topic::is_stream(filter) != topic::is_stream(subscription)) return false;
    const auto [groups, topics] = group_and_filter(filter);
    if (exact) return groups == group && topics == wanted;
    if (group.empty() || (groups != group && !holds_wildcard(groups))) return false;
    return topics == "#" || (deny ? overlaps(topics, wanted) : covers(topics, wanted));
  }
  if (exact) return filter == wanted;
  if (deny) return covers(filter, wanted);
  return may_allow(filter, wanted) &&
         (by_overlap ? overlaps(filter, wanted) : covers(filter, wanted));
}

const Rule* Rights::denies_group(std::string_view subscription) const {
  if (!names_group(subscription)) return nullptr;
  const Verdict verdict = first(Action::subscribe, [&](const Entry& one) {
    return one.names_group && one.matches_subscription(subscription);
  });
  return verdict.allowed ? nullptr : verdict.rule;
}

Rights::Verdict Rights::check_subscription(std::string_view subscription,
                                           const std::optional<Traits>& traits) const {
  if (const Rule* rule = denies_group(subscription)) return {false, rule, Action::subscribe};
  bool by_group = false;
  const auto decides = [&](const Entry& one) {
    const bool matches = one.matches_subscription(subscription);
    by_group = matches && one.names_group;
    return matches;
  };
  const Verdict verdict = first(Action::subscribe, decides, traits);
  if (!verdict.allowed || !by_group) return verdict;
  // A group rule allows no topic, because the client chooses a group's filter. Refuse a member that
  // could receive nothing, so that the mistake shows.
  const Verdict receives = receives_any(group_and_filter(subscription).second);
  return receives.allowed ? verdict : receives;
}

Rights::Verdict Rights::receives_any(std::string_view filter) const {
  return first(Action::receive, [&](const Entry& one) {
    return one.deny ? covers(one.filter, filter) : overlaps(one.filter, filter);
  });
}

bool Rights::receives_all(std::string_view filter) const {
  const auto decides = [filter](const Entry& one) {
    return one.deny ? overlaps(one.filter, filter)
                    : covers(one.filter, filter) && may_allow(one.filter, filter);
  };
  return first(Action::receive, decides).allowed;
}

Rights::Verdict Rights::check(Action action, std::string_view topic,
                              std::optional<Traits> traits) const {
  if (action == Action::subscribe) return check_subscription(topic, traits);
  const auto decides = [topic](const Entry& one) {
    return topic::matches(one.filter, topic) && (one.deny || may_allow(one.filter, topic));
  };
  return first(action, decides, traits);
}

}  // namespace skald::auth
