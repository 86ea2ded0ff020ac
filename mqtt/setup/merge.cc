#include "mqtt/setup/merge.h"

#include <algorithm>

#include "config/base/utf8.h"
#include "config/limits.h"
#include "mqtt/setup/secrets.h"

namespace skald::setup {
namespace {

/// The first revision after `since` that has set this value; 0 if there is none.
std::uint64_t revision_with(const Origin& origin, std::uint64_t digest, std::uint64_t since) {
  const auto found = std::ranges::find_if(origin.edits, [&](const Origin::Edit& one) {
    return one.revision > since && one.digest == digest;
  });
  return found == origin.edits.end() ? 0 : found->revision;
}

/// Returns the definition with the file's edits, or `present` if one of them conflicts.
State with_edits(const Definition& table, const State& present, Origin::File& last, Origin& origin,
                 bool wins) {
  const Digests now = digests_of(table), stored = digests_of(present);
  const std::uint64_t since = last.revision;
  const bool is_added = last.digests.empty();
  bool conflicts = !present && !is_added;
  Definition next = present && !(wins && is_added && !table.empty()) ? *present : table;
  std::vector<std::string> news;
  for (const std::string& key : edited_keys(last.digests, now)) {
    const std::uint64_t had = revision_with(origin, digest_in(now, key), since);
    const std::uint64_t value = digest_in(stored, key);
    last.revision = std::max(last.revision, had);
    if (had == 0) news.push_back(key);
    if (value == digest_in(now, key)) continue;
    conflicts |= had != 0 || value != digest_in(last.digests, key);
    next.erase(key);
    if (table.contains(key)) next.insert(*table.find(key));
  }
  if (conflicts && !wins) return present;
  origin.add_edits(news, now);
  return next;
}

/// Messages and roles stay when their table is removed.
bool ends_with_files(const Id& id) { return !id.holds_messages() && id.kind != Kind::role; }

}  // namespace

bool is_merged(const State& table, const Origin& origin, NodeId node) {
  const auto last = std::ranges::find(origin.files, node, &Origin::File::node);
  return last == origin.files.end() ? !table : last->digests == digests_of(table);
}

std::vector<Id> removed_from(const File& file, const records::Table& table, NodeId node) {
  std::vector<Id> all;
  table.scan(records::key_of(records::Kind::origin), {}, [&](std::string_view path, auto) {
    const std::optional<Id> id = Id::of_path(path);
    if (id && !file.definitions.contains(*id) && !is_merged({}, origin_in(table, *id), node))
      all.push_back(*id);
    return true;
  });
  return all;
}

Result<Merged> merge(const Id& id, const State& table, const State& present, Origin origin,
                     const Author& author, bool is_implied) {
  if (is_merged(table, origin, author.node)) return Merged{present, std::move(origin)};
  const auto found = std::ranges::find(origin.files, author.node, &Origin::File::node);
  const bool remembers = found != origin.files.end();
  Origin::File last = remembers ? *found : Origin::File{author.node};
  std::erase_if(origin.files, [&author](const Origin::File& one) {
    return one.node == author.node || author.is_alone ||
           (!author.members.empty() && !author.members.contains(one.node));
  });
  State next = present;
  if (!table) {
    if (ends_with_files(id) && !origin.is_in_a_file() && !origin.is_applied) next.reset();
    origin.add_edits(edited_keys(digests_of(present), digests_of(next)), {});
  } else if (remembers || author.is_alone) {
    if (!is_implied || !origin.is_applied)
      next = with_edits(*table, present, last, origin, author.is_alone);
  } else if (origin.revision == 0) {
    if (!present) next = table;
    origin.add_edits(edited_keys({}, digests_of(next)), digests_of(next));
  }
  if (next && present && next != present) {
    const Result<Definition> sound = valid(id, completed(id, *next, present));
    const bool fits = sound && !moves_secret(id, *present, *sound);
    // The edit does not fit to what commands have changed.
    next = fits ? *sound : author.is_alone ? completed(id, *table, present) : *present;
    if (const Status may = check_fixed_keys(id, *present, *next); !may) return may.error();
  }
  if (!table || conflict_of(id, *table, next).empty()) last.revision = origin.revision;
  last.digests = digests_of(table);
  origin.files.push_back(std::move(last));
  return Merged{std::move(next), std::move(origin)};
}

std::string conflict_of(const Id& id, const Definition& table, const State& present) {
  if (!present) return "the file has it, but it was deleted from the cluster";
  if (id.kind == Kind::tenant && table.empty()) return {};  // it only says that the tenant exists
  const auto shown = [&id](const Definition& one, const std::string& key) {
    const std::string text = config::value_text(id, concealed(id, one), key);
    return std::string(whole_characters(text, config::kMaxShownBytes));
  };
  for (const std::string& key : config::differing_keys(completed(id, table, present), *present)) {
    if (key == "paused") continue;
    const std::string ours = shown(table, key), theirs = shown(*present, key);
    return "the file has " + key + " = " + ours + ", but the cluster has " +
           (ours == theirs ? "another value" : theirs);
  }
  return {};
}

}  // namespace skald::setup
