// Fuzzes ACL files, password files and permission checks. The input is split at NUL bytes into the
// file, the user name, the client id, and then topics and filters.
//
// Oracles:
// * A reference matcher replaces placeholders level by level, and so detects a name that widens a
//   rule.
// * A topic that may be received may be subscribed to.
// * A subscription granted by a covering rule matches only allowed topics.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/auth/mosquitto_files.h"
#include "mqtt/access/auth/rights.h"
#include "mqtt/access/auth/stored_hash.h"
#include "mqtt/protocol/topic/topic.h"
#include "tests/fuzz/fault.h"

namespace skald::auth {
namespace {

constexpr std::size_t kQuestionsMax = 16;

std::vector<std::string_view> split(std::string_view text, char at) {
  std::vector<std::string_view> parts;
  for (std::size_t end; (end = text.find(at)) != std::string_view::npos;) {
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  parts.push_back(text);
  return parts;
}

struct Names {
  std::string_view user;
  std::string_view client;
};

/// Replaces %u and %c in one topic level. Returns nullopt if a name is unsafe to insert, for
/// example because it contains a slash.
std::optional<std::string> replaced(std::string_view level, bool first, const Names& names) {
  std::string out;
  while (!level.empty()) {
    const bool client = level.starts_with("%c") || level.starts_with("${clientid}");
    if (!client && !level.starts_with("%u") && !level.starts_with("${username}")) {
      out.push_back(level.front());
      level.remove_prefix(1);
      continue;
    }
    const std::string_view name = client ? names.client : names.user;
    if (name.empty() || name.find_first_of("+#/") != std::string_view::npos) return std::nullopt;
    if (first && out.empty() && name.front() == '$') return std::nullopt;
    out += name;
    level.remove_prefix(level.front() == '%' ? 2 : level.find('}') + 1);
  }
  return out;
}

enum class Answer : std::uint8_t { no, yes, void_rule };

/// Checks whether the rule matches the topic. Wildcards take effect only in the rule's own text,
/// not in a name that replaces %u or %c.
Answer asks(const Rule& rule, std::string_view topic, const Names& names) {
  const std::vector<std::string_view> wanted = split(rule.filter, '/');
  const std::vector<std::string_view> levels = split(topic, '/');
  bool matches = true;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const bool wild = wanted[i] == "+" || wanted[i] == "#";
    const std::optional<std::string> level = replaced(wanted[i], i == 0, names);
    if (!level) return Answer::void_rule;
    if (i == 0 && wild && topic.starts_with('$')) matches = false;
    if (wanted[i] == "#") return matches ? Answer::yes : Answer::no;
    if (i >= levels.size() || (!wild && *level != levels[i])) matches = false;
  }
  return matches && wanted.size() == levels.size() ? Answer::yes : Answer::no;
}

/// The combined verdict of the rules. `exact` is false if a deny rule could not be evaluated
/// because of an unsafe name. `allowed` may then be a false positive.
struct Verdict {
  bool allowed = false;
  bool denied = false;
  bool exact = true;

  bool is_decided() const { return allowed || denied || !exact; }
};

bool is_wild(std::string_view name) { return name.find_first_of("+#") != std::string_view::npos; }

void judge(const RuleList& rules, Dialect dialect, std::string_view topic, const Names& names,
           Verdict& verdict) {
  for (const Rule& rule : rules) {
    if (topic::is_shared(rule.filter)) continue;  // a group rule is not about topics
    const bool names_user = rule.filter.contains("%u") || rule.filter.contains("${username}");
    if (dialect == Dialect::pattern_lines && names.user.empty() && names_user) continue;
    const Answer answer = dialect != Dialect::topic_lines      ? asks(rule, topic, names)
                          : topic::matches(rule.filter, topic) ? Answer::yes
                                                               : Answer::no;
    if (answer == Answer::void_rule && rule.deny) verdict.exact = false;
    if (answer != Answer::yes) continue;
    (rule.deny ? verdict.denied : verdict.allowed) = true;
  }
}

class Requester {
 public:
  Requester(std::vector<const RuleSet*> rules, Names names)
      : rules_(std::move(rules)), names_(names), rights_(rules_, names.user, names.client, 1, 1) {}

