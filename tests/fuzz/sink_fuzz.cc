// Fuzzes the parsing of a sink's messages, their conversion to JSON, and the validator is_jsonb().
#include <cstddef>
#include <cstdint>

#include "mqtt/sink/json.h"
#include "tests/fuzz/fault.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skald;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (sink::is_jsonb(bytes) && sink::is_jsonb(std::string(bytes) + "]"))
    fuzz::fault("JSON has an end too many");
  std::string json;
  sink::put_json(json, sink::Message(bytes));
  if (json.find("\\u0000") == std::string::npos && !sink::is_jsonb(json))
    fuzz::fault("a message is no JSON");
  return 0;
}
