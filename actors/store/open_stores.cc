#include "actors/store/open_stores.h"

#include <spdlog/spdlog.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "actors/process/entropy.h"
#include "actors/state/messages.h"
#include "config/keys.h"
#include "kv/range/read_stores.h"
#include "kv/store/memory_engine.h"
#include "kv/store/memory_log_store.h"
#include "kv/store/overlay_file_system.h"
#include "mqtt/stores/format_check.h"

namespace skald::actors {

namespace {

Result<std::unique_ptr<store::LogStore>> open_log(store::DataDirectory* directory,
                                                  const host::DiskBuffers& buffers) {
  if (directory == nullptr) {
    return std::unique_ptr<store::LogStore>(std::make_unique<store::MemoryLogStore>());
  }
  return directory->open_log(
      {.path = {}, .write_buffer_bytes = buffers.log, .table_bytes = 2 * buffers.table});
}

Result<std::unique_ptr<store::DataStore>> open_data(store::DataDirectory* directory, StoreKind kind,
                                                    const host::DiskBuffers& buffers) {
  if (directory != nullptr) {
    return directory->open_store(
        store_name(kind),
        {.path = {}, .write_buffer_bytes = buffers.data, .table_bytes = buffers.table});
  }
  return store::DataStore::open(std::make_unique<store::MemoryEngine>(false));
}

}  // namespace

Result<std::unique_ptr<store::DataDirectory>> open_data_directory(store::FileSystem& files,
                                                                  const std::string& path) {
  if (std::error_code failed; !path.starts_with('/')) {
    const auto absolute = std::filesystem::weakly_canonical("./" + path, failed);
    if (!failed)
      spdlog::info("data_dir {} means {}", config::escaped(path),
                   config::escaped(absolute.string()));
  }
  const NodeId fresh{random_u64()};
  const std::string mark = path + "/CHECKED";
  if (!files.exists(mark) && files.exists(path + "/log")) {
    spdlog::info("checking the formats in {}; later starts skip this", path);
    store::OverlayFileSystem overlay;
    const auto view = store::DataDirectory::open(overlay, path, fresh);
    if (!view) return view.error();
    if ((*view)->in_use()) {
      if (Status s = stores::check_formats(**view, path); !s) return s.error();
    }
  }
  auto directory = store::DataDirectory::open(files, path, fresh);
  // Ignore a failure, as of a full disk: the next start only repeats the check.
  if (const int file = directory ? files.create(mark) : -1; file >= 0) files.close(file);
  return directory;
}

Result<OpenedStores> open_stores(NodeState& node, store::DataDirectory* directory,
                                 Background& background) {
  const host::DiskBuffers buffers = host::buffers_for(node.options.node.disk_reserve_bytes);
  auto log = open_log(directory, buffers);
  if (!log) return log.error();
  OpenedStores opened;
  opened.log = std::make_unique<LogWriter>(std::move(*log), node.log_stats, node.disk_room);
  for (const StoreKind kind : kStoreKinds) {
    auto data = open_data(directory, kind, buffers);
    if (!data) return data.error();
    auto found = range::read_log(opened.log->log(), static_cast<store::StoreNumber>(kind),
                                 range::applied_indexes(**data));
    if (!found) return found.error();
    auto setup = std::make_shared<StoreSetup>(node, kind, std::move(*data), directory == nullptr,
                                              *opened.log, background);
    if (Status s = setup->service->store().open(std::move(*found)); !s) return s.error();
    opened.setups.push_back(std::move(setup));
  }
  return opened;
}

}  // namespace skald::actors
