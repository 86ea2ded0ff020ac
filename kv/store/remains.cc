#include "kv/store/remains.h"

#include <leveldb/filter_policy.h>
#include <leveldb/slice.h>

#include <algorithm>
#include <queue>
#include <tuple>

#include "config/base/coding.h"
#include "kv/store/blob_codec.h"
#include "kv/store/blob_ledger.h"
#include "kv/store/files.h"
#include "kv/store/record_log.h"

namespace skald::store {
namespace {

bool comes_after(const Version& one, const Version& other) {
  return std::tie(one.key, other.sequence) > std::tie(other.key, one.sequence);
}

bool filter_has(const std::string& filter, std::string_view key) {
  const std::unique_ptr<const leveldb::FilterPolicy> bloom(leveldb::NewBloomFilterPolicy(10));
  return bloom->KeyMayMatch({key.data(), key.size()}, filter);
}

/// The holes of a table, each between the keys of its sound neighbours. `whole` spans the table.
std::vector<Hole> holes_of(TableFile& table, bool has_end, Hole whole) {
  std::vector<Hole> holes;
  std::size_t closed = 0;
  for (std::size_t block = 0; block < table.blocks(); ++block) {
    const auto versions = table.read(block);
    if (!versions || versions->empty()) {
      holes.push_back({whole.keys, 0, table.filter_of(block)});
      continue;
    }
    for (; closed < holes.size(); ++closed) holes[closed].keys.end = versions->front().key + '\0';
    whole.keys.begin = versions->back().key + '\0';
    for (const Version& one : *versions) whole.newest = std::max(whole.newest, one.sequence);
  }
  if (!has_end) holes.push_back({whole.keys});
  // A flush takes consecutive sequence numbers, so those that are left tell the table's age.
  for (Hole& hole : holes) hole.newest = whole.newest == 0 ? UINT64_MAX : whole.newest;
  return holes;
}

}  // namespace

void Remains::note(const Error& error) {
  if (!error.is_damage) failure_ = error;
  findings_.try_emplace(error.message.substr(0, error.message.find(": ", path_.size())),
                        error.message);
}

void Remains::add(Hole hole, const Error& cause) {
  holes_.push_back(std::move(hole));
  note(cause);
}

std::vector<std::string> Remains::findings() const {
  std::vector<std::string> lines;
  for (const auto& [file, line] : findings_) lines.push_back(line);
  return lines;
}

Doubt Remains::doubt_of(std::string_view key, std::uint64_t sequence) const {
  Doubt doubt = Doubt::none;
  for (const Hole& hole : holes_) {
    if (sequence > hole.newest || !hole.keys.contains(key)) continue;
    if (hole.filter.empty()) doubt = Doubt::possible;
    if (!hole.filter.empty() && filter_has(hole.filter, key)) return Doubt::likely;
  }
  return doubt;
}

Manifest Remains::find_manifest(const std::vector<std::string>& names) {
  Result<std::string> path = current_manifest(files_, path_);
  if (!path) {
    note(path.error());
    const auto any =
        std::ranges::find_if(names, [](const auto& one) { return one.starts_with("MANIFEST-"); });
    if (any != names.end()) path = path_ + "/" + *any;
  }
  const Result<std::string> bytes = path ? read_file(files_, *path) : path;
  const Manifest manifest = bytes ? read_manifest(*bytes) : Manifest{};
  if (!manifest.is_whole) note(bytes ? damage(*path + ": damaged") : bytes.error());
  return manifest;
}

Status Remains::open(bool has_logs) {
  std::vector<std::string> names;
  if (const int listed = files_.list(path_, names); listed < 0) add({}, read_error(path_, listed));
  const Manifest manifest = find_manifest(names);
  std::set<std::uint64_t> tables, logs;
  for (const std::string& name : names) {
    const std::uint64_t number = number_in(name);
    if (name.ends_with(".log") && number >= manifest.log) logs.insert(number);
    if (name.ends_with(".ldb") &&
        (manifest.tables.contains(number) || !manifest.named_tables.contains(number)))
      tables.insert(number);
  }
  if (manifest.is_whole) {
    for (const auto& [number, table] : manifest.tables) tables.insert(number);
    if (manifest.log != 0) logs.insert(manifest.log);
  }
  for (const std::uint64_t number : tables) add_table(number, manifest);
  if (has_logs) add_logs(logs);
  return failure_;
}

/// A complete table that the MANIFEST does not name holds a later flush, or copies. An incomplete
/// one was being written.
void Remains::add_table(std::uint64_t number, const Manifest& manifest) {
  Run run{std::make_unique<TableFile>(files_, numbered_path(path_, number, ".ldb"))};
  TableFile& table = *run.table;
  const auto known = manifest.tables.find(number);
  const Status opened = table.open();
  if (!opened && known == manifest.tables.end()) return;
  if (!opened) note(opened.error());
  const bool has_end = opened || table.search();
  for (std::size_t block = 0; block < table.blocks(); ++block) {
    const Status sound = table.check(block);
    sound ? run.blocks.push_back(block) : note(sound.error());
  }
  std::ranges::reverse(run.blocks);
  if (!has_end || run.blocks.size() < table.blocks()) {
    Hole whole{.newest = 0};
    if (known != manifest.tables.end()) {
      const auto& [first, last] = known->second;
      whole = {{first.key, last.key + '\0'}, std::max(first.sequence, last.sequence)};
    }
    std::ranges::move(holes_of(table, has_end, whole), std::back_inserter(holes_));
  }
  table.release();
  runs_.push_back(std::move(run));
}

/// A batch is: u64 sequence number | u32 count | for each: u8 1 | key | value, or u8 0 | key.
void Remains::add_logs(const std::set<std::uint64_t>& numbers) {
  std::vector<Version>& all = runs_.emplace_back().ahead;
  std::uint64_t next = 0;
  for (const std::uint64_t number : numbers) {
    const std::string path = numbered_path(path_, number, ".log");
    const Result<std::string> log = read_file(files_, path);
    if (!log) add({}, log.error());
    if (!log) continue;
    const bool has_beginning = inspect_record_log(*log, RecordLogKind::kBatches).good_bytes > 0;
    for (const std::string& batch : records_of(*log)) {
      Reader in(batch);
      const std::uint64_t first = little_endian(in.raw(8));
      if (next == 0 ? !has_beginning : first > next)
        add({.newest = first - 1}, damage(path + ": damaged"));
      for (next = first, in.raw(4); !in.rest().empty(); ++next) {
        const bool puts = in.u8() == 1;
        Version& one = all.emplace_back(Version{std::string(in.raw(in.varint())), next});
        if (puts) one.value = in.raw(in.varint());
      }
    }
  }
  std::ranges::sort(all, comes_after);
}

Status Remains::refill(Run& run) {
  for (; run.ahead.empty() && !run.blocks.empty(); run.blocks.pop_back()) {
    auto versions = run.table->read(run.blocks.back());
    run.table->release();  // there may be more tables than file descriptors
    if (!versions)
      return Error{versions.error().message +
                   ", though it was read before; copy the directory to a sound disk first"};
    run.ahead = std::move(*versions);
    std::ranges::reverse(run.ahead);
  }
  return {};
}

void Remains::read_blob(Version& version) {
  const std::optional<BlobAddress> address = blob_address(*version.value);
  if (!address) return;
  const std::string path = path_ + "/" + std::to_string(address->file) + ".blob";
  std::string bytes(address->size, '\0');
  const int file = files_.open_read(path);
  const std::int64_t got = file < 0 ? file : read_fully(files_, file, address->offset, bytes);
  if (file >= 0) files_.close(file);
  const std::optional<BlobRecord> record = BlobRecord::at(bytes);
  version.value = record && record->key == version.key ? record->value() : std::nullopt;
  if (!version.value) note(got < 0 ? read_error(path, got) : damage(path + ": damaged"));
}

Status Remains::each(const std::function<Status(Version)>& visit) {
  const auto is_later = [](const Run* one, const Run* other) {
    return comes_after(one->ahead.back(), other->ahead.back());
  };
  std::priority_queue<Run*, std::vector<Run*>, decltype(is_later)> line(is_later);
  const auto line_up = [&](Run& run) {
    if (Status s = refill(run); !s) failure_ = s;
    if (!run.ahead.empty()) line.push(&run);
  };
  for (Run& run : runs_) line_up(run);
  for (std::string last; failure_ && !line.empty();) {
    Run& run = *line.top();
    line.pop();
    Version version = std::move(run.ahead.back());
    run.ahead.pop_back();
    line_up(run);
    if (std::exchange(last, version.key) == version.key || !version.value) continue;
    if (version.key.starts_with(BlobLedger::kPrefix)) break;
    read_blob(version);
    SKALD_RETURN_IF_ERROR(visit(std::move(version)));
  }
  return failure_;
}

}  // namespace skald::store
