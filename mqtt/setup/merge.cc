#include "mqtt/setup/merge.h"

#include <algorithm>

#include "config/base/release.h"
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

/// Adding a key with its default value is an edit. Removing such a key is none.
Keys edited_since(const Origin::File& last, const Definition& table, const Keys& defaults) {
  Keys added, all;
  if (last.defaults || last.digests.empty())
    std::ranges::set_difference(defaults, last.defaults.value_or(Keys()),
                                std::back_inserter(added));
  std::ranges::set_union(edited_keys(last.digests, digests_of(table)), added,
                         std::back_inserter(all));
  return all;
}

/// Returns the definition with the file's edits, or `present` if one of them conflicts.
State with_edits(const Definition& table, const Keys& edited, const State& present,
                 Origin::File& last, Origin& origin, bool wins) {
  if (edited.empty()) return present;
  const Digests now = digests_of(table), stored = digests_of(present);
  const std::uint64_t since = last.revision;
  const bool is_added = last.digests.empty();
  bool conflicts = !present && !is_added;
  Definition next = present && !(wins && is_added && !table.empty()) ? *present : table;
  std::vector<std::string> news;
  for (const std::string& key : edited) {
    const std::uint64_t had = revision_with(origin, digest_in(now, key), since);
    const std::uint64_t value = digest_in(stored, key);
    last.revision = std::max(last.revision, had);
    if (had == 0) news.push_back(key);
    if (value == digest_in(now, key)) continue;
    conflicts |= had != 0 || (value != digest_in(last.digests, key) && key != "paused");
    next.erase(key);
    if (table.contains(key)) next.insert(*table.find(key));
  }
  if (conflicts && !wins) return present;
  origin.add_edits(news, now);
  return next;
}

/// Messages and roles stay when their table is removed.
bool ends_with_files(const Id& id) { return !id.holds_messages() && id.kind != Kind::role; }

bool is_left_to_former_member(const Origin& origin, const Author& author) {
  const auto own = std::ranges::find(origin.files, author.node, &Origin::File::node);
  return own != origin.files.end() && own->digests.empty() &&
         std::ranges::any_of(origin.files, [&author](const Origin::File& one) {
           return !one.digests.empty() && is_former_member(one.node, author);
         });
}

/// The definitions that `file` lacks, and whose origins fit.
std::vector<Id> lacking(const File& file, const records::Table& table, auto fits) {
  std::vector<Id> all;
  table.scan(records::key_of(records::Kind::origin), {}, [&](std::string_view path, auto) {
    const std::optional<Id> id = Id::of_path(path);
    if (id && !file.definitions.contains(*id) && fits(origin_in(table, *id))) all.push_back(*id);
    return true;
  });
  return all;
}

}  // namespace

bool is_former_member(NodeId node, const Author& author) {
  return node != author.node &&
         (author.is_alone || (!author.members.empty() && !author.members.contains(node)));
}

bool is_merged(const State& table, const Origin& origin, const Author& author,
               const Keys& defaults) {
  const auto last = std::ranges::find(origin.files, author.node, &Origin::File::node);
  if (last == origin.files.end()) return !table;
  return last->digests == digests_of(table) &&
         (!table || (last->defaults ? *last->defaults == defaults
                                    : !allows(author.level, Feature::file_defaults)));
}

std::vector<Id> removed_from(const File& file, const records::Table& table, NodeId node) {
  return lacking(file, table, [node](const Origin& one) { return !is_merged({}, one, {node}); });
}

std::vector<Id> left_to_former_members(const File& file, const records::Table& table,
                                       const Author& author) {
  return lacking(file, table,
                 [&author](const Origin& one) { return is_left_to_former_member(one, author); });
}

Result<Merged> merge(const Id& id, const State& table, const State& present, Origin origin,
                     const Author& author, bool is_implied, const Keys& defaults) {
  if (is_merged(table, origin, author, defaults) && !is_left_to_former_member(origin, author))
    return Merged{present, std::move(origin)};
  SKALD_RETURN_IF_ERROR(table ? check_level(id, *table, author.level) : Status());
  const auto found = std::ranges::find(origin.files, author.node, &Origin::File::node);
  const bool remembers = found != origin.files.end();
  Origin::File last = remembers ? *found : Origin::File{author.node};
  std::erase_if(origin.files, [&author](const Origin::File& one) {
    return one.node == author.node || is_former_member(one.node, author);
  });
  const Keys edited = table ? edited_since(last, *table, defaults) : Keys();
  State next = present;
  if (!table) {
    if (ends_with_files(id) && !origin.is_in_a_file() && !origin.is_applied) next.reset();
    origin.add_edits(edited_keys(digests_of(present), digests_of(next)), {});
  } else if (remembers || author.is_alone) {
    if (!is_implied || !origin.is_applied)
      next = with_edits(*table, edited, present, last, origin, author.is_alone);
  } else if (origin.revision == 0) {
    if (!present) next = table;
    origin.add_edits(edited_keys({}, digests_of(next)), digests_of(next));
  }
  if (next && present && next != present) {
    const Result<Definition> sound = valid(id, completed(id, *next, present));
    const bool fits = sound && !moves_secret(id, *present, *sound);
    // The edit does not fit to what commands have changed.
    next = fits ? *sound : author.is_alone ? completed(id, *table, present) : *present;
    SKALD_RETURN_IF_ERROR(check_fixed_keys(id, *present, *next));
  }
  if (next && present && present->contains("paused") && std::ranges::count(edited, "paused") == 0)
    next->insert(*present->find("paused"));
  if (!table || conflict_of(id, *table, next, defaults).empty()) last.revision = origin.revision;
  last.digests = digests_of(table);
  last.defaults =
      table && allows(author.level, Feature::file_defaults) ? defaults : std::optional<Keys>();
  origin.files.push_back(std::move(last));
  return Merged{std::move(next), std::move(origin), !remembers || !edited.empty()};
}

std::string conflict_of(const Id& id, const Definition& table, const State& present,
                        const Keys& defaults) {
  if (!present) return "the file has it, but it was deleted from the cluster";
  // Such a table only says that the tenant exists.
  if (id.kind == Kind::tenant && table.empty() && defaults.empty()) return {};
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
