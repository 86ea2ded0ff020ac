#include "config/own_settings.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "config/accounts.h"
#include "config/listener_changes.h"
#include "config/load.h"

namespace skald::config {
namespace {

/// With its listeners at the indexes that they have in `wanted`, because their order means nothing.
/// `opened` gets the indexes that only `wanted` has.
Options aligned(Options options, const Options& wanted, std::set<std::size_t>& opened) {
  // An overridden address would hide that two single listeners are the same.
  if (options.listeners.size() + wanted.listeners.size() == 2) return options;
  const std::vector<Listener> old = std::exchange(options.listeners, {});
  for (const ListenerChange& one : listener_changes(old, wanted.listeners)) {
    const bool is_new = one.kind == ListenerChange::Kind::opened;
    if (is_new) opened.insert(options.listeners.size());
    options.listeners.push_back(is_new ? Listener{} : old[one.running]);
  }
  return options;
}

}  // namespace

std::string section_in(const std::string& path) {
  return path.substr(0, path.find_first_of(".[ "));
}

bool is_own(const std::string& path) {
  return path == "backup.directory" || path.starts_with("backup.command") ||
         !std::ranges::contains(kDefinitionSections, section_in(path));
}

std::vector<std::string> own_changes(const Running& running, const Options& wanted) {
  std::vector<std::string> lines;
  const auto add = [&](const std::string& name, const std::string& was, const std::string& now) {
    if (was != now || running.compares_secrets)
      lines.push_back(name + " = " + now + (was == now ? ", a new one" : ", was " + was));
  };
  if (const std::size_t old = running.reloaded.listeners.size(); old != wanted.listeners.size())
    add("listener tables", std::to_string(old), std::to_string(wanted.listeners.size()));
  std::set<std::size_t> opened;
  Options before = aligned(running.reloaded, wanted, opened);
  for (const Key& key : keys()) {
    const Options& old = key.needs == Needs::restart ? running.at_start : before;
    Key shown = key;
    if (key.name == "tokens") shown.secret = Secret::whole;  // a hash can confirm a guess
    const std::size_t tables = std::max(count_of(old, key.section), count_of(wanted, key.section));
    for (std::size_t i = 0; i < tables; ++i) {
      const std::string path = path_of(key.section, key.name, i);
      if (is_own(path) && !has_same_value(key, old, wanted, i) &&
          !std::ranges::contains(before.given_keys.of[kOverridden], path))
        add(path,
            key.section == kListenerSection && opened.contains(i) ? "none"
                                                                  : value_text(shown, old, i),
            i < count_of(wanted, key.section) ? value_text(shown, wanted, i) : "none");
    }
  }
  std::map<std::string, std::pair<UserOptions, UserOptions>> users;
  for (const UserOptions& one : before.users) users[one.name].first = one;
  for (const UserOptions& one : wanted.users) users[one.name].second = one;
  for (const auto& [name, one] : users) {
    if (one.first != one.second)
      add("user[" + name + "]", inline_table_of(one.first), inline_table_of(one.second));
  }
  return lines;
}

}  // namespace skald::config
