// Fuzzes the decoders and the state machine of queues. Depending on the first byte, the input is
// either fed to all decoders or applied as operations to two replicas. One of the replicas is
// rebuilt after each operation.
#include <cstddef>
#include <cstdint>

#include "config/base/release.h"
#include "mqtt/state/dist/codec.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/queue/claim_buffer.h"
#include "mqtt/state/queue/dead_letter.h"
#include "tests/fuzz/fault.h"
#include "tests/mqtt/state/queue/replica.h"

namespace skald::queue {
namespace {

void take_all(const Claims& claims) {
  ClaimBuffer buffer;
  if (buffer.wants(claims)) buffer.add(claims);
  buffer.take_while([](std::uint64_t, mqtt::PublicationView&) { return true; });
  if (buffer.bytes() != 0) fuzz::fault("an empty buffer has bytes");
}

void apply_all(Reader reader) {
  const std::string id = "$share/g/a";
  Replica leader, follower;
  for (int left = 50; left > 0; --left) {
    Operation operation;
    FieldReader f(reader, 1);
    f.constant(kFormatVersion);
    f(operation);
    if (!reader.ok()) return;
    for (Replica* replica : {&leader, &follower}) {
      replica->command([&](Step& step) { replica->apply(step, id, operation); });
      replica->wait(400);
    }
    if (leader.records != follower.records) fuzz::fault("the replicas differ");
    if (!follower.rebuild()) fuzz::fault("a rebuild refuses what was written");
    const Queue* queue = leader.machine.find(Replica::prefix_of(id));
    if (queue == nullptr) continue;
    std::uint64_t present = queue->backlog().waiting();
    for (const auto& [who, state] : queue->consumers()) {
      present += state.claims.size();
      take_all(leader.blocks().claims(*queue, who, 0));
    }
    if (present != leader.usage_of(id).messages)
      fuzz::fault("a message neither waits nor is claimed");
  }
}

template <class... T>
void decode_as_each(std::string_view bytes) {
  const auto check = [bytes](auto value) {
    if (!decode(bytes, value)) return;
    for (std::uint32_t level = 1; level <= kRelease.level; ++level) {
      if (encoded(value, level) == bytes) return;
    }
    fuzz::fault("a value has two encodings at one level");
  };
  (check(T{}), ...);
}

/// False if `bytes` can be read, but not after they are written again: at each level from 2 on, and
/// at level 1 unless their version byte says that they need more.
bool comes_back(std::string_view bytes, auto read, auto write) {
  const auto value = read(bytes);
  if (!value) return true;
  for (std::uint32_t level = 2; level <= kRelease.level; ++level) {
    if (!read(write(*value, level))) return false;
  }
  const std::string old = write(*value, 1);
  return old.front() != bytes.front() || read(old);
}

void decode_all(std::string_view bytes) {
  decode_as_each<Answer, Claims, Header, Segment, Returned, Consumer, Recent>(bytes);
  if (Claims claims; decode(bytes, claims)) take_all(claims);
  const std::optional<Origin> origin = origin_of(bytes);
  if (origin && as_dead_letter(origin->properties, origin->name, origin->reason) != bytes)
    fuzz::fault("a wrong origin");
  if (!comes_back(bytes, inbox::decode_command, inbox::encode_command))
    fuzz::fault("a command of inboxes does not come back");
  if (!comes_back(bytes, inbox::decode_peer_message, inbox::encode_peer_message))
    fuzz::fault("a message of a peer does not come back");
  if (!comes_back(bytes, dist::decode_command, dist::encode_command))
    fuzz::fault("a command of dist does not come back");
}

}  // namespace
}  // namespace skald::queue

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  skald::Reader reader({reinterpret_cast<const char*>(data), size});
  reader.u8() % 2 == 0 ? skald::queue::apply_all(reader) : skald::queue::decode_all(reader.rest());
  return 0;
}
