#include "actors/rpc/gossip_codec.h"

#include <capnp/message.h>

#include "actors/rpc/gossip.capnp.h"
#include "kv/wire/capnp_bytes_codec.h"

namespace skald::actors {
namespace {

unsigned count_of(std::size_t size) { return static_cast<unsigned>(size); }

void write(const gossip::Delta& delta, schema::News::Builder to) {
  to.setNode(delta.node.value);
  to.setAfter(delta.after);
  auto entries = to.initEntries(count_of(delta.entries.size()));
  for (unsigned i = 0; i < entries.size(); ++i) {
    entries[i].setKey(wire::blob(delta.entries[i].key));
    entries[i].setValue(wire::blob(delta.entries[i].value));
    entries[i].setVersion(delta.entries[i].version);
  }
}

gossip::Delta read(schema::News::Reader from) {
  gossip::Delta delta{NodeId{from.getNode()}, from.getAfter(), {}};
  for (const auto entry : from.getEntries()) {
    delta.entries.push_back({std::string(wire::text(entry.getKey())),
                             std::string(wire::text(entry.getValue())), entry.getVersion()});
  }
  return delta;
}

}  // namespace

std::string encode(const gossip::Message& message) {
  capnp::MallocMessageBuilder bytes;
  auto to = bytes.initRoot<schema::Gossip>();
  auto digest = to.initDigest(count_of(message.digest.size()));
  unsigned at = 0;
  for (const auto& [node, version] : message.digest) {
    digest[at].setNode(node.value);
    digest[at++].setVersion(version);
  }
  to.setAsks(message.asks);
  auto deltas = to.initDeltas(count_of(message.deltas.size()));
  for (unsigned i = 0; i < deltas.size(); ++i) write(message.deltas[i], deltas[i]);
  return wire::to_bytes(bytes);
}

Result<gossip::Message> decode_gossip(std::string_view bytes) {
  return wire::read_message<schema::Gossip>(
      bytes, [](schema::Gossip::Reader from) -> Result<gossip::Message> {
        gossip::Message message;
        for (const auto known : from.getDigest()) {
          message.digest[NodeId{known.getNode()}] = known.getVersion();
        }
        message.asks = from.getAsks();
        for (const auto delta : from.getDeltas()) message.deltas.push_back(read(delta));
        return message;
      });
}

}  // namespace skald::actors
