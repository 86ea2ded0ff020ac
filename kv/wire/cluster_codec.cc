#include "kv/wire/cluster_codec.h"

#include <capnp/message.h>

#include "kv/wire/capnp_bytes_codec.h"
#include "kv/wire/cluster.capnp.h"

namespace skald::wire {

std::string encode(const landscape::Introduction& node) {
  capnp::MallocMessageBuilder message;
  auto to = message.initRoot<schema::Introduction>();
  to.setNode(node.node.value);
  to.setName(blob(node.name));
  to.setEndpoint(blob(node.endpoint));
  to.setCluster(node.cluster.value);
  to.setYields(node.yields);
  to.setBootstrap(node.bootstrap);
  to.setLevel(node.level);
  to.setSupportedLevel(node.supported_level);
  to.setIsEdge(node.is_edge);
  auto seeds = to.initSeeds(static_cast<unsigned>(node.seeds.size()));
  for (unsigned i = 0; i < seeds.size(); ++i) seeds.set(i, blob(node.seeds[i]));
  auto removed = to.initRemoved(static_cast<unsigned>(node.removed.size()));
  for (unsigned i = 0; i < removed.size(); ++i) {
    removed[i].setNode(node.removed[i].node.value);
    removed[i].setEndpoint(blob(node.removed[i].endpoint));
    removed[i].setName(blob(node.removed[i].name));
  }
  return to_bytes(message);
}

Result<landscape::Introduction> decode_introduction(std::string_view bytes) {
  return read_message<schema::Introduction>(
      bytes, [](schema::Introduction::Reader from) -> Result<landscape::Introduction> {
        landscape::Introduction node;
        node.node = NodeId{from.getNode()};
        node.name = text(from.getName());
        node.endpoint = text(from.getEndpoint());
        node.cluster = ClusterId{from.getCluster()};
        node.yields = from.getYields();
        node.bootstrap = from.getBootstrap();
        node.level = from.getLevel();
        node.supported_level = from.getSupportedLevel();
        node.is_edge = from.getIsEdge();
        for (const auto seed : from.getSeeds()) node.seeds.emplace_back(text(seed));
        for (const auto one : from.getRemoved()) {
          node.removed.push_back({NodeId{one.getNode()}, std::string(text(one.getEndpoint())),
                                  std::string(text(one.getName()))});
        }
        return node;
      });
}

std::string encode(const landscape::StoreAnnouncement& store) {
  capnp::MallocMessageBuilder message;
  auto to = message.initRoot<schema::Store>();
  auto replicas = to.initReplicas(static_cast<unsigned>(store.replicas.size()));
  for (unsigned i = 0; i < replicas.size(); ++i) {
    const landscape::StoreAnnouncement::Replica& replica = store.replicas[i];
    replicas[i].setDescriptor(blob(range::encode(replica.descriptor)));
    replicas[i].setLeads(replica.leads);
    replicas[i].setTerm(replica.term);
    replicas[i].setDisk(replica.weight.size.disk);
    replicas[i].setMemory(replica.weight.size.memory);
    replicas[i].setOperationsPerS(replica.weight.operations_per_s);
  }
  to.setFreeDisk(store.free.disk);
  to.setFreeMemory(store.free.memory);
  to.setHasCaughtUp(store.has_caught_up);
  to.setLoggedMibPerS(store.logged_mib_per_s);
  to.setHasSlowDisk(store.has_slow_disk);
  to.setCondition(static_cast<std::uint8_t>(store.condition));
  to.setScrubbedMs(store.scrubbed_ms);
  auto digests = to.initDigests(static_cast<unsigned>(store.digests.size()));
  for (unsigned i = 0; i < digests.size(); ++i) {
    const landscape::Digest& digest = store.digests[i];
    digests[i].setRange(digest.range.value);
    digests[i].setScrubMs(digest.scrub_ms);
    digests[i].setIndex(digest.index);
    digests[i].setHash(digest.hash);
    auto holders = digests[i].initHolders(static_cast<unsigned>(digest.holders.size()));
    for (unsigned k = 0; k < holders.size(); ++k) holders.set(k, digest.holders[k].value);
  }
  auto empty = to.initEmpty(static_cast<unsigned>(store.empty.size()));
  for (unsigned i = 0; i < empty.size(); ++i) empty.set(i, store.empty[i].value);
  return to_bytes(message);
}

Result<landscape::StoreAnnouncement> decode_store(std::string_view bytes) {
  return read_message<schema::Store>(
      bytes, [](schema::Store::Reader from) -> Result<landscape::StoreAnnouncement> {
        landscape::StoreAnnouncement store;
        store.has_caught_up = from.getHasCaughtUp();
        store.logged_mib_per_s = from.getLoggedMibPerS();
        store.has_slow_disk = from.getHasSlowDisk();
        store.free = {from.getFreeDisk(), from.getFreeMemory()};
        for (const auto one : from.getReplicas()) {
          Result<range::Descriptor> range = range::decode_descriptor(text(one.getDescriptor()));
          SKALD_RETURN_IF_ERROR(range);
          const landscape::Weight weight{{one.getDisk(), one.getMemory()}, one.getOperationsPerS()};
          store.replicas.push_back({std::move(*range), one.getLeads(), one.getTerm(), weight});
        }
        for (const std::uint64_t range : from.getEmpty()) store.empty.push_back(RangeId{range});
        store.condition = static_cast<landscape::Condition>(from.getCondition());
        store.scrubbed_ms = from.getScrubbedMs();
        for (const auto one : from.getDigests()) {
          store.digests.push_back(
              {RangeId{one.getRange()}, one.getScrubMs(), one.getIndex(), one.getHash()});
          for (const std::uint64_t holder : one.getHolders())
            store.digests.back().holders.push_back(range::StoreId{holder});
        }
        return store;
      });
}

}  // namespace skald::wire
