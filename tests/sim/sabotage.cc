// Proves that the simulator notices when a guard is missing. A guard is a numbered safety check
// (kv/raft/guards.h, kv/range/guards.h and similar files). This program switches off one guard at a
// time, and runs seeds until a checker reports a violation. For situations that seeds rarely reach,
// it also runs the golden Raft scripts and the cases of cases.h. Exits with 1 if a missing guard
// goes undetected.
// Usage: sabotage [--seeds N] [--guard G | --first G] [--jobs J] [--table FILE] [--cases 0]
// With --cases 0, the cases that were written for a guard are left out, to test a world.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "balancers/guards.h"
#include "gossip/guards.h"
#include "kv/host/guards.h"
#include "kv/range/guards.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/wire/guards.h"
#include "mqtt/node/guards.h"
#include "mqtt/state/cleanup_guards.h"
#include "mqtt/state/inbox/guards.h"
#include "mqtt/state/presence_guards.h"
#include "mqtt/state/queue/guards.h"
#include "mqtt/state/stream/guards.h"
#include "tests/kv/raft/script.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/engine/runner.h"
#include "tests/sim/nodes/mqtt_world.h"

#ifndef SKALD_SABOTAGE
#error "this program makes sense only with guards that can be switched off"
#endif

namespace skald::sim {
namespace {

/// The number of random seeds to try before falling back on the scripted tests.
constexpr std::uint64_t kSeedsFirst = 200;
constexpr int kFirstOfMqtt = 200;
/// Guards from this number on need a simulation with several nodes.
constexpr int kFirstOfCluster = 231;
constexpr int kFirstOfMembers = 431;
constexpr int kFirstOfClocks = 901;
constexpr int kLastOfClocks = 919;

/// The seed or script that first detected a switched-off guard.
struct Catch {
  std::uint64_t seeds = 0;  ///< the seed that failed; 0 if no seed did
  std::string where;        ///< names the seed or script; empty if nothing detected the sabotage
  std::string checker;
};

std::string content(const std::filesystem::path& path) {
  std::ifstream in(path);
  std::ostringstream out;
  out << in.rdbuf();
  return out.str();
}

/// Runs the golden scripts in name order, and returns the first whose output differs from the
/// recorded output.
Catch by_golden_script() {
  std::vector<std::filesystem::path> paths;
  for (const auto& file : std::filesystem::directory_iterator(SKALD_GOLDEN_DIR)) {
    paths.push_back(file.path());
  }
  std::sort(paths.begin(), paths.end());
  for (const auto& path : paths) {
    const Violation violation = run_apart([&path] {
      const std::string want = content(path);
      return raft::script::run(want) == want ? Violation{} : Violation{"golden script", "differs"};
    });
    if (!violation.none()) return {0, "script " + path.stem().string(), violation.checker};
  }
  return {};
}

Catch by_case() {
  for (const ScriptedCase& one : scripted_cases()) {
    if (one.has_clients) continue;
    const Violation violation = run_apart([&one] { return one.run(); });
    if (!violation.none()) return {0, "case " + std::string(one.name), violation.checker};
  }
  return {};
}

/// Runs the cases that were written for the guard, and returns the first that fails. A case that
/// also fails without sabotage proves nothing, and is skipped.
Catch by_mqtt_case(int guard) {
  for (const ScriptedCase& one : scripted_cases()) {
    if (std::ranges::count(one.guards, guard) == 0) continue;
    const Violation violation = run_apart([&one] { return one.run(); });
    const int sabotaged = std::exchange(sabotaged_guard, 0);
    const Violation anyway = run_apart([&one] { return one.run(); });
    sabotaged_guard = sabotaged;
    if (!anyway.none()) {
      std::printf("case %s fails though nothing is sabotaged: %s: %s\n", one.name,
                  anyway.checker.c_str(), anyway.what.c_str());
    } else if (!violation.none()) {
      return {0, "case " + std::string(one.name), violation.checker};
    }
  }
  return {};
}

Catch by_seeds(World world, std::uint32_t nodes, std::uint64_t first, std::uint64_t seeds,
               unsigned jobs) {
  if (seeds < first) return {};
  const BatchResult result = run_batch({first, seeds - first + 1, world, jobs, 0, 1, nodes});
  if (result.findings.empty()) return {};
  // With parallel jobs, a lower seed may fail, too. Any failing seed among the first `seeds` will
  // do.
  const Finding& finding = result.findings.front();
  return {finding.one.seed, "seed " + std::to_string(finding.one.seed), finding.violation.checker};
}

Catch hunt(const GuardInfo& guard, std::uint64_t seeds, unsigned jobs, bool has_cases) {
  sabotaged_guard = guard.number;
  const bool of_clocks = guard.number >= kFirstOfClocks && guard.number <= kLastOfClocks;
  const std::uint32_t nodes = guard.number >= kFirstOfCluster && !of_clocks ? 3 : 1;
  const bool of_raft = guard.number < 100;
  const bool of_presence =
      std::ranges::count(presence::kGuards, guard.number, &GuardInfo::number) > 0;
  const bool of_room = std::ranges::count(budget::kGuards, guard.number, &GuardInfo::number) > 0;
  const std::uint64_t base = of_presence ? kFirstSeedOfPresence : 0;
  const World world = of_raft                                         ? World::kGroup
                      : of_clocks                                     ? World::kClocks
                      : of_room                                       ? World::kRoom
                      : guard.number < kFirstOfMqtt                   ? World::kStores
                      : guard.number < kFirstOfMembers || of_presence ? World::kMqtt
                                                                      : World::kMembers;
  // Try the scripted case first. It takes a second, whereas 200 seeds take a minute.
  Catch found = has_cases ? by_mqtt_case(guard.number) : Catch{};
  if (found.where.empty()) {
    found = by_seeds(world, nodes, base + 1, base + std::min(seeds, kSeedsFirst), jobs);
  }
  if (found.where.empty() && !is_mqtt(world)) {
    found = of_raft ? by_golden_script() : by_case();
  }
  if (found.where.empty())
    found = by_seeds(world, nodes, base + kSeedsFirst + 1, base + seeds, jobs);
  sabotaged_guard = 0;
  // A seed that also fails without sabotage proves nothing.
  if (found.seeds != 0 && !run_apart(Case{world, found.seeds, {}, nodes}).none()) {
    std::printf("%s fails though nothing is sabotaged\n", found.where.c_str());
    return {};
  }
  return found;
}

std::string row(const GuardInfo& guard, const Catch& found) {
  const bool seed = found.where.rfind("seed", 0) == 0;
  return "| " + std::to_string(guard.number) + " | " + guard.name + " | " + guard.protects + " | " +
         (found.where.empty() ? "NOT CAUGHT" : found.checker) + " | " +
         (seed ? std::to_string(found.seeds) : found.where) + " |\n";
}

const char* const kTableHead =
    "# Guards and who misses them\n\n"
    "Written by `./dev sabotage --table tests/sim/SABOTAGE.md`: each guard is switched off alone "
    "in one build, and seeds\n(Raft: group world, ranges: store world, brokers: mqtt world, from "
    "231 on with "
    "three nodes, from 431 on the members world, 901 to 919 the clocks world) are run from 1 on "
    "until a checker complains; "
    "where they do not, a script "
    "does. From 201 on,\nscripts come first.\n\n"
    "| number | guard | invariant | checker that caught it | seeds to catch, or script |\n"
    "|---|---|---|---|---|\n";

struct Arguments {
  std::uint64_t seeds = 2000;
  int only = 0;
  int first = 0;
  unsigned jobs = 1;
  bool has_cases = true;
  std::string table;
};

int run(const Arguments& arguments) {
  const bool of_mqtt = std::max(arguments.only, arguments.first) >= kFirstOfMqtt;
  for (const auto& scripts : {by_golden_script, by_case}) {  // not needed for the MQTT guards
    const Catch broken = of_mqtt ? Catch{} : scripts();
    if (broken.where.empty()) continue;
    std::printf("%s fails though nothing is sabotaged\n", broken.where.c_str());
    return 1;
  }
  std::vector<GuardInfo> guards;
  for (const auto table : std::initializer_list<std::span<const GuardInfo>>{
           raft::kGuards, range::kGuards, broker::kGuards, wire::kGuards, queue::kGuards,
           inbox::kGuards, host::kGuards, balancers::kGuards, gossip::kGuards, node::kGuards,
           presence::kGuards, budget::kGuards, cleanup::kGuards, stream::kGuards}) {
    guards.insert(guards.end(), table.begin(), table.end());
  }
  std::string table = kTableHead;
  std::size_t missed = 0;
  std::size_t tried = 0;
  for (const GuardInfo& guard : guards) {
    if (arguments.only != 0 && guard.number != arguments.only) continue;
    if (guard.number < arguments.first) continue;
    ++tried;
    const Catch found = hunt(guard, arguments.seeds, arguments.jobs, arguments.has_cases);
    missed += found.where.empty() ? 1 : 0;
    table += row(guard, found);
    std::printf("%3d %-20s %s: %s\n", guard.number, guard.name,
                found.where.empty() ? "NOT CAUGHT" : found.where.c_str(), found.checker.c_str());
    std::fflush(stdout);
  }
  const std::string sum = std::to_string(tried - missed) + " of " + std::to_string(tried) +
                          " guards are missed when they are gone";
  if (!arguments.table.empty()) std::ofstream(arguments.table) << table << "\n" << sum << ".\n";
  std::printf("%s\n", sum.c_str());
  return missed == 0 && tried > 0 ? 0 : 1;
}

int main(int argc, char** argv) {
  Arguments arguments;
  for (int i = 1; i + 1 < argc; i += 2) {
    const auto number = std::strtoull(argv[i + 1], nullptr, 10);
    if (std::strcmp(argv[i], "--seeds") == 0) arguments.seeds = number;
    if (std::strcmp(argv[i], "--guard") == 0) arguments.only = static_cast<int>(number);
    if (std::strcmp(argv[i], "--first") == 0) arguments.first = static_cast<int>(number);
    if (std::strcmp(argv[i], "--jobs") == 0) arguments.jobs = static_cast<unsigned>(number);
    if (std::strcmp(argv[i], "--cases") == 0) arguments.has_cases = number != 0;
    if (std::strcmp(argv[i], "--table") == 0) arguments.table = argv[i + 1];
  }
  return run(arguments);
}

}  // namespace
}  // namespace skald::sim

int main(int argc, char** argv) { return skald::sim::main(argc, argv); }
