// Finds the symptoms in the readings of a node. Pure.
#pragma once

#include <string>

#include "mqtt/operations/problems/readings.h"

namespace skald::problem {

/// A thread or a disk hangs if it has not answered for this long.
inline constexpr std::uint64_t kHangsMs = 5000;

/// `before` are the readings of a second ago. `name` is that of the node.
void add_node_symptoms(const std::string& name, const Readings& before, const Readings& now,
                       Symptoms& to);

/// True if the node can store and publish now.
bool is_sound(const Readings& now);

}  // namespace skald::problem
