// Where a message comes from, and the rules by which its room is judged. docs/guides/room.md has
// the outcomes for users, and tests/mqtt/broker/matrix_test.cc a row for each origin.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skald::broker {

enum class Origin : std::uint8_t {
  client,  ///< also an operator's publish by HTTP or `skald ctl`, and an import
  bridge,
  rule,     ///< a row of a sink of type `mqtt`
  delayed,  ///< a delayed message that is due
  will,
  presence,    ///< also the start or end of a problem
  birth_copy,  ///< the retained copy of a Sparkplug birth
  direct,      ///< an operator's message to one client
  retained,    ///< the copy for a new subscription of a persistent session
};

struct OriginRules {
  /// Tells whether a message is delivered or stored after its tenant has used up its share.
  enum class Allowance : std::uint8_t {
    none,
    passes,  ///< it may reach consumers that keep up
    stores,  ///< it may also be stored for absent ones, until the allowance is used up
  };
  /// Which tenant::WritePace it keeps.
  enum class Pace : std::uint8_t { none, messages, requests };

  /// Its publisher can be paused until the loop knows whether there is room, and is told of a
  /// refusal. Any other message is judged at once.
  bool waits;
  Allowance allowance;
  Pace pace;
  /// It leaves a queue of its tenant, so one copy needs no room. Otherwise a tenant that this queue
  /// has filled could never drain it.
  bool moves;
  /// A range repeats it until it is done. So it never times out, and receivers deduplicate it.
  bool comes_again;
};

constexpr OriginRules rules_of(Origin origin) {
  using Allowance = OriginRules::Allowance;
  using Pace = OriginRules::Pace;
  // clang-format off
  switch (origin) {  //               waits  allowance             pace            moves  again
    case Origin::client:      return {true,  Allowance::passes,    Pace::messages, false, false};
    case Origin::bridge:      return {true,  Allowance::passes,    Pace::messages, false, false};
    case Origin::rule:        return {true,  Allowance::stores,    Pace::messages, true,  false};
    case Origin::delayed:     return {true,  Allowance::passes,    Pace::messages, true,  true};
    case Origin::will:        return {false, Allowance::stores,    Pace::none,     false, true};
    case Origin::presence:    return {false, Allowance::stores,    Pace::none,     false, true};
    case Origin::birth_copy:  return {false, Allowance::stores,    Pace::none,     false, false};
    case Origin::direct:      return {false, Allowance::none,      Pace::requests, false, false};
    case Origin::retained:    return {false, Allowance::passes,    Pace::messages, false, false};
  }
  // clang-format on
  return {};
}

/// For the copies of a QoS 0 message whose origin waits: nobody waits for those.
constexpr OriginRules at_qos_0(OriginRules rules) {
  return {false, OriginRules::Allowance::passes, rules.pace, rules.moves, false};
}

}  // namespace skald::broker