  void topic(std::string_view topic) const {
    compare(Action::publish, topic, verdict(&RuleSet::publish, topic));
    compare(Action::receive, topic, verdict(&RuleSet::receive, topic));
  }

  void subscription(std::string_view filter, std::string_view topic, bool by_overlap) const {
    if (!topic::matches(filter, topic)) return;
    const bool granted = rights_.allows(Action::subscribe, filter);
    if (by_overlap && rights_.allows(Action::receive, topic) && !granted) {
      fuzz::fault("a subscription refused that has something to receive");
    }
    const Verdict rules = verdict(&RuleSet::subscribe, topic);
    if (granted && !by_overlap && rules.exact && !rules.allowed && !rules.denied) {
      fuzz::fault("a subscription granted that is wider than the rules");
    }
  }

 private:
  Verdict verdict(RuleList RuleSet::* list, std::string_view topic) const {
    Verdict verdict;
    for (const RuleSet* set : rules_) {
      if (verdict.is_decided()) break;
      const bool patterns = set->dialect == Dialect::pattern_lines;
      if (patterns && (is_wild(names_.user) || is_wild(names_.client))) continue;
      judge(set->*list, set->dialect, topic, names_, verdict);
    }
    return verdict;
  }

  void compare(Action action, std::string_view topic, const Verdict& verdict) const {
    const bool allowed = rights_.allows(action, topic);
    if (verdict.exact && allowed && !verdict.allowed) fuzz::fault("allowed by no rule");
    if (allowed && verdict.denied) fuzz::fault("allowed against a rule that denies");
    if (verdict.exact && allowed != (verdict.allowed && !verdict.denied)) {
      fuzz::fault("refused what is allowed");
    }
  }

  const std::vector<const RuleSet*> rules_;
  const Names names_;
  const Rights rights_;
};

void ask(const AccessList& list, const Names& names, const std::vector<std::string_view>& texts,
         bool by_overlap) {
  std::vector<RuleSet> sets{list.anonymous, list.everyone};
  if (const auto user = list.users.find(names.user); user != list.users.end()) {
    sets[0] = user->second.rules;
  }
  std::vector<const RuleSet*> rules;
  for (RuleSet& set : sets) {
    if (!by_overlap) set.dialect = Dialect::skald;
    rules.push_back(&set);
  }
  const Requester requester(std::move(rules), names);
  for (const std::string_view text : texts) {
    if (topic::check_name(text) != topic::Refusal::none) continue;
    requester.topic(text);
    for (const std::string_view filter : texts) {
      if (names_group(filter) || !topic::parse_filter(filter).ok()) continue;
      requester.subscription(filter, text, by_overlap);
    }
  }
}

void check_message(const std::string& message) {
  if (message.empty()) fuzz::fault("refused without a word");
  const auto hostile = [](char c) { return static_cast<unsigned char>(c) < 0x20 && c != '\n'; };
  if (std::any_of(message.begin(), message.end(), hostile)) fuzz::fault("control characters");
}

void check(std::string_view input) {
  std::vector<std::string_view> parts = split(input, '\0');
  parts.resize(std::clamp<std::size_t>(parts.size(), 3, 3 + kQuestionsMax));
  const auto accounts = parse_password_file("passwords", parts[0]);
  if (!accounts) check_message(accounts.error().message);
  if (const Result<PasswordHash> hash = read_stored_hash(parts[0], parts[1], parts[2])) {
    const Result<PasswordHash> again = PasswordHash::parse(hash->text());
    if (!again || *again != *hash) fuzz::fault("the text of a hash is read differently");
  }
  const Result<AccessList> list = parse_acl_file("acl", parts[0]);
  if (!list) return check_message(list.error().message);
  const Names names{parts[1], parts[2]};
  parts.erase(parts.begin(), parts.begin() + 3);
  ask(*list, names, parts, true);
  ask(*list, names, parts, false);
}

}  // namespace
}  // namespace skald::auth

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  skald::auth::check(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
