// The components of one store, including the interface through which its core accesses the node.
//
// Made by the main thread before the store's thread runs; then owned by the store actor.
#pragma once

#include <caf/actor.hpp>
#include <memory>

#include "actors/process/background.h"
#include "actors/state/node_state.h"
#include "actors/store/log_writer.h"
#include "kv/store/data_store.h"
#include "mqtt/node/stores/service.h"

namespace skald::actors {

struct StoreSetup {
  /// `node`, `writer` and `slow` must outlive this object. Call service->store().open() next.
  StoreSetup(NodeState& node, StoreKind kind, std::unique_ptr<store::DataStore> opened,
             bool in_memory, LogWriter& writer, Background& slow);

  std::unique_ptr<store::DataStore> data;
  std::shared_ptr<stores::Node> environment;
  std::unique_ptr<stores::Service> service;
  LogWriter& log;
  Background& background;
  caf::actor main;  // receives StoreReady and EpochEnded
};

}  // namespace skald::actors
