#include "mqtt/connectors/sink/rule_chains.h"

#include <algorithm>

#include "config/base/text.h"
#include "config/queues.h"
#include "config/sinks.h"
#include "mqtt/access/auth/filters.h"

namespace skald::sink {
namespace {

/// A filter for each text that may begin a topic. Without any, the rows lie under their messages.
std::vector<std::string> filters_of_rows(const config::SinkOptions& rule) {
  std::vector<std::string> filters;
  std::string sql = rule.select;
  std::ranges::replace(sql, '\n', ' ');
  std::string_view rest = sql;
  for (std::size_t open, close;
       (open = rest.find('\'')) != rest.npos && (close = rest.find('\'', open + 1)) != rest.npos;) {
    const std::string before = lower_case(trimmed(rest.substr(0, open)));
    std::string_view text = rest.substr(open + 1, close - open - 1);
    rest.remove_prefix(close + 1);
    const std::string after = lower_case(trimmed(rest.substr(0, rest.find('\''))));
    const bool is_compared =
        before.ends_with("=") || before.ends_with("like") || before.ends_with("topic,");
    if (before.ends_with("||") || is_compared || text.empty() ||
        text.find_first_of("$+#") != text.npos)
      continue;
    if (after.starts_with("as topic")) {
      filters.emplace_back(text);
    } else if (const std::size_t slash = text.rfind('/', text.find('%')); slash != text.npos) {
      filters.push_back(std::string(text.substr(0, slash)) + "/#");
    }
  }
  if (filters.empty()) filters.push_back(rule.filter + (rule.filter.ends_with('#') ? "" : "/#"));
  return filters;
}

}  // namespace

std::vector<std::string> warnings_of_chains(const config::Options& options) {
  const auto is_rule = [](const auto& one) { return one.type == config::SinkType::mqtt; };
  std::vector<std::string> lines;
  for (const config::SinkOptions& rule : options.sinks) {
    if (!is_rule(rule)) continue;
    const std::vector<std::string> filters = filters_of_rows(rule);
    const auto next = std::ranges::find_if(options.sinks, [&](const config::SinkOptions& other) {
      return &other != &rule && is_rule(other) &&
             config::tenant_of(config::queue_of(other)) ==
                 config::tenant_of(config::queue_of(rule)) &&
             std::ranges::any_of(
                 filters, [&](const auto& one) { return auth::overlaps(one, other.filter); });
    });
    if (next == options.sinks.end()) continue;
    lines.push_back(rule.place.text + ": [[sink]] rows of the rule " + rule.name +
                    " may match the filter of the rule " + next->name +
                    ", but a rule never gets the rows of a rule; do both steps in one `select`");
  }
  return lines;
}

}  // namespace skald::sink
