// A library to put before a node's allocator (LD_PRELOAD). It counts the calls of operator new.
//
// The file $ALLOCATIONS_FILE holds a Tally that all nodes share. Counting slows them down, so the
// benchmark switches it on only while it measures no CPU.
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <new>

// From the tcmalloc of the program. The helper that starts a node has none, and never calls this.
extern "C" [[gnu::weak]] void* tc_new(std::size_t bytes);

namespace {

struct Tally {
  std::atomic<std::uint64_t> is_on;
  std::atomic<std::uint64_t> calls;
};

Tally* tally = nullptr;

[[gnu::constructor]] void map_tally() {
  const int file = open(std::getenv("ALLOCATIONS_FILE"), O_RDWR | O_CLOEXEC);
  void* const mapped = mmap(nullptr, sizeof(Tally), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  close(file);
  tally = static_cast<Tally*>(mapped);
}

}  // namespace

void* operator new(std::size_t bytes) {
  if (tally != nullptr && tally->is_on.load(std::memory_order_relaxed)) ++tally->calls;
  return tc_new(bytes);
}

void* operator new[](std::size_t bytes) { return operator new(bytes); }
