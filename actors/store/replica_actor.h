// The actor of one replica: it stands for the replica in `skald ctl actors`.
//
// Pinned to the thread of its store, which creates and ends it. The replica's work is done by its
// core (kv/host/replica.h), which the store's core calls.
#pragma once

#include "actors/loop/pinned.h"
#include "actors/messages.h"

namespace skald::actors {

class ReplicaActor final : public Pinned {
 public:
  using Pinned::Pinned;

  const char* name() const override { return "replica"; }
  caf::behavior make_behavior() override {
    return {[](Tick) {}};
  }
};

}  // namespace skald::actors
