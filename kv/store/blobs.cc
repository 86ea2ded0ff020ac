#include "kv/store/blobs.h"

#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <utility>

#include "kv/store/files.h"
#include "kv/store/key_finder.h"

namespace skald::store {
namespace {

leveldb::Slice slice_of(std::string_view text) { return {text.data(), text.size()}; }
std::string_view view_of(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

/// Enters the writes of a batch into an index.
class Indexer final : public leveldb::WriteBatch::Handler {
 public:
  explicit Indexer(BlobIndex& index) : index_(index) {}

  void Put(const leveldb::Slice& key, const leveldb::Slice& value) override {
    index_.set(view_of(key), blob_address(view_of(value)));
  }
  void Delete(const leveldb::Slice& key) override { index_.set(view_of(key), std::nullopt); }

 private:
  BlobIndex& index_;
};

Result<std::optional<BlobAddress>> address_in(const Result<std::optional<std::string>>& value) {
  SKALD_RETURN_IF_ERROR(value);
  return value->has_value() ? blob_address(**value) : std::nullopt;
}

Error bad_blob(const std::string& path, std::uint32_t offset) {
  return damage(path + ": damaged after byte " + std::to_string(offset));
}

/// Calls `each(record, address)` for all records of the file, be they live or dead.
Status visit(FileSystem& files, const std::string& path, std::uint64_t number, auto each) {
  const Result<std::string> bytes = read_file(files, path);
  SKALD_RETURN_IF_ERROR(bytes);
  for (BlobAddress at{number}; at.offset < bytes->size(); at.offset += at.size) {
    const std::optional<BlobRecord> record =
        BlobRecord::at(std::string_view(*bytes).substr(at.offset));
    if (!record) return bad_blob(path, at.offset);
    at.size = static_cast<std::uint32_t>(record->bytes.size());
    SKALD_RETURN_IF_ERROR(each(*record, at));
  }
  return {};
}

}  // namespace

Blobs::Blobs(FileSystem& files, Database& database, const DiskEngineOptions& options)
    : files_(files), database_(database), options_(options) {}

Blobs::~Blobs() = default;

struct Blobs::Draft {
  explicit Draft(Blobs& of) : lock(of.writing_), number(of.ledger_.next_file()) {}

  void add(std::string_view key, std::optional<std::string_view> value) {
    value ? batch.Put(slice_of(key), slice_of(*value)) : batch.Delete(slice_of(key));
  }

