#include "actors/rpc/hello_codec.h"

#include <algorithm>
#include <string_view>

namespace skald::actors {
namespace {

/// Strings from another node are truncated to this length, because they appear in our log.
constexpr std::size_t kMaxTextBytes = 255;
constexpr std::size_t kMaxMembers = 1000;

std::string text(capnp::Text::Reader from) {
  std::string clean(from.cStr(), std::min(from.size(), kMaxTextBytes));
  for (char& c : clean) {
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = '?';
  }
  return clean;
}

void write_endpoint(const config::Endpoint& endpoint, schema::Endpoint::Builder to) {
  to.setHost(endpoint.host);
  to.setPort(endpoint.port);
}

config::Endpoint read_endpoint(schema::Endpoint::Reader from) {
  return {text(from.getHost()), from.getPort()};
}

void write_counters(const gossip::Counters& counters, schema::Hello::Builder to) {
  to.setCountAtStart(counters.at_start);
  to.setCount(counters.count);
  auto list = to.initSeen(static_cast<unsigned>(counters.seen.size()));
  unsigned i = 0;
  for (const auto& [node, seen] : counters.seen) {
    auto one = list[i++];
    one.setNode(node.value);
    one.setCount(seen.count);
    one.setProcess(seen.process);
  }
}

gossip::Counters read_counters(schema::Hello::Reader from) {
  gossip::Counters counters{from.getCountAtStart(), from.getCount(), {}};
  for (const schema::SeenCount::Reader one : from.getSeen()) {
    if (counters.seen.size() == gossip::kCountedMax) break;
    counters.seen[NodeId{one.getNode()}] = {one.getCount(), one.getProcess()};
  }
  return counters;
}

}  // namespace

void write_hello(const gossip::Hello& hello, schema::Hello::Builder to) {
  to.setCluster(hello.cluster);
  to.setEnv(hello.env);
  to.setNode(hello.node.value);
  to.setName(hello.name);
  to.setProcess(hello.process);
  to.setOldestProtocol(hello.oldest_protocol);
  to.setProtocol(hello.protocol);
  to.setTimeScale(hello.time_scale);
  to.setVersion(hello.version);
  to.setClockMs(hello.clock_ms);
  to.setHasTime(hello.has_time);
  to.setWallMs(hello.wall_ms);
  to.setStoredAheadMs(hello.stored_ahead_ms);
  to.setIsClockTrusted(hello.is_clock_trusted);
  to.setAccountsDigest(hello.accounts_digest);
  write_counters(hello.counters, to);
  write_endpoint(hello.address, to.initAddress());
  const auto count = static_cast<unsigned>(std::min(hello.members.size(), kMaxMembers));
  auto members = to.initMembers(count);
  for (unsigned i = 0; i < count; ++i) write_endpoint(hello.members[i], members[i]);
}

gossip::Hello read_hello(schema::Hello::Reader from) {
  gossip::Hello hello;
  hello.cluster = from.getCluster();
  hello.env = text(from.getEnv());
  hello.node = NodeId{from.getNode()};
  hello.name = text(from.getName());
  hello.process = from.getProcess();
  hello.oldest_protocol = from.getOldestProtocol();
  hello.protocol = from.getProtocol();
  hello.time_scale = from.getTimeScale();
  hello.version = text(from.getVersion());
  hello.clock_ms = from.getClockMs();
  hello.has_time = from.getHasTime();
  hello.wall_ms = from.getWallMs();
  hello.stored_ahead_ms = from.getStoredAheadMs();
  hello.is_clock_trusted = from.getIsClockTrusted();
  hello.accounts_digest = from.getAccountsDigest();
  hello.counters = read_counters(from);
  hello.address = read_endpoint(from.getAddress());
  for (const schema::Endpoint::Reader member : from.getMembers()) {
    if (hello.members.size() == kMaxMembers) break;
    hello.members.push_back(read_endpoint(member));
  }
  return hello;
}

}  // namespace skald::actors
