// The threads, connections and queue space that a node may use on this machine.
#pragma once

#include <cstddef>
#include <cstdint>

#include "actors/process/descriptors.h"
#include "config/options.h"

namespace skald::actors {

struct Capacity {
  std::size_t loops = 0;    ///< threads that serve connections
  std::size_t workers = 0;  ///< threads of CAF's scheduler
  std::size_t hashers = 0;  ///< threads that verify passwords
  DescriptorBudget descriptors;
  std::uint64_t queue_bytes_max = 0;  ///< limit for the queues of all sessions together
};

/// Computes the node's capacity. Values that the options leave unset are derived from the CPUs and
/// memory that the process may use. Also raises the process's file descriptor limit as far as the
/// system allows.
Capacity capacity_for(const config::Options& options);

}  // namespace skald::actors
