// The kinds of damage to the disk of a simulated node. A scrub finds each of them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skald::sim {

enum class Rot : std::uint8_t {
  kUnreadBit,  ///< no read meets it
  kBlock,      ///< reads of some records of one store fail
  kRecords,    ///< reads of all its records fail
  kStore,      ///< the store takes no more writes, and does not open again
  kLog,        ///< reads of the log fail, and a start finds it damaged or without its end
};
inline constexpr std::size_t kRots = 5;

}  // namespace skald::sim
