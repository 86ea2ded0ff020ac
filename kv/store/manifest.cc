#include "kv/store/manifest.h"

#include <array>
#include <cstdlib>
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
constexpr std::uint8_t kDeletedTable = 6, kNewTable = 7, kPreviousLog = 9;
/// The values after each tag: a level, a table's number, another number, or a string.
constexpr std::array<std::string_view, 10> kValues{"",   "s",  "n",     "n", "n",
                                                   "ls", "lt", "ltnss", "",  "n"};

struct ManifestState {
  /// The encoded fields that are still in force, by tag, level and table.
  std::map<std::tuple<std::uint8_t, std::uint64_t, std::uint64_t>, std::string> fields;
  std::set<std::uint64_t> named_tables;  // with the deleted ones
  std::size_t good_bytes = 0;

  /// Applies one field of an edit.
  void read_field(Reader& edit) {
    const std::string_view before = edit.rest();
    const std::uint8_t tag = edit.u8();
    if (tag >= kValues.size() || kValues[tag].empty()) return edit.fail();
    std::uint64_t level = 0, table = 0;
    for (const char value : kValues[tag]) {
      const std::uint64_t number = edit.varint();
      if (value == 'l') level = number;
      if (value == 't') named_tables.insert(table = number);
      if (value == 's') edit.raw(number);
    }
    if (tag == kDeletedTable) {
      fields.erase({kNewTable, level, table});
    } else {
      fields[{tag, level, table}] = before.substr(0, before.size() - edit.rest().size());
    }
  }
};

std::optional<ManifestState> read_manifest(std::string_view manifest) {
  const RecordLogState log = inspect_record_log(manifest, RecordLogKind::kManifest);
  if (log.kind == RecordLogState::Kind::kDamaged || log.good_bytes == 0) return std::nullopt;
  ManifestState state;
  state.good_bytes = log.good_bytes;
  for (const std::string& record : records_of(manifest.substr(0, log.good_bytes))) {
    Reader edit(record);
    while (!edit.rest().empty()) state.read_field(edit);
    if (!edit.ok()) return std::nullopt;
  }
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

std::optional<std::string> compact_manifest(std::string_view manifest) {
  const std::optional<ManifestState> state = read_manifest(manifest);
  if (!state || state->good_bytes != manifest.size()) return std::nullopt;
  std::string edit, compact;
  for (const auto& [name, field] : state->fields) edit += field;
  append_record(compact, edit);
  const auto padding = empty_edit(padding_to(compact.size(), manifest.size()).value_or(0));
  if (!padding) return std::nullopt;
  append_record(compact, *padding);
  return compact;
}

bool remove_unfinished_tables(FileSystem& files, const std::string& database) {
  // Sync first, so that a crash cannot bring back an earlier CURRENT.
  if (files.sync_directory(database) < 0) return false;
  const Result<std::string> current = read_file(files, database + "/CURRENT");
  if (!current) return false;
  const Result<std::string> manifest =
      read_file(files, database + "/" + current->substr(0, current->find('\n')));
  if (!manifest) return false;
  const auto state = read_manifest(*manifest);
  std::vector<std::string> names;
  if (!state || files.list(database, names) < 0) return false;
  bool removed = false;
  for (const std::string& name : names) {
    if (name.ends_with(".ldb") &&
        !state->named_tables.contains(std::strtoull(name.c_str(), nullptr, 10)))
      removed |= files.remove(database + "/" + name) == 0;
  }
  return removed;
}

}  // namespace skald::store
