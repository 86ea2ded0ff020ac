// One step of an erasure at the leader of an inbox range (docs/internals/erasure.md).
//
// It reads about a megabyte of a tenant's records, in the order of their keys, and proposes one
// command that erases what it has found. It keeps nothing between steps, so ranges may split and
// leaders change.
#pragma once

#include <functional>

#include "mqtt/state/inbox/deletion.h"

namespace skald::stores {

class Service;

using Searched = std::function<void(inbox::SearchAnswer)>;

/// Calls `done` once, after its turn (read_turns.h) or when the command is applied. Requires:
/// `service` is the inbox store.
void search_here(Service& service, const inbox::SearchQuestion& question, Searched done);

}  // namespace skald::stores
