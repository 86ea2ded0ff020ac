// Fuzzes a loop's broker. The input is a script of client actions
// (tests/mqtt/broker/byte_script.h).
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "tests/fuzz/fault.h"
#include "tests/mqtt/broker/byte_script.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view script(reinterpret_cast<const char*>(data), size);
  const std::string wrong = skald::broker::run_byte_script(script);
  if (!wrong.empty()) skald::fuzz::fault(wrong);
  return 0;
}
