// Fuzzes the filter trie. Each input line is one operation: `+filter` adds a filter, `-filter`
// erases it, `!` takes a snapshot, and anything else is a topic to match.
//
// Filter validation is compared with an independent character-by-character check. Matches in the
// trie and its snapshots are compared with a plain list of filters.
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/protocol/topic/filter_trie.h"
#include "mqtt/protocol/topic/topic.h"
#include "tests/fuzz/fault.h"

namespace skald::topic {
namespace {

constexpr std::size_t kFiltersMax = 50;
constexpr std::size_t kSnapshotsMax = 4;

using Trie = FilterTrie<std::uint64_t>;
using Model = std::map<std::string, std::uint64_t, std::less<>>;

/// True if `text` is a valid topic filter by MQTT 5.0 section 4.7. A wildcard must fill a whole
/// level, and # must come last.
bool is_filter(std::string_view text) {
  if (text.empty() || text.size() > 65535) return false;
  std::size_t slashes = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\0') return false;
    if (text[i] == '/') ++slashes;
    if (text[i] != '+' && text[i] != '#') continue;
    const bool starts = i == 0 || text[i - 1] == '/';
    const bool ends = i + 1 == text.size();
    if (!starts) return false;
    if (!ends && (text[i] == '#' || text[i + 1] != '/')) return false;
  }
  return slashes < kMaxLevels;
}

/// Returns the offset of the group name, or 0 if the filter is not shared.
std::size_t group_at(std::string_view text) {
  for (const std::string_view prefix : {"$share/", "$oshare/", "$queue/"}) {
    if (text.starts_with(prefix)) return prefix.size();
  }
  return 0;
}

bool is_subscribable(std::string_view text) {
  if (text.size() > 65535) return false;
  const std::size_t at = group_at(text);
  if (at == 0) return is_filter(text);
  const std::size_t slash = text.find('/', at);
  if (slash == std::string_view::npos || slash == at) return false;
  const std::string_view group = text.substr(at, slash - at);
  for (const char c : group) {
    if (c == '+' || c == '#' || c == '\0') return false;
  }
  return is_filter(text.substr(slash + 1));
}

void check_match(const Trie& trie, const Model& model, std::string_view topic) {
  std::set<std::uint64_t> found;
  trie.match(topic, [&found](std::uint64_t value) {
    if (!found.insert(value).second) fuzz::fault("a filter matched twice");
  });
  for (const auto& [filter, value] : model) {
    if (matches(filter, topic) != (found.erase(value) == 1)) fuzz::fault("wrong match: " + filter);
  }
  if (!found.empty()) fuzz::fault("a match of a filter that is not there");
}

class Script {
 public:
  void line(std::string_view text) {
    if (text == "!" && old_.size() < kSnapshotsMax) old_.emplace_back(trie_, model_);
    if (text.starts_with('+') || text.starts_with('-')) {
      change(text.substr(1), text[0] == '+');
    } else if (check_name(text) == Refusal::none) {
      check_match(trie_, model_, text);
      for (const auto& [snapshot, then] : old_) check_match(snapshot, then, text);
    }
  }

  void end() const {
    std::size_t count = 0;
    trie_.for_each([this, &count](const std::string& filter, std::uint64_t value) {
      const auto found = model_.find(filter);
      if (found == model_.end() || found->second != value) fuzz::fault("lists " + filter);
      ++count;
    });
    if (count != model_.size() || trie_.size() != count) fuzz::fault("wrong size");
  }

 private:
  void change(std::string_view text, bool add) {
    const Filter parsed = parse_filter(text);
    if (parsed.ok() != is_subscribable(text)) fuzz::fault("validity of " + std::string(text));
    if (!parsed.ok()) return;
    if (parsed.shared() != (group_at(text) != 0)) fuzz::fault("shared or not");
    const std::string filter(parsed.filter);
    if (!add) {
      if (trie_.erase(filter) != (model_.erase(filter) == 1)) fuzz::fault("erase of " + filter);
    } else if (model_.size() < kFiltersMax) {
      trie_.at_or_insert(filter) = model_[filter] = ++last_value_;
    }
  }

  Trie trie_{1};
  Model model_;
  std::uint64_t last_value_ = 0;
  std::vector<std::pair<Trie, Model>> old_;
};

}  // namespace
}  // namespace skald::topic

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  skald::topic::Script script;
  while (!rest.empty()) {
    const std::size_t end = rest.find('\n');
    script.line(rest.substr(0, end));
    rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 1);
  }
  script.end();
  return 0;
}
