#include "mqtt/setup/stored.h"

#include <absl/strings/str_join.h>

#include <algorithm>

#include "config/base/fields.h"
#include "config/base/release.h"
#include "config/base/text.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/connectors/bridge/former_topics.h"
#include "mqtt/setup/file.h"

namespace skald::setup {
namespace {

constexpr Format kDefinitionFormat{1, "definition"};
constexpr Format kOriginFormat{1, "origin of a definition"};
using Pairs = std::vector<std::pair<std::string, config::DefinitionValue>>;

std::uint64_t digest_of(const std::string& key, const config::DefinitionValue& value) {
  const std::string digest = auth::digest_of(kDefinitionFormat.encode(kNoLevel, key, value));
  return Reader(digest).be64();
}

std::string key_of(const Id& id) {
  return id.kind == Kind::role ? records::key_of(records::Kind::role, id.name)
                               : records::key_of(records::Kind::definition, id.path());
}

std::string encoded(Kind kind, Definition definition) {
  if (kind == Kind::role) return absl::StrJoin(definition["rules"], "\n");
  return kDefinitionFormat.encode(kNoLevel, Pairs(definition.begin(), definition.end()));
}

/// At the lowest level that has all its values. So a command needs no level to keep them.
std::string encoded(const Origin& origin) {
  const auto has_defaults = [](const Origin::File& one) { return one.defaults.has_value(); };
  const std::uint32_t level = std::ranges::any_of(origin.files, has_defaults)
                                  ? rule_of(Feature::file_defaults).level
                                  : kOldestLevel;
  return kOriginFormat.encode(level, origin);
}

State decoded(Kind kind, std::string_view value) {
  if (value.empty()) return std::nullopt;
  if (kind == Kind::role) {
    config::DefinitionValue rules;
    for (const std::string_view line : pieces_of(value, '\n'))
      std::ranges::replace(rules.emplace_back(line), '\t', ' ');
    return Definition{{"rules", rules}};
  }
  const auto pairs = kDefinitionFormat.decode<Pairs>(value);
  return pairs ? State({pairs->begin(), pairs->end()}) : std::nullopt;
}

}  // namespace

Digests digests_of(const State& state) {
  if (!state) return {};
  Digests all{{"", 1}};
  for (const auto& [key, value] : *state) all.emplace_back(key, digest_of(key, value));
  return all;
}

std::uint64_t digest_in(const Digests& digests, const std::string& key) {
  const auto found = std::ranges::find(digests, key, &Digests::value_type::first);
  return found == digests.end() ? digest_of(key, {}) : found->second;
}

std::vector<std::string> edited_keys(const Digests& before, const Digests& after) {
  Digests differing;
  std::ranges::set_symmetric_difference(before, after, std::back_inserter(differing));
  std::vector<std::string> keys;
  for (const auto& [key, digest] : differing) {
    if (keys.empty() || keys.back() != key) keys.push_back(key);
  }
  return keys;
}

void Origin::add_edits(const std::vector<std::string>& keys, const Digests& after) {
  if (keys.empty() && revision != 0) return;
  ++revision;
  for (const std::string& key : keys) edits.push_back({revision, digest_in(after, key)});
  edits.erase(edits.begin(), edits.end() - std::min(edits.size(), kEditsMax));
}

bool Origin::is_in_a_file() const {
  return std::ranges::any_of(files, [](const File& one) { return !one.digests.empty(); });
}

Origin origin_in(const records::Table& table, const Id& id) {
  auto found =
      kOriginFormat.decode<Origin>(table.find(records::key_of(records::Kind::origin, id.path())));
  return found ? std::move(*found) : Origin{};
}

State find(const records::Table& table, const Id& id) {
  return decoded(id.kind, table.find(key_of(id)));
}

Definitions all_of(const records::Table& table, Kind kind) {
  Definitions all;
  const std::string prefix = key_of({kind});
  table.scan(prefix, {}, [&](std::string_view name, std::string_view value) {
    if (State one = decoded(kind, value))
      all[{kind, {}, std::string(name.substr(prefix.size() - 1))}] = std::move(*one);
    return true;
  });
  return all;
}

Definitions all_in(const records::Table& table) {
  Definitions all;
  for (const Kind kind : {Kind::tenant, Kind::role, Kind::sink, Kind::bridge, Kind::backup})
    all.merge(all_of(table, kind));
  for (const auto& [name, state] : table.all(records::Kind::tenant)) {
    const Id id{Kind::tenant, {}, name};
    auth::is_deleted_tenant(state) ? void(all.erase(id)) : void(all[id]);
  }
  return all;
}

void store(const records::Table& table, const Id& id, const State& state, Origin origin,
           records::Changes& changes) {
  const auto replace = [&](const std::string& key, const std::string& value) {
    if (table.find(key) != value) changes.push_back({key, value, std::string(table.find(key))});
  };
  if (const State before = find(table, id); !id.holds_messages() && state != before) {
    replace(key_of(id), state ? encoded(id.kind, *state) : "");
    origin.former_topics =
        bridge::with_change(origin.former_topics, before.value_or(Definition{})["topics"],
                            state.value_or(Definition{})["topics"]);
  }
  replace(records::key_of(records::Kind::origin, id.path()), encoded(origin));
}

std::size_t bytes_of(const records::Changes& changes) {
  std::size_t bytes = 0;
  for (const records::Change& one : changes)
    bytes += one.key.size() + one.value.size() + (one.expected ? one.expected->size() : 0);
  return bytes;
}

std::string restored(std::string_view key, std::string_view value, const File& own,
                     std::vector<std::string>& notes) {
  const auto kind = static_cast<records::Kind>(key.front());
  std::optional<Id> id;
  if (kind == records::Kind::role) id = {Kind::role, {}, std::string(key.substr(1))};
  if (kind == records::Kind::definition || kind == records::Kind::origin)
    id = Id::of_path(key.substr(1));
  if (!id) return std::string(value);
  const Definitions& file = own.definitions;
  const auto named = own.only_implies(*id) ? file.end() : file.find(*id);
  if (kind == records::Kind::origin) {
    auto origin = kOriginFormat.decode<Origin>(value);
    if (named != file.end() || !origin) return {};
    origin->files.clear();
    return encoded(*origin);
  }
  State state = decoded(id->kind, value);
  if (named != file.end()) {
    if (state != named->second) notes.push_back(id->title() + kFileWins);
    return encoded(id->kind, named->second);
  }
  if (!state || id->kind < Kind::sink || own.only_implies(*id)) return std::string(value);
  (*state)["paused"] = {"true"};
  notes.push_back(id->title() + ": starts paused, because this node's file lacks it");
  return encoded(id->kind, *state);
}

}  // namespace skald::setup
