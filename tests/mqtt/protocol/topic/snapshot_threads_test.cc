// One thread changes a filter trie and publishes snapshots, while other threads match topics
// against older snapshots. No data may be lost, torn or freed too early. The test is meant for
// ThreadSanitizer and AddressSanitizer, and links no other code.
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "config/base/random.h"
#include "mqtt/protocol/topic/tenant_tries.h"

namespace skald::topic {
namespace {

constexpr std::uint64_t kSteps = 60'000;
constexpr std::uint64_t kFilters = 300;

using Tries = TenantTries<std::uint64_t>;

/// A snapshot with its expected contents. Each filter must have the value that was last written to
/// it.
struct Published {
  Tries tries;
  std::vector<std::uint64_t> values;  // expected value of each filter; 0 if it is absent
};

std::string filter_of(std::uint64_t i) { return "a/" + std::to_string(i) + "/+"; }

class Slot {
 public:
  void publish(std::shared_ptr<const Published> next) {
    const std::lock_guard lock(mutex_);
    current_ = std::move(next);
  }
  std::shared_ptr<const Published> take() {
    const std::lock_guard lock(mutex_);
    return current_;
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<const Published> current_;
};

bool check(const Published& published, std::uint64_t i) {
  std::uint64_t sum = 0;
  published.tries.match("t", "a/" + std::to_string(i) + "/x",
                        [&sum](std::uint64_t value) { sum += value; });
  return sum == published.values[i];
}

/// A reader thread. It also copies and drops handles, so that readers and the writer change
/// reference counts concurrently.
void read(Slot& slot, std::uint64_t seed, std::atomic<bool>& stop, std::atomic<int>& wrong) {
  Random random(seed);
  std::vector<Published> kept;
  while (!stop.load()) {
    const std::shared_ptr<const Published> now = slot.take();
    if (!check(*now, random.below(kFilters))) ++wrong;
    if (random.one_in(4)) kept.push_back(*now);
    if (!kept.empty()) {
      const Published& old = kept[random.below(kept.size())];
      if (!check(old, random.below(kFilters))) ++wrong;
    }
    if (kept.size() > 10) kept.erase(kept.begin(), kept.begin() + 5);
  }
}

int run() {
  Slot slot;
  Published state{Tries(7), std::vector<std::uint64_t>(kFilters)};
  slot.publish(std::make_shared<const Published>(state));
  std::atomic<bool> stop{false};
  std::atomic<int> wrong{0};
  std::vector<std::thread> readers;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    readers.emplace_back([&slot, seed, &stop, &wrong] { read(slot, seed, stop, wrong); });
  }
  Random random(1);
  for (std::uint64_t step = 1; step <= kSteps; ++step) {
    const std::uint64_t i = random.below(kFilters);
    if (random.one_in(3)) {
      state.tries.erase("t", filter_of(i));
      state.values[i] = 0;
    } else {
      state.tries.change("t", filter_of(i)) = step;
      state.values[i] = step;
    }
    if (random.one_in(3)) slot.publish(std::make_shared<const Published>(state));
  }
  stop = true;
  for (std::thread& reader : readers) reader.join();
  if (wrong != 0) std::fprintf(stderr, "%d wrong matches\n", wrong.load());
  return wrong == 0 ? 0 : 1;
}

}  // namespace
}  // namespace skald::topic

int main() { return skald::topic::run(); }
