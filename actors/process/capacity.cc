#include "actors/process/capacity.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "mqtt/broker/dispatch/receivers.h"

namespace skald::actors {

namespace {

/// Returns the folders of the process's cgroup and of all its ancestors, because their limits apply
/// too. Supports cgroup v1 and v2 (cgroups(7)). `controller` selects the hierarchy in v1.
std::vector<std::filesystem::path> control_groups(const std::string& controller) {
  std::vector<std::filesystem::path> folders;
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {  // "0::/path", "4:cpu,cpuacct:/path"
    const std::size_t first = line.find(':'), second = line.find(':', first + 1);
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const bool is_its = ("," + controllers + ",").find("," + controller + ",") != std::string::npos;
    if (!controllers.empty() && !is_its) continue;
    const std::filesystem::path root = std::filesystem::path("/sys/fs/cgroup") / controllers;
    folders.push_back(root);
    for (const auto& part : std::filesystem::path(line.substr(second + 1)).relative_path()) {
      folders.push_back(folders.back() / part);
    }
  }
  return folders;
}

/// The number of CPUs that affinity and quota allow, rounded up.
std::size_t usable_cpus() {
  cpu_set_t set;
  std::int64_t cpus =
      sched_getaffinity(0, sizeof set, &set) == 0 ? CPU_COUNT(&set) : sysconf(_SC_NPROCESSORS_ONLN);
  for (const std::filesystem::path& folder : control_groups("cpu")) {
    std::int64_t quota = 0, period = 0;  // "max" or -1 means no quota
    if (!(std::ifstream(folder / "cpu.max") >> quota >> period)) {
      std::ifstream(folder / "cpu.cfs_quota_us") >> quota;
      std::ifstream(folder / "cpu.cfs_period_us") >> period;
    }
    if (quota > 0 && period > 0) cpus = std::min(cpus, (quota + period - 1) / period);
  }
  return static_cast<std::size_t>(std::max<std::int64_t>(1, cpus));
}

std::uint64_t usable_memory() {
  const auto pages = static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES));
  std::uint64_t memory = pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  for (const std::filesystem::path& folder : control_groups("memory")) {
    for (const char* file : {"memory.max", "memory.limit_in_bytes"}) {
      std::uint64_t bytes = 0;
      if (std::ifstream(folder / file) >> bytes) memory = std::min(memory, bytes);
    }
  }
  return memory;
}

}  // namespace

Capacity capacity_for(const config::Options& options) {
  const std::size_t cores = usable_cpus();
  const config::NodeOptions& node = options.node;
  Capacity capacity;
  capacity.loops = std::min<std::size_t>(node.loops != 0 ? node.loops : cores, dispatch::kMaxLoops);
  capacity.workers = node.workers != 0 ? node.workers : std::max<std::size_t>(1, cores / 2);
  const std::size_t hashers = options.auth.hash_threads;
  capacity.hashers = hashers != 0 ? hashers : std::max<std::size_t>(1, cores / 2);
  capacity.descriptors = DescriptorBudget::of_process();
  capacity.queue_bytes_max =
      node.queue_memory_bytes != 0 ? node.queue_memory_bytes : usable_memory() / 4;
  return capacity;
}

}  // namespace skald::actors
