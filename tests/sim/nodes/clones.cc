#include "tests/sim/nodes/clones.h"

#include <algorithm>

#include "kv/timing.h"

namespace skald::sim {

Clones::Clones(MqttCluster& originals, Scheduler& scheduler)
    : originals_(originals), scheduler_(scheduler), cluster_(originals.blank_twin()) {
  for (const auto& original : originals.nodes) {
    MqttNode& clone = of(*original);
    original->copy_disk(false, &clone)();
    clone.on_begin_anew = [] {};
    clone.on_rebuild = [](MqttNode&) { SKALD_ASSERT(false); };  // nobody gives it a permit
    if (!original->is_retired) clone.start();
  }
}

void Clones::stop() {
  for (const auto& clone : cluster_->nodes) clone->crash();
}

void Clones::stray(const MqttNode& original) {
  of(original).start();
  dial(static_cast<Machine>(original.id().value));
}

void Clones::dial(Machine clone) {
  is_accepted_ |= cluster_->links.greet(clone, originals_.links);
  scheduler_.after(timing::kCallRefusedUs, [this, clone] { dial(clone); });
}

bool Clones::is_passed(const MqttNode& original) {
  return std::ranges::all_of(originals_.in_use(), [&](const MqttNode* other) {
    const auto& seen = other->directory().counters.seen;
    return other == &original || !other->is_up() ||
           (seen.contains(original.id()) &&
            seen.at(original.id()).count > of(original).directory().counters.count);
  });
}

}  // namespace skald::sim
