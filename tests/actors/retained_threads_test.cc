// Tests SharedRetained with threads, for ThreadSanitizer. Avoids CAF, which causes false reports.
//
// Readers never see a message go back to an older one. A thread that is notified of a message sees
// that message or a newer one.
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "actors/state/shared_retained.h"

namespace {

using skald::mqtt::Publication;

constexpr std::uint64_t kVersions = 20'000;
constexpr int kReaders = 3;

struct World {
  skald::actors::SharedRetained retained;
  std::atomic<std::uint64_t> told{0};
  std::atomic<int> faults{0};
};

void watch(World& world) {
  std::uint64_t version = 0;
  std::uint64_t last = 0;
  while (last < kVersions) {
    const std::uint64_t told = world.told.load(std::memory_order_acquire);
    if (const auto now = world.retained.newer(version)) {
      const auto* message = now->find("t", "a/b");
      const std::uint64_t number = message == nullptr ? 0 : (*message)->info().sequence;
      if (number < last) ++world.faults;
      last = number;
    }
    if (last < told) ++world.faults;  // saw an older message than the announced one
  }
}

}  // namespace

int main() {
  World world;
  std::uint64_t never = 0;
  if (world.retained.newer(never) != nullptr) return 1;  // nothing yet
  std::vector<std::thread> readers;
  for (int i = 0; i < kReaders; ++i) readers.emplace_back(watch, std::ref(world));
  const auto messages = std::make_shared<skald::actors::SharedMessages>(1);
  for (std::uint64_t number = 1; number <= kVersions; ++number) {
    skald::mqtt::PublicationInfo info;
    info.sequence = number;
    messages->change(0, [&](skald::retain::Messages::Tries& tries) {
      tries.change("t", "a/b") = {Publication::make(info, "t", "a/b", {}, "x"), 0};
      tries.change("t", "c/" + std::to_string(number)) = tries.change("t", "a/b");
    });
    world.retained.changed(messages);
    world.told.store(number, std::memory_order_release);
  }
  for (std::thread& reader : readers) reader.join();
  if (world.faults == 0) return 0;
  std::fprintf(stderr, "%d faults\n", world.faults.load());
  return 1;
}
