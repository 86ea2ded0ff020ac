#include "config/nearest.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "config/keys.h"
#include "config/mosquitto/options.h"

namespace skald::config {
namespace {

/// The maximum length of a name that gets a suggestion. A longer name cannot be a misspelled key,
/// and distance() takes quadratic time.
constexpr std::size_t kMaxLength = 64;

/// The smallest number of letters to insert, remove or replace (Levenshtein).
std::size_t distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t replaced = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({replaced, row[j] + 1, row[j - 1] + 1});
    }
  }
  return row[b.size()];
}

/// True if the edit distance is at most 1, or at most a third of the longer name's length.
bool is_near(std::string_view a, std::string_view b) {
  if (a.size() > kMaxLength || b.size() > kMaxLength) return false;
  return distance(a, b) <= std::max<std::size_t>(1, std::max(a.size(), b.size()) / 3);
}

}  // namespace

std::string nearest_key(std::string_view section, std::string_view name) {
  if (name.size() > kMaxLength) return {};
  const Key* best = nullptr;
  for (const Key& key : keys()) {
    if (key.name == name) {
      return "; it is a key of [" + std::string(key.section) + "]";
    }
    if (key.section != section || !is_near(name, key.name)) continue;
    if (best == nullptr || distance(name, key.name) < distance(name, best->name)) best = &key;
  }
  const std::string old = mosquitto::hint(name);
  if (!old.empty()) return old;
  return best == nullptr ? "" : "; did you mean " + std::string(best->name) + "?";
}

Secret likely_secret(std::string_view name) {
  if (looks_secret(name)) return Secret::whole;
  for (const Key& key : keys()) {
    // A suffix also matches, such as "headers" for "http_headers".
    const bool alike = is_near(name, key.name) || (name.size() > 2 && key.name.ends_with(name));
    if (key.secret != Secret::no && alike) return key.secret;
  }
  return Secret::no;
}

std::string nearest_choice(std::string_view name, std::string_view value) {
  constexpr std::pair<std::string_view, std::string_view> kProtocols[] = {
      {"websockets", "ws"}, {"websocket", "ws"}, {"mqtt", "tcp"},
      {"mqtts", "tls"},     {"ssl", "tls"},      {"https", "wss"}};
  for (const auto& [theirs, ours] : kProtocols) {
    if (name == "protocol" && value == theirs) return "; did you mean " + quoted(ours) + "?";
  }
  return {};
}

std::string nearest_section(std::string_view section) {
  if (section == "connection") return mosquitto::hint("connection");
  std::vector<std::string_view> sections;
  for (const Key& key : keys()) {
    if (sections.empty() || sections.back() != key.section) sections.push_back(key.section);
  }
  std::string all;
  std::string_view best;
  for (const std::string_view known : sections) {
    const bool is_best = best.empty() || distance(section, known) < distance(section, best);
    if (is_near(section, known) && is_best) best = known;
    if (known.contains(".balancer.")) continue;  // too many to list
    all.append(all.empty() ? "" : ", ").append(known);
  }
  if (!best.empty()) return "; did you mean [" + std::string(best) + "]?";
  for (const std::string_view known : {kUserSection, kTenantSection}) {
    if (is_near(section, known)) return "; did you mean " + std::string(known) + "?";
    all.append(", ").append(known);
  }
  return "; sections are " + all;
}

}  // namespace skald::config
