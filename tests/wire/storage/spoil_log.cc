// `spoil_log DIRECTORY` appends an entry that no release can apply to each dist range of a stopped
// single node. halted_range_test.py uses it.
#include "config/base/store_kind.h"
#include "kv/range/command.h"
#include "kv/range/read_stores.h"
#include "kv/store/data_directory.h"
#include "kv/store/files.h"

int main(int count, char** arguments) {
  using namespace skald;
  store::PosixFileSystem files;
  if (count != 2 || !files.exists(arguments[1])) return 2;
  auto directory = store::DataDirectory::open(files, arguments[1], NodeId{1});
  auto log = directory.value()->open_log({});
  const auto found =
      range::read_log(*log.value(), static_cast<store::StoreNumber>(StoreKind::dist), {});
  std::string command = range::encode(range::Command{1, 1, range::UserCommand{}});
  command.pop_back();
  store::WriteSet writes;
  for (const range::HostStart::Log& one : found.value().logs) {
    store::ReplicaWrite& write = writes.replicas.emplace_back();
    write.who = one.key;
    write.entries = {{one.log.last_index + 1, one.log.hard_state.term,
                      static_cast<std::uint8_t>(raft::EntryKind::kCommand), command}};
  }
  return log.value()->append(writes) ? 0 : 1;
}
