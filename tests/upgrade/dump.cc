// `dump DIRECTORY` prints what the data directory of a stopped node holds, and changes nothing.
// stored.py reads the lines: STORE RANGE PART KEY VALUE, the last two in hexadecimal.
#include <cstdio>
#include <cstdlib>

#include "config/base/hex.h"
#include "config/base/store_kind.h"
#include "kv/range/read_stores.h"
#include "kv/store/data_directory.h"
#include "kv/store/overlay_file_system.h"

namespace skald {
namespace {

template <class Outcome>
Outcome checked(Outcome outcome) {
  if (outcome) return outcome;
  std::fprintf(stderr, "%s\n", outcome.error().message.c_str());
  std::_Exit(1);
}

void print(StoreKind kind, RangeId range, const char* part, std::string_view key,
           std::string_view value) {
  std::printf("%s %s %s", store_name(kind), hex_id(range.value).c_str(), part);
  for (const std::string_view bytes : {key, value}) {
    std::putchar(' ');
    for (const char byte : bytes) std::printf("%02x", static_cast<unsigned char>(byte));
  }
  std::putchar('\n');
}

void dump(StoreKind kind, store::DataStore& data, store::LogStore& log) {
  for (const store::ReplicaRecord& replica : data.replicas()) {
    print(kind, replica.range, "applied", "", std::to_string(data.applied(replica.range)->index));
    print(kind, replica.range, "descriptor", "", replica.config);
    const store::Extents local{{{}, replica.local_space}};
    for (const bool is_local : {false, true}) {
      auto at = checked(data.iterate(is_local ? local : replica.extents));
      for (; at->valid(); at->next())
        print(kind, replica.range, is_local ? "local" : "record", at->key(), at->value());
      static_cast<void>(checked(at->status()));
    }
  }
  const auto number = static_cast<store::StoreNumber>(kind);
  range::AppliedIndexes applied = range::applied_indexes(data);
  const auto found = checked(range::read_log(log, number, applied));
  for (const store::StoreRecord& record : found->records) {
    if (record.store == number) print(kind, {}, "tombstone", record.key, record.value);
  }
  for (const range::HostStart::Log& one : found->logs) {
    if (!one.log.meta.empty()) print(kind, one.key.range, "birth", "", one.log.meta);
    for (const store::LogEntry& entry : one.entries) {
      if (entry.index > applied[{one.key.range, one.key.replica}] && !entry.data.empty())
        print(kind, one.key.range, "unapplied", std::to_string(entry.index), entry.data);
    }
  }
}

}  // namespace
}  // namespace skald

int main(int count, char** arguments) {
  using namespace skald;
  store::OverlayFileSystem files;
  if (count != 2 || !files.exists(arguments[1])) return 2;
  auto directory = checked(store::DataDirectory::open(files, arguments[1], NodeId{1}));
  auto log = checked((*directory)->open_log({}));
  for (const StoreKind kind : kStoreKinds)
    dump(kind, **checked((*directory)->open_store(store_name(kind), {})), **log);
}
