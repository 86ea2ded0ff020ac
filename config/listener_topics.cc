#include "config/listener_topics.h"

#include <algorithm>

#include "config/base/text.h"
#include "config/base/utf8.h"
#include "config/filters.h"

namespace skald::config {
namespace {

constexpr const char* kOnlyTwoNames = "may have only the placeholders ${username} and ${clientid}";

struct SubscriptionOption {
  std::string_view name;
  std::uint8_t AutoSubscription::* value;
  char highest;
};
constexpr SubscriptionOption kSubscriptionOptions[] = {
    {"qos", &AutoSubscription::qos, '2'},
    {"retain_handling", &AutoSubscription::retain_handling, '2'},
    {"no_local", &AutoSubscription::no_local, '1'},
    {"retain_as_published", &AutoSubscription::retain_as_published, '1'}};

/// The text with a letter in place of each known placeholder.
std::string with_sample_names(std::string_view text) {
  std::string sample(text);
  for (const std::string_view name : {"${username}", "${clientid}"}) {
    for (std::size_t at = 0; (at = sample.find(name, at)) != std::string::npos;)
      sample.replace(at, name.size(), "x");
  }
  return sample;
}

/// Returns what is wrong with the characters of a topic or filter, or null.
const char* fault_of_characters(std::string_view sample) {
  if (sample.contains("${")) return kOnlyTwoNames;
  for (const std::string_view level : pieces_of(sample, '/')) {
    if (level == "%u" || level == "%c") return kOnlyTwoNames;
  }
  while (!sample.empty()) {
    const Character one = character_at(sample);
    if (one.size == 0 || one.code < ' ') return "must be UTF-8 without control characters";
    sample.remove_prefix(one.size);
  }
  return nullptr;
}

/// Removes the first level of `text`, and returns it.
std::string_view take_level(std::string_view& text) {
  const std::string_view level = text.substr(0, text.find('/'));
  text.remove_prefix(std::min(level.size() + 1, text.size()));
  return level;
}

}  // namespace

std::string mount_point_problem(std::string_view mount_point) {
  const std::string sample = with_sample_names(mount_point);
  if (const char* fault = fault_of_characters(sample)) return fault;
  if (sample.starts_with('$')) return "cannot begin with $";
  if (sample.find_first_of("+#") != std::string::npos) return "cannot have + or #";
  if (sample != mount_point && !sample.ends_with('/'))
    return "must end with / if it has a placeholder; otherwise `bob` could reach `bobby`";
  return {};
}

Result<AutoSubscription> parse_auto_subscription(std::string_view entry,
                                                 std::string_view mount_point) {
  AutoSubscription parsed{.filter = entry};
  for (std::size_t blank = 0; (blank = parsed.filter.rfind(' ')) != std::string_view::npos;) {
    const std::string_view word = parsed.filter.substr(blank + 1);
    const std::size_t equals = word.find('=');
    if (equals == std::string_view::npos || word.contains('/')) break;
    const auto* option =
        std::ranges::find(kSubscriptionOptions, word.substr(0, equals), &SubscriptionOption::name);
    if (option == std::end(kSubscriptionOptions) || word.size() != equals + 2 ||
        word.back() < '0' || word.back() > option->highest)
      return Error{
          "may end only with qos=0..2, retain_handling=0..2, no_local=1 and retain_as_published=1"};
    parsed.*option->value = static_cast<std::uint8_t>(word.back() - '0');
    parsed.filter = parsed.filter.substr(0, parsed.filter.find_last_not_of(' ', blank) + 1);
  }
  const std::string sample = with_sample_names(parsed.filter);
  if (const char* fault = fault_of_characters(sample)) return Error{fault};
  std::string_view topics = sample;
  if (sample.starts_with("$share/") || sample.starts_with("$oshare/") ||
      sample.starts_with("$queue/")) {
    const bool names_queue = take_level(topics) == "$queue";
    const std::string_view group = take_level(topics);
    if (group.empty() || group.find_first_of("+#") != std::string_view::npos)
      return Error{"needs the name of a group, without + or #"};
    if (parsed.no_local != 0) return Error{"is shared, and so cannot have no_local"};
    if (names_queue && topics.empty() && !sample.ends_with('/')) return parsed;
  }
  const std::string plain = filter_problem(std::string(topics));
  if (!plain.empty()) return Error{plain};
  if (!mount_point.empty() && !mount_point.ends_with('/') && topics.find_first_of("+#") == 0)
    return Error{"begins with a wildcard, so the mount_point must end with /"};
  return parsed;
}

}  // namespace skald::config