  const std::lock_guard<std::mutex> lock;
  const std::uint64_t number;
  std::string file;
  leveldb::WriteBatch batch;
};

std::string Blobs::path_of(std::uint64_t file) const {
  std::string path;
  set_path(path, file);
  return path;
}

void Blobs::set_path(std::string& path, std::uint64_t file) const {
  path.assign(options_.path).append("/").append(std::to_string(file)).append(".blob");
}

// -- opening

Status Blobs::verify(FileSystem& files, const std::string& path) {
  return visit(files, path, 0, [](const BlobRecord&, const BlobAddress&) { return Status(); });
}

Status Blobs::load() {
  ledger_ = {};
  const std::unique_ptr<leveldb::Iterator> at(database_.db().NewIterator(checked_read()));
  for (at->Seek(slice_of(BlobLedger::kPrefix)); at->Valid(); at->Next()) {
    if (!ledger_.load(at->key().ToString(), at->value().ToString()))
      return Error{options_.path + ": its list of blob files cannot be read"};
  }
  return at->status().ok() ? Status() : database_.explain("read", at->status());
}

void Blobs::load_index() {
  index_ = {};
  if (!options_.indexes_blobs || ledger_.files().empty()) return;
  leveldb::ReadOptions read = checked_read();
  read.fill_cache = false;
  const std::unique_ptr<leveldb::Iterator> at(database_.db().NewIterator(read));
  for (at->SeekToFirst(); at->Valid(); at->Next())
    index_.set(view_of(at->key()), blob_address(view_of(at->value())));
  // LevelDB skips a block that it cannot read, and then shows the older values of its keys.
  if (!at->status().ok()) index_ = {};
}

Status Blobs::open() {
  SKALD_RETURN_IF_ERROR(load());
  load_index();
  std::uint64_t bytes = 0;
  for (const auto& [number, file] : ledger_.files()) bytes += file.size;
  for (const auto& [number, file] : ledger_.files()) {
    if (std::cmp_not_equal(files_.size(path_of(number)), file.size))
      return damage(path_of(number) +
                    ": missing or of the wrong size, unless the MANIFEST is damaged");
    if (!options_.mode.verifies || bytes > kVerifyAtOnceBytes) continue;
    SKALD_RETURN_IF_ERROR(verify(files_, path_of(number)));
  }
  std::vector<std::string> names;
  files_.list(options_.path, names);
  for (const std::string& name : names) {
    if (name.ends_with(".blob") && !ledger_.files().contains(number_in(name)))
      files_.remove(options_.path + "/" + name);
  }
  return {};
}

// -- reading

Blobs::Pin Blobs::begin_reading(bool also_later) {
  const std::lock_guard lock(mutex_);
  return {this, [reader = ledger_.begin_reading(also_later)](Blobs* self) {
            const std::lock_guard ending(self->mutex_);
            self->ledger_.end_reading(reader);
          }};
}

std::pair<const leveldb::Snapshot*, Blobs::Pin> Blobs::snapshot() {
  const std::lock_guard lock(writing_);
  return {database_.db().GetSnapshot(), begin_reading(false)};
}

Result<std::optional<std::string>> Blobs::stored(std::string_view key) {
  std::string value;
  const leveldb::Status got = database_.db().Get(checked_read(), slice_of(key), &value);
  if (got.ok()) return std::optional(std::move(value));
  if (got.IsNotFound()) return std::optional<std::string>();
  return database_.explain("read", got);
}

Result<std::string> Blobs::read(std::string_view key, const BlobAddress& address) {
  std::string bytes(address.size, '\0');
  const std::string path = path_of(address.file);
  if (const std::int64_t got = database_.open_files().read(path, address.offset, bytes); got < 0)
    return database_.noted(read_error(path, got));
  const std::optional<BlobRecord> record = BlobRecord::at(bytes);
  std::optional<std::string> value = record && record->key == key ? record->value() : std::nullopt;
  if (value) return std::move(*value);
  return database_.noted(bad_blob(path_of(address.file), address.offset));
}

/// Without `flatten`, GCC drops the call of prefetch().
[[gnu::flatten]] std::vector<std::optional<BlobAddress>> Blobs::indexed(
    std::span<const std::string_view> keys) const {
  std::vector<std::optional<BlobAddress>> addresses;
  addresses.reserve(keys.size());
  const std::lock_guard lock(mutex_);
  for (const std::string_view key : keys) index_.prefetch(key);
  for (const std::string_view key : keys) addresses.push_back(index_.find(key));
  return addresses;
}

std::optional<std::string_view> Blobs::try_read(std::string_view key, const BlobAddress& address,
                                                Buffers& buffers) {
  set_path(buffers.path, address.file);
  buffers.record.resize(address.size);
  if (database_.open_files().read(buffers.path, address.offset, buffers.record) != address.size)
    return std::nullopt;
  const std::optional<BlobRecord> record = BlobRecord::at(buffers.record);
  if (!record || record->key != key) return std::nullopt;
  if (!record->is_compressed) return record->stored;
  if (!record->unpack(buffers.plain)) return std::nullopt;
  return buffers.plain;
}

std::uint64_t Blobs::live_bytes(std::string_view begin, std::string_view end) const {
  const std::lock_guard lock(mutex_);
  return ledger_.live_bytes(begin, end);
}

// -- writing

/// For the record that reaches from `offset` to the end of the file.
void Blobs::put_address(Draft& draft, std::string_view key, std::size_t offset) {
  const BlobAddress address{draft.number, static_cast<std::uint32_t>(offset),
                            static_cast<std::uint32_t>(draft.file.size() - offset)};
  draft.add(key, encode(address));
  const std::lock_guard lock(mutex_);
  ledger_.add(key, address);
}

Status Blobs::write(std::span<const WriteView> writes) {
  const auto is_large = [this](const WriteView& one) {
    return one.value && one.value->size() >= options_.blob_value_bytes;
  };
  std::size_t bytes = 0;
  for (const WriteView& one : writes)
    bytes += is_large(one) ? one.key.size() + one.value->size() + 16 : 0;
  const bool makes_file = bytes >= options_.blob_file_bytes && bytes < INT32_MAX;
  Draft draft(*this);
  SKALD_RETURN_IF_ERROR(database_.usable());
  if (makes_file) draft.file.reserve(bytes);
  KeyFinder erased(database_);
  for (const WriteView& one : writes) {
    if (!one.is_new && ledger_.may_have(one.key)) {
      const auto before = address_in(one.value ? stored(one.key) : erased.find(one.key));
      // Behind damage, the old value just stays in its file.
      if (!before && !before.error().is_damage) return database_.poison(before.error());
      const std::lock_guard lock(mutex_);
      if (before && *before) ledger_.remove(one.key, **before);
    }
    if (makes_file && is_large(one)) {
      const std::size_t offset = draft.file.size();
      append_blob(draft.file, one.key, *one.value);
      put_address(draft, one.key, offset);
    } else {
      draft.add(one.key, one.value);
    }
  }
  return commit(draft);
}

Status Blobs::write_file(const Draft& draft) {
  SKALD_RETURN_IF_ERROR(options_.before_blob());
  const std::string path = path_of(draft.number);
  const int file = files_.create(path);
  if (file < 0) return io_error(path, "create", file);
  int done = write_fully(files_, file, draft.file);
  if (done >= 0) done = files_.sync(file);
  files_.close(file);
  if (done >= 0) done = files_.sync_directory(options_.path);
  if (done >= 0) return {};
  files_.remove(path);
  return io_error(path, "write", done);
}

Status Blobs::commit(Draft& draft) {
  if (Status s = draft.file.empty() ? Status() : write_file(draft); !s)
    return database_.poison(s.error());
  std::unique_lock lock(mutex_);
  for (const EngineWrite& one : ledger_.take_changes()) draft.add(one.key, one.value);
  lock.unlock();
  SKALD_RETURN_IF_ERROR(database_.write(draft.batch, false));
  lock.lock();
  ledger_.written();
  if (Indexer indexer(index_); options_.indexes_blobs && !(index_.empty() && draft.file.empty()))
    draft.batch.Iterate(&indexer);
  return {};
}

// -- garbage

Status Blobs::flush() {
  std::unique_lock lock(mutex_);
  const std::uint64_t batches = ledger_.batches();
  lock.unlock();
  SKALD_RETURN_IF_ERROR(database_.flush());
  lock.lock();
  const std::vector<std::uint64_t> removable = ledger_.take_removable(batches);
  lock.unlock();
  std::uint64_t bytes = 0;
  for (const std::uint64_t file : removable) {
    database_.open_files().close(path_of(file));
    bytes += std::max<std::int64_t>(files_.size(path_of(file)), 0);
    files_.remove(path_of(file));  // if that fails, the next open() does it
  }
  lock.lock();
  const std::uint64_t moved = std::min(bytes, moved_bytes_);
  moved_bytes_ -= moved;
  freed_bytes_ += bytes - moved;
  return {};
}

Status Blobs::remove_dead() {
  std::unique_lock lock(mutex_);
  if (!ledger_.has_dead()) return {};
  lock.unlock();
  return flush();
}

/// The draft keeps other writers out, so the key still has its address when the batch arrives.
Status Blobs::move_live(std::uint64_t file, Draft& draft) {
  if (!ledger_.files().contains(file)) return {};
  KeyFinder finder(database_);
  const Status moved =
      visit(files_, path_of(file), file, [&](const BlobRecord& record, const BlobAddress& address) {
        const auto now = address_in(finder.find(record.key));
        if (!now) return Status(now.error());
        if (*now != address) return Status();
        draft.file.append(record.bytes);
        put_address(draft, record.key, draft.file.size() - address.size);
        const std::lock_guard lock(mutex_);
        ledger_.remove(record.key, address);
        moved_bytes_ += address.size;
        return Status();
      });
  if (!moved) return database_.poison(moved.error());
  const std::lock_guard lock(mutex_);
  ledger_.emptied(file);
  return {};
}

Result<bool> Blobs::collect(std::uint64_t garbage_max) {
  constexpr std::size_t kFilesAtOnce = 4;  // other writers wait meanwhile
  std::unique_lock lock(mutex_);
  const std::vector<std::uint64_t> sparse = ledger_.sparse(garbage_max);
  lock.unlock();
  std::size_t moved = 0;
  for (std::size_t next = 0; next < sparse.size();) {
    if (moved >= options_.write_buffer_bytes) return true;
    Draft draft(*this);
    SKALD_RETURN_IF_ERROR(database_.usable());
    const std::size_t end = std::min(next + kFilesAtOnce, sparse.size());
    while (next < end && draft.file.size() < options_.write_buffer_bytes / 16) {
      SKALD_RETURN_IF_ERROR(move_live(sparse[next++], draft));
    }
    SKALD_RETURN_IF_ERROR(commit(draft));
    moved += draft.file.size();
  }
  return false;
}

}  // namespace skald::store
