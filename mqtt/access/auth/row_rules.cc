#include "mqtt/access/auth/row_rules.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "config/base/text.h"
#include "config/problems/symptoms.h"
#include "mqtt/access/auth/given_rules.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::auth {

namespace {

constexpr std::pair<const char*, std::string_view> kVernemqLists[] = {
    {"publish_acl", "publish"}, {"subscribe_acl", "subscribe"}};

/// Without the padding of CHAR(n). Empty for NULL, and if there is no such column.
std::string_view word_in(const SqlRows& rows, const SqlRows::Row& row, std::string_view column) {
  const std::optional<std::string>* value = rows.find(row, column);
  return value != nullptr && *value ? trimmed(**value) : std::string_view();
}

std::optional<Conditions> conditions_of_emqx(std::string_view qos, const std::string& retain) {
  Conditions conditions;
  if (!qos.empty()) conditions.qos = 0;
  for (const std::string_view level : pieces_of(qos, ',')) {
    if (level != "0" && level != "1" && level != "2") return std::nullopt;
    conditions.qos |= static_cast<std::uint8_t>(1 << (level[0] - '0'));
  }
  if (retain.empty() || retain == "all") return conditions;
  const bool is_false = retain == "0" || retain == "f" || retain == "false";
  if (!is_false && !is_sql_true(retain)) return std::nullopt;
  conditions.retain = !is_false;
  return conditions;
}

/// Translates the placeholders of VerneMQ and EMQX 4, which count only as whole levels.
std::string with_long_names(std::string_view pattern, std::string_view mount_point) {
  std::string filter;
  for (bool more = true; more;) {
    const std::string_view level = topic::next_level(pattern, more);
    filter += level == "%u"   ? "${username}"
              : level == "%c" ? "${clientid}"
              : level == "%m" ? mount_point
                              : level;
    if (more) filter += '/';
  }
  return filter;
}

}  // namespace

bool is_sql_true(const std::optional<std::string>& value) {
  const std::string text = lower_case(value.value_or(""));
  // The last one is a BIT of MySQL.
  return text == "t" || text == "true" || text == "\1" ||
         (text.find_first_not_of("0123456789") == text.npos &&
          text.find_first_not_of('0') != text.npos);
}

void RowRules::note(std::string text) {
  constexpr std::size_t kNotesMax = 5;
  if (notes_.size() < kNotesMax && std::ranges::count(notes_, text) == 0)
    notes_.push_back(std::move(text));
}

GivenRules& RowRules::rules(Dialect dialect) {
  if (rules_.sets.empty() || rules_.sets.back().dialect != dialect)
    rules_.sets.push_back({.dialect = dialect});
  return rules_;
}

bool RowRules::add(const SqlRows& rows) {
  const bool is_emqx = rows.has("permission") && rows.has("action") && rows.has("topic");
  rules(Dialect::emqx);
  for (const SqlRows::Row& row : rows.rows)
    is_emqx ? add_emqx_row(rows, row) : add_lists(rows, row);
  return is_emqx || rows.has("publish_acl") || rows.has("subscribe_acl");
}

void RowRules::add_emqx_row(const SqlRows& rows, const SqlRows::Row& row) {
  const auto word = [&](const char* column) { return lower_case(word_in(rows, row, column)); };
  const std::string permission = word("permission"), topic = rows.find(row, "topic")->value_or("");
  const std::optional<Conditions> conditions = conditions_of_emqx(word("qos"), word("retain"));
  const Status added =
      conditions ? add_emqx_rule(rules_, permission, word("action"),
                                 topic.starts_with("eq ") ? topic : with_long_names(topic, "%m"),
                                 *conditions)
                 : Error{"`qos` must be like 0,1 and `retain` 0 or 1, unless they are NULL"};
  if (added) return;
  const bool allows = permission == "allow";
  if (!allows && std::exchange(are_valid_, false)) notes_.clear();  // this note matters most
  note("its row for " + problem::shown(topic) + (allows ? " is left out: " : " is invalid: ") +
       problem::shown(added.error().message));
}

void RowRules::add_lists(const SqlRows& rows, const SqlRows::Row& row) {
  for (const auto& [column, action] : kVernemqLists) {
    if (!rows.has(column)) continue;
    rules(Dialect::emqx);
    const std::string_view text = word_in(rows, row, column);
    const Json list = parse_json(text);
    if (!json_is_array(list.get()) && !text.empty() && text != "null")
      note(std::string(column) + " is left out, because it is no JSON list");
    for (std::size_t i = 0; i < std::min(json_array_size(list.get()), SqlRows::kMaxRows); ++i)
      add_pattern(json_array_get(list.get(), i), action, word_in(rows, row, "mountpoint"));
  }
}

void RowRules::add_pattern(const json_t* entry, std::string_view action,
                           std::string_view mount_point) {
  // A limit of a wrong type reads as 0 or false, so it never allows more than was meant.
  const auto limit = [entry](const char* name, json_int_t most) {
    const json_t* value = member_of(entry, name);
    return value == nullptr ? most : std::clamp<json_int_t>(json_integer_value(value), 0, most);
  };
  Conditions conditions{
      .qos = static_cast<std::uint8_t>((2 << limit("max_qos", 2)) - 1),
      .max_payload_bytes = static_cast<std::uint32_t>(limit("max_payload_size", UINT32_MAX))};
  if (const json_t* may = member_of(entry, "allowed_retain"); may != nullptr && !json_is_true(may))
    conditions.retain = false;
  const std::string_view pattern = text_of(member_of(entry, "pattern"));
  if (member_of(entry, "modifiers") != nullptr)
    note("the modifiers of " + problem::shown(pattern) + " are left out; a rule can move topics");
  if (!add_emqx_rule(rules_, "allow", action, with_long_names(pattern, mount_point), conditions))
    note("the pattern " + problem::shown(pattern) + " is left out: it is no topic filter");
}

void RowRules::add_filters(const SqlRows& rows, Action action) {
  RuleSet& set = rules(Dialect::skald).sets.back();
  RuleList* const lists[] = {&set.publish, &set.subscribe, &set.receive};
  for (const SqlRows::Row& row : rows.rows) {
    if (row.empty() || !row[0]) continue;
    if (const std::string_view why = rule_problem(*row[0], true); why.empty()) {
      lists[static_cast<std::size_t>(action)]->push_back({*row[0]});
    } else {
      note("its row for " + problem::shown(*row[0]) + " is left out: " + std::string(why));
    }
  }
}

GivenRulesRef RowRules::take() {
  if (allows_everything_) return all_rights();
  return rules_.sets.empty() ? nullptr : std::make_shared<const GivenRules>(std::move(rules_));
}

}  // namespace skald::auth
