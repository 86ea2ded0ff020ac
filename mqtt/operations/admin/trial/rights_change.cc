#include "mqtt/operations/admin/trial/rights_change.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <set>

#include "config/base/text.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/operations/admin/operations/trial.h"
#include "mqtt/protocol/topic/streams.h"

namespace skald::admin {
namespace {

/// The filters of the rules about receiving that only one of the policies has. If the rules differ
/// only in their order, those of all.
std::vector<std::string> changed_filters(const auth::Policy& before, const auth::Policy& after) {
  using Rules = std::set<std::pair<std::string_view, bool>>;
  const auto rules_of = [](const auth::Policy& policy) {
    Rules all;
    for (const auth::RuleSet* set : policy.sets) {
      for (const auth::Rule& rule : set->receive) all.emplace(rule.filter, rule.deny);
    }
    return all;
  };
  const Rules old = rules_of(before);
  Rules changed;
  std::ranges::set_symmetric_difference(old, rules_of(after),
                                        std::inserter(changed, changed.end()));
  std::vector<std::string> filters;
  for (const auto& rule : changed.empty() ? old : changed) filters.emplace_back(rule.first);
  return filters;
}

/// Topics that both filters match, with a level that no rule names in place of each wildcard. In
/// place of `#` they have no level, one, or many. Requires: the filters overlap.
std::vector<std::string> topics_of_both(std::string_view a, std::string_view b) {
  constexpr std::string_view kAny = "\x01/";
  constexpr int kMany = 16;
  std::string topic;
  for (bool more_a = true, more_b = true; more_a && more_b;) {
    if (a == "#" && b == "#") break;
    const std::string_view one = a == "#" ? "+" : topic::next_level(a, more_a);
    const std::string_view other = b == "#" ? "+" : topic::next_level(b, more_b);
    const std::string_view level = one == "+" ? other : one;
    level == "+" ? topic.append(kAny) : topic.append(level).append("/");
  }
  std::vector<std::string> all;
  for (int levels = 0; levels <= (a == "#" && b == "#" ? kMany : 0); ++levels, topic += kAny) {
    if (topic.size() > 1 && (levels <= 1 || levels == kMany))
      all.push_back(topic.substr(0, topic.size() - 1));
  }
  return all;
}

}  // namespace

RightsChange::RightsChange(const auth::Directory& before, const auth::Directory& after,
                           const auth::Identity& identity, std::string_view client_id,
                           std::uint64_t now_ms, bool is_tolerated) {
  if (identity.is_own()) return;
  const auto look_at = [&](const std::string& key) {
    if (before.records()->find(key) != after.records()->find(key))
      subjects_.push_back(subject_of(key));
  };
  const auto look_at_first = [&](records::Kind kind) {
    after.records()->scan(records::key_of(kind), {}, [&](std::string_view name, auto) {
      look_at(records::key_of(kind, name));
      return false;
    });
  };
  look_at(auth::stored_user_key(identity.tenant, identity.user));
  const auth::Policy own = before.policy_of_user(identity);
  for (const std::string_view role : pieces_of(own.roles, ','))
    look_at(records::key_of(records::Kind::role, role));
  if (is_tolerated && !after.admits_anonymous(true)) look_at_first(records::Kind::user);
  is_shut_out_ = subjects_.empty() && own.roles != after.policy_of_user(identity).roles;
  if (is_shut_out_) look_at_first(records::Kind::role);
  if (subjects_.empty() || before.why_barred(identity, client_id) != nullptr ||
      auth::is_client_banned(*before.records(), identity.tenant, identity.user, client_id, now_ms))
    return;
  is_barred_ = after.why_barred(identity, client_id) != nullptr ||
               (is_tolerated && !after.admits_anonymous(true));
  if (is_barred_) return;
  const auth::Policy old = before.policy_of(identity), next = after.policy_of(identity);
  for (const auth::Policy* policy : {&old, &next}) {
    for (const auth::RuleSet* set : policy->sets)
      rules_ += set->publish.size() + set->receive.size();
  }
  old_.emplace(old.sets, identity.user, client_id, 0, 0);
  new_.emplace(next.sets, identity.user, client_id, 0, 0);
  if (old_->digest() == new_->digest()) {
    old_.reset();
    return;
  }
  filters_ = changed_filters(old, next);
  // These filters only suggest topics, which the compiled rights then judge.
  for (std::string& filter : filters_) {
    filter = absl::StrReplaceAll(filter, {{"%u", identity.user},
                                          {"${username}", identity.user},
                                          {"%c", std::string(client_id)},
                                          {"${clientid}", std::string(client_id)}});
  }
}

std::optional<RightsChange::Loss> RightsChange::of_login() const {
  return is_barred_ ? std::optional(Loss{subjects_.front()}) : std::nullopt;
}

std::optional<RightsChange::Loss> RightsChange::of_default_role() const {
  return is_shut_out_ ? std::optional(Loss{subjects_.front()}) : std::nullopt;
}

std::optional<RightsChange::Loss> RightsChange::of(auth::Action action,
                                                   std::string_view topic) const {
  if (!old_) return std::nullopt;
  const auth::Rights::Verdict was = old_->check(action, topic), is = new_->check(action, topic);
  if (!was.allowed || is.allowed) return std::nullopt;
  for (const auth::Rule* rule : {is.rule, was.rule}) {
    if (rule != nullptr && std::ranges::count(subjects_, rule->origin) > 0)
      return Loss{rule->origin, std::string(topic)};
  }
  return Loss{subjects_.front(), std::string(topic)};
}

std::optional<RightsChange::Loss> RightsChange::of_subscription(
    std::string_view subscription) const {
  std::optional<Loss> loss = of(auth::Action::subscribe, subscription);
  const std::string_view wanted = topic::topics_of(subscription);
  if (loss || !old_ || wanted.empty()) return loss;
  const auto try_within = [&](std::string_view filter) {
    for (const std::string& topic : topics_of_both(wanted, filter)) {
      if (!loss && topic::matches(wanted, topic)) loss = of(auth::Action::receive, topic);
    }
  };
  try_within(wanted);
  std::size_t tried = 0;
  for (const std::string& filter : filters_) {
    if (!loss && auth::overlaps(wanted, filter) && ++tried <= kRulesTriedMax) try_within(filter);
  }
  if (loss) loss->topic = subscription;
  return loss;
}

}  // namespace skald::admin
