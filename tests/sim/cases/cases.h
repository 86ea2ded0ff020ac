// Scripted simulator cases for ranges, stores, leases and brokers. Each plays one sequence of
// events that random seeds rarely produce.
//
// Each case registers itself, and is a named test (cases_test.cc). A "guard" is a numbered safety
// check in the product code. sabotage.cc switches guards off, and runs the cases to show that they
// detect this. tests/sim/README.md has an overview of the cases and of Raft's golden scripts.
#pragma once

#include <vector>

#include "tests/sim/engine/outcome.h"

namespace skald::sim {

struct ScriptedCase {
  const char* name;
  Violation (*run)();
  bool has_clients = false;   ///< it runs whole nodes with MQTT clients
  std::vector<int> guards{};  ///< the case fails without each of these
};

inline std::vector<ScriptedCase>& scripted_cases() {
  static std::vector<ScriptedCase> all;
  return all;
}

}  // namespace skald::sim

#define SKALD_SIM_CASE(name, ...)                                                        \
  static Violation name();                                                               \
  [[maybe_unused]] static const auto name##_number =                                     \
      (scripted_cases().push_back({#name, name, __VA_ARGS__}), scripted_cases().size()); \
  static Violation name()

/// Each begins the definition of a case, whose body returns a Violation. The numbers of its guards
/// may follow the name.
#define SKALD_STORES_CASE(name) SKALD_SIM_CASE(name, false)
#define SKALD_MQTT_CASE(name, ...) SKALD_SIM_CASE(name, true, {__VA_ARGS__})
