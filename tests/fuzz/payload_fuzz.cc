// Fuzzes the decoders of binary payloads: CBOR, protobuf, and Sparkplug B with its births.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "mqtt/connectors/sink/births.h"
#include "mqtt/connectors/sink/cbor_json.h"
#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/protobuf_json.h"
#include "mqtt/connectors/sink/shaper.h"
#include "mqtt/connectors/sink/sparkplug_json.h"
#include "tests/fuzz/fault.h"
#include "tests/mqtt/connectors/sink/example_types.h"

namespace skald::sink {
namespace {

void check_json(const Result<std::string>& json) {
  if (json && json->find("\\u0000") == std::string::npos && !is_jsonb(*json))
    fuzz::fault("a payload has become no JSON");
}

void check_rows(const Row& row, const MetricNames* birth) {
  for (const auto type : {config::SinkType::influxdb, config::SinkType::mqtt}) {
    const config::SinkOptions options{.sparkplug = config::SinkSparkplug::metrics, .type = type};
    Message message(row);
    if (!Shaper::make(options)->shape(message, birth)) continue;
    for (const Row* one : rows_of({&message})) {
      if (type == config::SinkType::mqtt) {
        check_json(std::string(one->payload));
      } else if (std::ranges::count(one->payload, '\n') != 1) {
        fuzz::fault("a row is not one line");
      }
    }
  }
}

/// The payload is both the birth and the data, so its metrics can refer to each other.
void check_births(std::string_view bytes) {
  const Row birth{{}, "spBv1.0/g/NBIRTH/n", bytes}, data{{}, "spBv1.0/g/NDATA/n", bytes};
  const SparkplugTopic topic = *SparkplugTopic::parse(data.topic);
  Births first(UINT64_MAX), next(UINT64_MAX), damaged(UINT64_MAX);
  Births::Changes changes;
  first.take(*SparkplugTopic::parse(birth.topic), birth, changes);
  next.load(changes.at(0));
  const MetricNames* const names = next.take(topic, data, changes);
  if (names == nullptr || *names != *first.take(topic, data, changes))
    fuzz::fault("a stored birth has other names");
  check_rows(data, names);
  damaged.load({topic.key(), std::string(bytes)});
}

}  // namespace
}  // namespace skald::sink

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skald::sink;
  static const auto types = ProtobufTypes::read(example_types());
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  check_json(cbor_json(bytes));
  check_json((*types)->json(bytes, "a.B"));
  if (const auto own = ProtobufTypes::read(skald::auth::base64(bytes, true)))
    check_json((*own)->json("\x08\x01", "B"));
  check_json(sparkplug_json(bytes));
  check_births(bytes);
  return 0;
}
