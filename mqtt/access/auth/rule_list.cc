#include "mqtt/access/auth/rule_list.h"

#include <absl/container/flat_hash_map.h>
#include <absl/hash/hash.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "mqtt/access/auth/filters.h"
#include "mqtt/access/auth/rights.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::auth {

/// A tree of the levels of the rules' filters, in which `+` stands for a level with a placeholder.
/// Below the root come the kind of rule, and then its group, which is empty for a rule about
/// topics.
class RuleTree {
 public:
  enum Kind : std::uint8_t { allowing, denying, widened };
  /// One search. Accepts positions below `best`, and lowers it.
  struct Walk {
    const RuleList::Search& search;
    absl::FunctionRef<bool(std::uint32_t position)> matches;
    std::uint32_t best = UINT32_MAX;
  };

  /// Requires: the positions come in order.
  void add(Kind kind, std::string_view filter, std::uint32_t position) {
    auto [group, rest] = group_and_filter(filter);
    std::uint32_t at = grow(0, kKinds[kind], position);
    bool is_cut = false;
    const auto step = [&](std::string_view level) {
      const bool varies = placeholders_in(level) != 0;
      at = grow(at, varies ? kAny : level, position);
      is_cut = varies && kind == widened;
    };
    step(group == "#" ? kAny : group);
    for (bool more = true; more && !is_cut;) {
      const std::string_view level = topic::next_level(rest, more);
      is_cut = kind == widened && placeholders_in(level) != 0;
      if (!is_cut) step(level);
    }
    if (is_cut) at = grow(at, "#", position);
    nodes_[at].rules.push_back(position);
  }

  void find(Kind kind, Walk& walk) const {
    const std::uint32_t top = child(0, kKinds[kind]);
    if (top == 0) return;
    const RuleList::Search& search = walk.search;
    if (!search.only_groups) visit(child(top, ""), search.filter, true, walk);
    if (search.group.empty()) return;
    for (const std::string_view group : {search.group, kAny})
      visit(child(top, group), search.filter, true, walk);
  }

 private:
  static constexpr std::string_view kAny = "+";
  static constexpr std::string_view kKinds[] = {"a", "d", "w"};

  struct Node {
    std::uint32_t first = 0;  // the lowest position here or below
    std::vector<std::uint32_t> rules{};
    std::vector<std::uint32_t> children{};  // in the order of `first`
  };

  /// Returns 0 if there is none.
  std::uint32_t child(std::uint32_t at, std::string_view level) const {
    const auto found = edges_.find(std::pair(at, absl::HashOf(level)));
    return found == edges_.end() ? 0 : found->second;
  }

  std::uint32_t grow(std::uint32_t at, std::string_view level, std::uint32_t position) {
    std::uint32_t& next = edges_[std::pair(at, absl::HashOf(level))];
    if (next == 0) {
      next = static_cast<std::uint32_t>(nodes_.size());
      nodes_[at].children.push_back(next);
      nodes_.push_back({position});
    }
    return next;
  }

  /// `rest` has the levels that remain of the searched filter, if there are `more`.
  void visit(std::uint32_t at, std::string_view rest, bool more, Walk& walk) const {
    if (at == 0 || nodes_[at].first >= walk.best) return;
    const bool takes_all = walk.search.by_overlap && more && rest == "#";
    for (const std::uint32_t position : nodes_[at].rules) {
      if ((more && !takes_all) || position >= walk.best) break;
      if (walk.matches(position)) walk.best = position;
    }
    if (nodes_[at].children.empty()) return;
    visit(child(at, "#"), {}, false, walk);
    if (!more) return;
    const std::string_view level = takes_all ? kAny : topic::next_level(rest, more);
    if (walk.search.by_overlap && level == "+") {
      for (const std::uint32_t one : nodes_[at].children) {
        if (nodes_[one].first >= walk.best) return;
        visit(one, rest, more, walk);
      }
      return;
    }
    visit(child(at, level), rest, more, walk);
    if (level != "+") visit(child(at, "+"), rest, more, walk);
  }

  std::vector<Node> nodes_{1};
  // By parent and hash of the level. A collision only adds rules to be tried.
  absl::flat_hash_map<std::pair<std::uint32_t, std::size_t>, std::uint32_t> edges_;
};

struct RuleList::Data {
  std::vector<Rule> rules;
  unsigned contents = 0;
  std::uint64_t digest = 0;
  std::optional<RuleTree> tree;
};

RuleList::RuleList(std::initializer_list<Rule> rules) {
  for (const Rule& rule : rules) push_back(rule);
}

void RuleList::push_back(Rule rule) {
  constexpr std::size_t kFewRules = 8;  // need no index
  if (data_.use_count() != 1) data_ = std::make_shared<Data>(data_ ? *data_ : Data{});
  auto& [rules, contents, digest, tree] = *data_;
  contents |= placeholders_in(rule.filter) | (names_group(rule.filter) ? kGroups : 0U) |
              (rule.conditions != Conditions{} ? kConditions : 0U);
  digest = absl::HashOf(digest, rule.deny, rule.literal, rule.filter, rule.conditions.qos);
  rules.push_back(std::move(rule));
  if (rules.size() <= kFewRules) return;
  auto at = static_cast<std::uint32_t>(tree ? rules.size() - 1 : 0);
  if (!tree) tree.emplace();
  for (; at < rules.size(); ++at) {
    const Rule& one = rules[at];
    tree->add(one.deny ? RuleTree::denying : RuleTree::allowing, one.filter, at);
    if (one.deny && placeholders_in(one.filter) != 0) tree->add(RuleTree::widened, one.filter, at);
  }
}

const Rule* RuleList::begin() const { return data_ ? data_->rules.data() : nullptr; }
std::size_t RuleList::size() const { return data_ ? data_->rules.size() : 0; }
unsigned RuleList::contents() const { return data_ ? data_->contents : 0; }
std::uint64_t RuleList::digest() const { return data_ ? data_->digest : 0; }

bool RuleList::operator==(const RuleList& other) const {
  return data_ == other.data_ || (digest() == other.digest() && std::ranges::equal(*this, other));
}

const Rule* RuleList::first(const Search& search, Matches matches) const {
  if (!data_) return nullptr;
  const std::vector<Rule>& rules = data_->rules;
  if (!data_->tree) {
    const auto found = std::ranges::find_if(
        rules, [&](const Rule& rule) { return rule.deny == search.deny && matches(rule); });
    return found == rules.end() ? nullptr : &*found;
  }
  const auto matches_at = [&](std::uint32_t position) { return matches(rules[position]); };
  RuleTree::Walk walk{search, matches_at};
  data_->tree->find(search.deny ? RuleTree::denying : RuleTree::allowing, walk);
  if (search.deny && search.widens) data_->tree->find(RuleTree::widened, walk);
  return walk.best < rules.size() ? &rules[walk.best] : nullptr;
}

}  // namespace skald::auth
