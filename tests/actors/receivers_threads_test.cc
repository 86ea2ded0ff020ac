// Three loop threads share one table of receivers, while a fourth thread updates its routes. Each
// loop must find exactly its own subscribers. Made for ThreadSanitizer.
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "actors/state/shared_receivers.h"
#include "config/base/random.h"
#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/state/dist/keys.h"
#include "tests/mqtt/broker/session/peer.h"

namespace skald::actors {
namespace {

constexpr std::uint16_t kLoops = 3;
constexpr int kSteps = 20'000;
constexpr std::size_t kFilters = 12;

std::string filter_of(std::size_t i) { return "a/" + std::to_string(i); }

void run_loop(SharedReceivers& receivers, std::uint16_t index, std::atomic<int>& wrong) {
  session::Workspace workspace;
  dispatch::Dispatch::Options options{};
  options.loop = index;
  options.loops = kLoops;
  options.match_cache_entries = 8;
  dispatch::Dispatch dispatch(options, workspace, receivers);
  session::testing::Peer peer(workspace, codec::Version::v311);
  peer.identity.publisher.session = 1;
  peer.connect();
  dispatch.add(peer.session);
  Random random(index + 1U);
  std::vector<bool> has(kFilters);
  for (int step = 0; step < kSteps; ++step) {
    const std::size_t i = random.below(kFilters);
    if (random.one_in(3)) {
      if (has[i]) {
        dispatch.unsubscribe(peer.session, filter_of(i));
      } else {
        dispatch.subscribe(peer.session, filter_of(i), {}, false);
      }
      has[i] = !has[i];
      continue;
    }
    if (random.one_in(4)) dispatch.new_burst();
    const std::string topic = filter_of(i);
    mqtt::PublicationView publication;
    publication.tenant = "t";
    publication.topic = topic;
    dispatch.publish(publication, nullptr, 1);
    if (dispatch.has_batches()) dispatch.take_batches(nullptr);
    if (peer.received().size() != (has[i] ? 1U : 0U)) ++wrong;
  }
}

void bring_routes(SharedReceivers& receivers, const std::atomic<bool>& stop) {
  dist::RouteTable routes(1, 0, NodeId{1});
  for (std::uint64_t step = 0; !stop.load(); ++step) {
    const dist::Route route{"t", filter_of(step % kFilters),
                            dist::NodeReceiver{{NodeId{2}, EpochNumber{1}}}};
    if (routes.find(route)) {
      routes.remove(route, dist::route_key(route));
    } else {
      routes.put(route, dist::route_key(route));
    }
    dispatch::take_routes(routes, receivers);
  }
}

int run() {
  SharedReceivers receivers;
  receivers.seed(7);
  std::atomic<int> wrong{0};
  std::atomic<bool> stop{false};
  std::thread store([&] { bring_routes(receivers, stop); });
  std::vector<std::thread> loops;
  for (std::uint16_t i = 0; i < kLoops; ++i) {
    loops.emplace_back([&receivers, i, &wrong] { run_loop(receivers, i, wrong); });
  }
  for (std::thread& loop : loops) loop.join();
  stop = true;
  store.join();
  if (wrong != 0) std::fprintf(stderr, "%d publishes went wrong\n", wrong.load());
  return wrong == 0 ? 0 : 1;
}

}  // namespace
}  // namespace skald::actors

int main() { return skald::actors::run(); }
