// Fuzzes the parsing of a sink's messages, their conversion to JSON and to line protocol, and the
// validator is_jsonb().
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/shaper.h"
#include "tests/fuzz/fault.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skald;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (sink::is_jsonb(bytes) && sink::is_jsonb(std::string(bytes) + "]"))
    fuzz::fault("JSON has an end too many");
  std::string json;
  sink::put_json(json, sink::Message(bytes), {});
  if (!json.contains("\\u0000") && !sink::is_jsonb(json)) fuzz::fault("a message is no JSON");
  const config::SinkOptions options{
      .type = config::SinkType::influxdb, .tags = {"topic", "a"}, .text_fields = {"b", "value"}};
  sink::Message message(sink::Row{{}, bytes, bytes});
  if (sink::Shaper::make(options)->shape(message) && message.row_count() > 0 &&
      std::ranges::count(message.rows->front().payload, '\n') != 1)
    fuzz::fault("a row is not one line");
  return 0;
}
