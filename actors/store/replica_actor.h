// The actor of one replica: it owns the replica's core (kv/host/replica.h), and steps it with the
// ticks, Raft messages, requests and commands in its mailbox.
//
// It runs on the thread of its store. The store starts and stops the actor, and combines the writes
// of all replicas into one group commit.
#pragma once

#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "actors/loop/pinned.h"
#include "kv/host/replica.h"

namespace skald::actors {

class ReplicaActor final : public Pinned {
 public:
  ReplicaActor(caf::actor_config& config, std::shared_ptr<host::Replica> replica)
      : Pinned(config), replica_(std::move(replica)) {}

  const char* name() const override { return "replica"; }
  Handlers make_handlers() override;
  void on_exit() override { replica_.reset(); }

 private:
  void step(const range::Inputs& inputs);
  void show();

  std::shared_ptr<host::Replica> replica_;
  std::string command_;  // describes the last command of a balancer or operator
  // The values that this actor's status line (ActorStats) currently shows.
  std::tuple<const char*, raft::Term, raft::Index, std::string> shown_;
};

}  // namespace skald::actors
