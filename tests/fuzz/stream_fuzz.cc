// Fuzzes what reaches a stream from outside: a subscription, a fetch from another node, and the
// answer to one.
#include <cstddef>
#include <cstdint>

#include "mqtt/state/stream/cursor.h"
#include "mqtt/state/stream/start.h"
#include "tests/fuzz/fault.h"
#include "tests/mqtt/state/stream/replica.h"

namespace skald::stream {
namespace {

Replica& filled() {
  static Replica replica;
  if (!replica.records.empty()) return replica;
  replica.run(Declare{{"s/#", 1, 2, {5000}}});
  for (int i = 0; i < 100; ++i) {
    replica.append({"s/" + std::to_string(i % 3), "s/a/b"});
    replica.wait(10);
  }
  return replica;
}

void take_all(Fetched fetched) {
  Cursor cursor(0, {}, false);
  for (cursor.hear(std::move(fetched)); !cursor.empty();) cursor.pop();
}

void try_all(std::string_view bytes) {
  if (topic::is_stream(bytes)) {
    const topic::StreamFilter parsed = topic::parse_stream(bytes);
    time_of_offset(parsed.start, 1'000'000, {});
    if (!parsed.prefix.empty() && std::string(parsed.prefix).append(parsed.filter) != bytes)
      fuzz::fault("a subscription is not its prefix and its filter");
    Layout{1, 8, default_key_levels(parsed.filter)}.partitions_of(parsed.filter);
  }
  if (Fetched fetched; kFormat.read(bytes, fetched)) take_all(std::move(fetched));
  if (Fetch fetch; kFormat.read(bytes, fetch)) {
    Fetched fetched = filled().fetch(fetch);
    if (fetched.messages.size() > fetch.max_bytes) fuzz::fault("an answer is too large");
    take_all(std::move(fetched));
  }
}

}  // namespace
}  // namespace skald::stream

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  skald::stream::try_all({reinterpret_cast<const char*>(data), size});
  return 0;
}
