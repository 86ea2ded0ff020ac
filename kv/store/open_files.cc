#include "kv/store/open_files.h"

#include <leveldb/cache.h>

#include "kv/store/files.h"

namespace skald::store {
namespace {

struct KeptFile {
  ~KeptFile() { files.close(file); }

  FileSystem& files;
  int file;
};

}  // namespace

OpenFiles::OpenFiles(FileSystem& files, std::size_t most)
    : files_(files), open_(leveldb::NewLRUCache(most)) {}
OpenFiles::~OpenFiles() = default;

std::int64_t OpenFiles::read(const std::string& path, std::uint64_t offset, std::span<char> into) {
  leveldb::Cache::Handle* handle = open_->Lookup(path);
  if (handle == nullptr) {
    const int file = files_.open_read(path);
    if (file < 0) return file;
    handle =
        open_->Insert(path, new KeptFile{files_, file}, 1,
                      [](const leveldb::Slice&, void* one) { delete static_cast<KeptFile*>(one); });
  }
  const std::int64_t got =
      read_fully(files_, static_cast<KeptFile*>(open_->Value(handle))->file, offset, into);
  open_->Release(handle);
  return got;
}

void OpenFiles::close(const std::string& path) { open_->Erase(path); }
void OpenFiles::close_all() { open_->Prune(); }

}  // namespace skald::store
