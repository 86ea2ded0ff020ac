#include "actors/store/open_stores.h"

#include <utility>

#include "actors/state/messages.h"
#include "kv/range/read_stores.h"
#include "kv/store/memory_engine.h"
#include "kv/store/memory_log_store.h"

namespace skald::actors {

namespace {

Result<std::unique_ptr<store::LogStore>> open_log(store::DataDirectory* directory) {
  if (directory == nullptr) {
    return std::unique_ptr<store::LogStore>(std::make_unique<store::MemoryLogStore>());
  }
  return directory->open_log({});
}

Result<std::unique_ptr<store::DataStore>> open_data(store::DataDirectory* directory,
                                                    StoreKind kind) {
  if (directory != nullptr) return directory->open_store(store_name(kind), {});
  return store::DataStore::open(std::make_unique<store::MemoryEngine>(false));
}

}  // namespace

Result<OpenedStores> open_stores(NodeState& node, store::DataDirectory* directory,
                                 Background& background) {
  auto log = open_log(directory);
  if (!log) return log.error();
  OpenedStores opened;
  opened.log = std::make_unique<LogWriter>(std::move(*log), background, node.log_stats);
  for (const StoreKind kind : kStoreKinds) {
    auto data = open_data(directory, kind);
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
