// Checks whether a history of register operations is linearizable. Used by tests/chaos and
// tests/sim.
//
// Uses Wing and Gong's search, with Lowe's memoisation of visited pairs (set of linearized
// operations, register value). Keys are checked separately, because a history is linearizable
// exactly when each key's history is (Herlihy and Wing, locality).
//
// An operation of unknown outcome has no end time. It may take effect at any time after it was
// invoked, or never. The caller must leave out reads of unknown outcome.
//
// Three rules keep the search small:
// * An operation that does not change the state is taken as soon as it fits, and never
//   reconsidered.
// * An unknown operation is taken only if the next operation sees its effect, and among identical
//   ones only the first.
// * A value that must still be read is not overwritten unless another write can restore it.
// The memo holds 128-bit hashes. With 10^8 entries, a false verdict by collision is less likely
// than 10^-21.
//
// The search may take time exponential in the number of concurrent writes, so it gives up after
// `max_steps` steps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace skald::checker {

inline constexpr std::uint64_t kNoEnd = ~std::uint64_t{0};

enum class Action : std::uint8_t { kRead, kWrite, kCas };

/// One operation on a register. Requires: invoke <= end. If one operation ends at the same time at
/// which another is invoked, the two count as concurrent.
struct Operation {
  std::uint64_t invoke = 0;
  std::uint64_t end = kNoEnd;  // kNoEnd: unknown outcome
  Action action = Action::kRead;
  std::uint64_t value = 0;     // the value that was read or written, or the new value of a CAS
  std::uint64_t expected = 0;  // the value that a CAS expects to find
  // For a CAS with a known outcome: false if it failed because the register did not hold
  // `expected`.
  bool succeeded = true;
};

enum class Linearizable : std::uint8_t { kYes, kNo, kGaveUp };

struct Verdict {
  Linearizable answer = Linearizable::kYes;
  /// For kNo, the index of the furthest operation that the search reached but could not linearize.
  std::size_t stuck = 0;
  std::uint64_t steps = 0;
};

/// Checks the operations on one key.
Verdict check_register(std::span<const Operation> operations, std::uint64_t initial,
                       std::uint64_t max_steps);

struct KeyedOperation {
  std::uint64_t key = 0;
  Operation operation;
};

struct KeyedVerdict {
  Verdict verdict;  // the first kNo, or else the first kGaveUp, or else kYes
  // The key that got this verdict. Note that verdict.stuck is an index into the operations of all
  // keys.
  std::uint64_t key = 0;
};

/// Checks each key separately, starting from `initial` and with its own budget of `max_steps`.
KeyedVerdict check_registers(std::span<const KeyedOperation> operations, std::uint64_t initial,
                             std::uint64_t max_steps);

}  // namespace skald::checker
