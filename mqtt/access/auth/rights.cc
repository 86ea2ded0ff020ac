#include "mqtt/access/auth/rights.h"

#include <absl/hash/hash.h>

#include <algorithm>
#include <tuple>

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
  enum Kind : std::uint8_t {
    none,
    client_id = RuleList::kClientId,
    user = RuleList::kUser,
    unknown = RuleList::kUnknown
  };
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

unsigned placeholder_kinds(std::string_view text, Dialect dialect) {
  unsigned kinds = 0;
  for (; !text.empty(); text.remove_prefix(1)) kinds |= placeholder_at(text, dialect).kind;
  return kinds;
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
  out.reserve(filter.size() + user.size() + client_id.size());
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
    const bool varies = placeholder_kinds(level, dialect) != 0;
    out.append(varies ? "+"sv : level).append("/");
  }
  return out + "#";
}

/// Presence topics reveal which clients are online, and from where. So a rule allows these topics
/// only if it names them explicitly.
bool may_allow(std::string_view rule, std::string_view topic) {
  return !config::names_presence(topic) || config::names_presence(rule);
}

bool is_of_acl_file(Dialect dialect) {
  return dialect == Dialect::pattern_lines || dialect == Dialect::topic_lines;
}

/// Without `traits`, a rule with conditions holds only if it allows.
bool holds_for(const Rule& rule, Action action, const std::optional<Traits>& traits) {
  const Conditions conditions =
      action == Action::publish ? rule.conditions : Conditions{rule.conditions.qos};
  if (!traits) return !rule.deny || conditions == Conditions{};
  return (conditions.qos >> static_cast<int>(traits->qos) & 1) != 0 &&
         conditions.retain.value_or(traits->retain) == traits->retain &&
         traits->payload_bytes <= conditions.max_payload_bytes;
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

unsigned placeholders_in(std::string_view text) { return placeholder_kinds(text, Dialect::skald); }

bool has_unknown_placeholder(std::string_view text) {
  return text.contains("${") && (placeholders_in(text) & RuleList::kUnknown) != 0;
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

std::uint64_t RuleSet::digest() const {
  return absl::HashOf(dialect, publish.digest(), subscribe.digest(), receive.digest());
}

Rights::Rights(std::span<const RuleSet* const> rules, std::string_view user,
               std::string_view client_id, std::uint64_t version, std::uint64_t serial)
    : version_(version), serial_(serial) {
  for (const RuleSet* set : rules) limits_.complete(set->limits);
  for (const RuleSet* set : rules) {
    // Such a name gets nothing from patterns. It gets nothing from later sets either, because
    // otherwise it would escape the patterns that deny.
    const bool is_last = set->dialect == Dialect::pattern_lines &&
                         (holds_wildcard(user) || holds_wildcard(client_id));
    allows_rest_ |= set->everything && !is_last;
    Part part{{set->publish, set->subscribe, set->receive},
              set->dialect,
              allows_rest_ || is_last,
              is_last};
    if (part.only_groups ? (set->subscribe.contents() & RuleList::kGroups) != 0
                         : !std::ranges::all_of(part.lists, &RuleList::empty)) {
      for (const RuleList& list : part.lists) contents_ |= list.contents();
      digest_ = absl::HashOf(digest_, set->digest(), part.only_groups);
      parts_.push_back(std::move(part));
    }
    if (is_last) break;
  }
  everything_ = allows_rest_ && parts_.empty();
  widens_ = (contents_ & RuleList::kUnknown) != 0;
  const auto take = [this](RuleList::Content placeholder, std::string_view name) {
    if ((contents_ & placeholder) == 0) return std::string_view();
    widens_ |= !is_harmless(name, true);
    return name;
  };
  user_ = take(RuleList::kUser, user);
  client_id_ = take(RuleList::kClientId, client_id);
  digest_ = absl::HashOf(digest_, allows_rest_, user_, client_id_);
}

bool Rights::operator==(const Rights& other) const {
  const auto all = [](const Rights& one) {
    return std::tie(one.version_, one.allows_rest_, one.limits_, one.user_, one.client_id_,
                    one.parts_);
  };
  return all(*this) == all(other);
}

/// Fills in the client's names, and asks `matches` unless the rule does not apply.
bool Rights::try_rule(const Rule& rule, const Part& part, const Question& question,
                      Matches matches) const {
  const Action action = question.action;
  Entry entry{rule.filter, rule.deny, rule.literal && holds_wildcard(rule.filter),
              is_of_acl_file(part.dialect), names_group(rule.filter)};
  if (entry.names_group ? action != Action::subscribe : part.only_groups || question.only_groups)
    return false;
  // A literal rule is about one exact subscription. If it allows that, it also allows receiving.
  if (entry.exact && (action == Action::publish || (action == Action::receive && rule.deny)))
    return false;
  if (!holds_for(rule, action, question.traits)) return false;
  if (part.dialect == Dialect::topic_lines || rule.literal ||
      !(rule.filter.contains('%') || rule.filter.contains("${")))
    return matches(entry);
  std::size_t bad_at = 0;
  auto filter = substituted(rule.filter, part.dialect, user_, client_id_, bad_at);
  if (!filter) {
    if (!rule.deny || (part.dialect == Dialect::pattern_lines && user_.empty() &&
                       (placeholders_in(rule.filter) & RuleList::kUser) != 0))
      return false;
    filter = widened(rule.filter, part.dialect, bad_at);
  }
  entry.filter = *filter;
  return matches(entry);
}

Rights::Verdict Rights::first(const Question& question, Matches matches) const {
  const Action action = question.action;
  const bool subscribes = action == Action::subscribe;
  RuleList::Search search{.filter = question.topic, .widens = widens_};
  if (subscribes) std::tie(search.group, search.filter) = group_and_filter(question.topic);
  for (const Part& part : parts_) {
    search.only_groups = part.only_groups || question.only_groups;
    const auto find = [&](Action list, bool deny) {
      search.deny = deny;
      search.by_overlap =
          deny ? question.denies_by_overlap
               : question.allows_by_overlap || (subscribes && is_of_acl_file(part.dialect));
      return part.lists[static_cast<std::size_t>(list)].first(
          search, [&](const Rule& rule) { return try_rule(rule, part, question, matches); });
    };
    const bool is_ordered = part.dialect == Dialect::role || part.dialect == Dialect::emqx;
    const Rule* rule = find(action, true);
    // Apply the deny rules for subscribing to deliveries, too. Otherwise a client could get the
    // denied messages by subscribing to a wider filter. A set of EMQX has them in both lists.
    if (rule == nullptr && action == Action::receive && !is_ordered)
      rule = find(Action::subscribe, true);
    if ((rule == nullptr || is_ordered) && !part.only_denials) {
      const Rule* const allowing = find(action, false);
      if (rule == nullptr || (allowing != nullptr && allowing < rule)) rule = allowing;
    }
    if (rule != nullptr) return {!rule->deny, rule, action};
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
  const Verdict verdict =
      first({Action::subscribe, subscription, {}, true, true},
            [&](const Entry& one) { return one.matches_subscription(subscription); });
  return verdict.allowed ? nullptr : verdict.rule;
}

Rights::Verdict Rights::check_subscription(std::string_view subscription,
                                           const std::optional<Traits>& traits) const {
  if (const Rule* rule = denies_group(subscription)) return {false, rule, Action::subscribe};
  const Verdict verdict =
      first({Action::subscribe, subscription, traits, false, names_group(subscription)},
            [&](const Entry& one) { return one.matches_subscription(subscription); });
  if (!verdict.allowed || verdict.rule == nullptr || !names_group(verdict.rule->filter))
    return verdict;
  // A group rule allows no topic, because the client chooses a group's filter. Refuse a member that
  // could receive nothing, so that the mistake shows.
  const Verdict receives = receives_any(group_and_filter(subscription).second);
  return receives.allowed ? verdict : receives;
}

Rights::Verdict Rights::receives_any(std::string_view filter) const {
  return first({.action = Action::receive, .topic = filter, .allows_by_overlap = true},
               [&](const Entry& one) {
                 return one.deny ? covers(one.filter, filter) : overlaps(one.filter, filter);
               });
}

bool Rights::receives_all(std::string_view filter) const {
  const auto decides = [filter](const Entry& one) {
    return one.deny ? overlaps(one.filter, filter)
                    : covers(one.filter, filter) && may_allow(one.filter, filter);
  };
  return first({.action = Action::receive, .topic = filter, .denies_by_overlap = true}, decides)
      .allowed;
}

Rights::Verdict Rights::check(Action action, std::string_view topic,
                              std::optional<Traits> traits) const {
  if (action == Action::subscribe) return check_subscription(topic, traits);
  const auto decides = [topic](const Entry& one) {
    return topic::matches(one.filter, topic) && (one.deny || may_allow(one.filter, topic));
  };
  return first({action, topic, traits}, decides);
}

codec::QoS Rights::limit(Action action, std::string_view topic, codec::QoS qos) const {
  using codec::QoS;
  if (!has_conditions()) return qos;
  for (const QoS most : {QoS::exactly_once, QoS::at_least_once}) {
    if (check(action, topic, Traits{most}).allowed) return std::min(qos, most);
  }
  return allows(action, topic) ? QoS::at_most_once : qos;
}

}  // namespace skald::auth
