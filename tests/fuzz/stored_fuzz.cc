// Fuzzes a persistent session. The input chooses the client's actions, network faults, the timing
// of commits, and node crashes. tests/mqtt/broker/session/stored_world.h checks the invariants.
#include <cstddef>
#include <cstdint>

#include "tests/fuzz/fault.h"
#include "tests/mqtt/broker/session/stored_world.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::uint8_t* const end = data + size;
  skald::session::testing::StoredWorld world([&data, end](std::uint32_t below) {
    // The choice 0 makes a read of the queue fail, so it must not repeat for ever during heal().
    return data == end ? below - 1 : std::uint32_t{*data++} % below;
  });
  for (int step = 0; step < 3000 && data != end && world.fault().empty(); ++step) world.step();
  world.heal();
  if (!world.fault().empty()) skald::fuzz::fault(world.fault());
  return 0;
}
