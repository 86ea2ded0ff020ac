#include "kv/store/manifest.h"

#include <array>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "config/base/coding.h"
#include "kv/store/files.h"
#include "kv/store/record_log.h"

namespace skald::store {
namespace {

// Tags of LevelDB's VersionEdit.
constexpr std::uint8_t kOldestLog = 2, kDeletedTable = 6, kNewTable = 7, kPreviousLog = 9;
/// The values after each tag: a level, a table's number, another number, or a string.
constexpr std::array<std::string_view, 10> kValues{"",   "s",  "n",     "n", "n",
                                                   "ls", "lt", "ltnss", "",  "n"};

struct ManifestState : Manifest {
  /// The encoded fields that are still in force, by tag, level and table.
  std::map<std::tuple<std::uint8_t, std::uint64_t, std::uint64_t>, std::string> fields;
  bool is_damaged = false;  // more than a torn write

  /// Applies one field of an edit.
  void read_field(Reader& edit) {
    const std::string_view before = edit.rest();
    const std::uint8_t tag = edit.u8();
    if (tag >= kValues.size() || kValues[tag].empty()) return edit.fail();
    std::uint64_t level = 0, table = 0;
    Table bounds;
    for (const char value : kValues[tag]) {
      const std::uint64_t number = edit.varint();
      if (value == 'l') level = number;
      if (value == 't') named_tables.insert(table = number);
      if (value == 's') bounds = {bounds.last, Version::of(edit.raw(number))};
      if (tag == kOldestLog) log = number;
    }
    if (tag == kNewTable) tables[table] = bounds;
    if (tag == kDeletedTable) {
      tables.erase(table);
      fields.erase({kNewTable, level, table});
    } else {
      fields[{tag, level, table}] = before.substr(0, before.size() - edit.rest().size());
    }
  }
};

ManifestState state_of(std::string_view manifest) {
  const RecordLogState log = inspect_record_log(manifest, RecordLogKind::kManifest);
  ManifestState state;
  state.is_damaged = log.kind == RecordLogState::Kind::kDamaged || log.good_bytes == 0;
  for (const std::string& record : records_of(manifest.substr(0, log.good_bytes))) {
    Reader edit(record);
    while (!edit.rest().empty()) state.read_field(edit);
    state.is_damaged |= !edit.ok();
  }
  state.is_whole = !state.is_damaged && log.good_bytes == manifest.size();
  return state;
}

/// An edit of `size` bytes that changes nothing. It sets the number of the previous log, which is
/// always 0, again and again. For an odd size, the first value is one of two bytes.
std::optional<std::string> empty_edit(std::size_t size) {
  std::string edit;
  if (size % 2 == 1) edit = {kPreviousLog, '\x80', 1};
  do {
    edit += {kPreviousLog, 0};
  } while (edit.size() < size);
  return edit.size() == size ? std::optional(edit) : std::nullopt;
}

}  // namespace

Manifest read_manifest(std::string_view manifest) { return state_of(manifest); }

Result<std::string> current_manifest(FileSystem& files, const std::string& database) {
  const std::string current = database + "/CURRENT";
  const Result<std::string> name = read_file(files, current);
  if (!name) return name;
  constexpr std::string_view kStem = "MANIFEST-";
  if (!name->starts_with(kStem) || !name->ends_with('\n') ||
      name->find_first_not_of("0123456789", kStem.size()) != name->size() - 1)
    return damage(current + ": damaged");
  const std::string path = database + "/" + name->substr(0, name->size() - 1);
  if (!files.exists(path)) return damage(path + ": missing (" + current + " names it)");
  return path;
}

std::string numbered_path(const std::string& database, std::uint64_t number,
                          std::string_view suffix) {
  const std::string digits = std::to_string(number);
  return (database + "/")
      .append(6 - std::min<std::size_t>(6, digits.size()), '0')
      .append(digits)
      .append(suffix);
}

std::optional<std::string> compact_manifest(std::string_view manifest) {
  const ManifestState state = state_of(manifest);
  if (!state.is_whole) return std::nullopt;
  std::string edit, compact;
  for (const auto& [name, field] : state.fields) edit += field;
  append_record(compact, edit);
  const auto padding = empty_edit(padding_to(compact.size(), manifest.size()).value_or(0));
  if (!padding) return std::nullopt;
  append_record(compact, *padding);
  return compact;
}

bool remove_unfinished_tables(FileSystem& files, const std::string& database) {
  // Sync first, so that a crash cannot bring back an earlier CURRENT.
  if (files.sync_directory(database) < 0) return false;
  const Result<std::string> current = current_manifest(files, database);
  const Result<std::string> manifest = current ? read_file(files, *current) : current;
  if (!manifest) return false;
  const ManifestState state = state_of(*manifest);
  std::vector<std::string> names;
  if (state.is_damaged || files.list(database, names) < 0) return false;
  bool removed = false;
  for (const std::string& name : names) {
    if (name.ends_with(".ldb") && !state.named_tables.contains(number_in(name)))
      removed |= files.remove(database + "/" + name) == 0;
  }
  return removed;
}

}  // namespace skald::store
