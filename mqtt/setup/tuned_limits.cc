#include "mqtt/setup/tuned_limits.h"

#include <fmt/format.h>

#include "mqtt/access/tenant/changes.h"

namespace skald::setup {
namespace {

/// Each tenant's definition has only these limits, also those at their defaults.
Definitions tuned_in(const records::Table& table) {
  Definitions all;
  for (const auto& [limit, value] : tenant::changes_in(table.all(records::Kind::limit))) {
    const std::string key(config::tenant_rows()[static_cast<std::size_t>(limit.second)].name);
    all[{Kind::tenant, {}, limit.first}][key] = {std::to_string(value)};
  }
  return all;
}

}  // namespace

void add_tuned_limits(Definitions& all, const records::Table& table) {
  for (auto& [id, limits] : tuned_in(table)) {
    limits.merge(all[id]);
    all[id] = std::move(limits);
  }
}

std::vector<KeptLimit> compare_tuned_limits(const Definitions& wanted, Present& present,
                                            std::vector<std::string>& notes) {
  std::vector<KeptLimit> kept;
  for (const auto& [id, limits] : tuned_in(*present.users->records())) {
    const auto file = wanted.find(id);
    for (const auto& [key, value] : limits) {
      const std::string is = config::value_text(id, limits, key);
      const std::string line = fmt::format("{} = {}, set by `limit`", key, is);
      if (file == wanted.end()) {
        notes.push_back(id.title() + ": keeps " + line);
      } else if (const std::string said = config::value_text(id, file->second, key); said != is) {
        kept.push_back({id.name, fmt::format("{}; the file's {} holds after `limit {} {} --reset`",
                                             line, said, id.name, key)});
      } else {
        Definition& shown = present.definitions[id];
        if (config::value_text(id, shown, key) != is)
          notes.push_back(id.title() + ": " + line + ", becomes part of its definition");
        shown.erase(key);
        if (file->second.contains(key)) shown[key] = value;
      }
    }
  }
  return kept;
}

}  // namespace skald::setup
