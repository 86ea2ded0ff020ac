#include "actors/store/open_stores.h"

#include <utility>

#include "actors/process/log.h"
#include "actors/store/store_setup.h"
#include "kv/range/read_stores.h"
#include "kv/store/memory_engine.h"
#include "kv/store/memory_log_store.h"

namespace skald::actors {

namespace {

Result<std::unique_ptr<store::LogStore>> open_log(NodeState& node, store::DataDirectory* directory,
                                                  const host::DiskBuffers& buffers) {
  if (directory == nullptr) {
    return std::unique_ptr<store::LogStore>(std::make_unique<store::MemoryLogStore>());
  }
  store::DiskLogOptions options{.path = {},
                                .write_buffer_bytes = buffers.log,
                                .table_bytes = 2 * buffers.table,
                                .open_files_max = node.descriptors.database_files};
  if (!directory->may_have_peers()) {
    options.on_lost_end = [&node](const Error& lost) {
      log_error("{}. This node serves without those; see `skald ctl problems`", lost.message);
      node.disk.with([&lost](host::DiskHealth& health) { health.loss = lost.message; });
    };
  }
  return directory->open_log(options);
}

Result<std::unique_ptr<store::DataStore>> open_data(const NodeState& node,
                                                    store::DataDirectory* directory, StoreKind kind,
                                                    const host::DiskBuffers& buffers) {
  if (directory != nullptr) {
    return directory->open_store(store_name(kind),
                                 {.path = {},
                                  .write_buffer_bytes = buffers.data,
                                  .table_bytes = buffers.table,
                                  .open_files_max = node.descriptors.database_files,
                                  .indexes_blobs = kind == StoreKind::retain});
  }
  return store::DataStore::open(std::make_unique<store::MemoryEngine>(false));
}

}  // namespace

Result<OpenedStores> open_stores(NodeState& node, const NodeDirectory& directory,
                                 Background& background) {
  const host::DiskBuffers buffers = host::buffers_for(node.options.node.disk_reserve_bytes);
  auto log = open_log(node, directory.get(), buffers);
  SKALD_RETURN_IF_ERROR(log);
  OpenedStores opened;
  opened.log = std::make_unique<LogWriter>(std::move(*log), node.log_stats, node.disk_room);
  for (const StoreKind kind : kStoreKinds) {
    const bool is_lost = directory.inspection().lost_stores.contains(kind);
    auto data = open_data(node, is_lost ? nullptr : directory.get(), kind, buffers);
    SKALD_RETURN_IF_ERROR(data);
    const Result<range::AppliedIndexes> applied =
        is_lost ? range::committed_indexes(opened.log->log()) : range::applied_indexes(**data);
    SKALD_RETURN_IF_ERROR(applied);
    auto found =
        range::read_log(opened.log->log(), static_cast<store::StoreNumber>(kind), *applied);
    SKALD_RETURN_IF_ERROR(found);
    found->has_lost_data = is_lost;
    auto setup = std::make_shared<StoreSetup>(node, kind, std::move(*data),
                                              directory.get() == nullptr, *opened.log, background);
    SKALD_RETURN_IF_ERROR(setup->service->store().open(std::move(*found)));
    opened.setups.emplace_back(kind, std::move(setup));
  }
  return opened;
}

}  // namespace skald::actors
