#include "actors/process/allocator.h"

#include <malloc.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <utility>
#include <vector>

#include "kv/timing.h"

// From <gperftools/malloc_extension_c.h>. Their addresses are null unless tcmalloc is linked.
extern "C" {
[[gnu::weak]] int MallocExtension_GetNumericProperty(const char* property, std::size_t* value);
[[gnu::weak]] int MallocExtension_SetNumericProperty(const char* property, std::size_t value);
[[gnu::weak]] void MallocExtension_ReleaseToSystem(std::size_t bytes);
[[gnu::weak]] void MallocExtension_MarkThreadIdle();
}

namespace skald::actors {

namespace {

constexpr std::size_t kReleasedAtOnceBytes = 4 << 20;

/// How often memory has been released. It never changes without tcmalloc.
std::atomic<std::uint32_t> releases = 0;

bool has_tcmalloc() { return MallocExtension_ReleaseToSystem != nullptr; }

std::size_t free_heap_bytes() {
  std::size_t bytes = 0;
  MallocExtension_GetNumericProperty("tcmalloc.pageheap_free_bytes", &bytes);
  return bytes;
}

/// Asks for little at a time, because tcmalloc meanwhile holds a lock that all threads need.
void release_heap_bytes(std::size_t bytes) {
  for (std::size_t done = 0; done < bytes; done += kReleasedAtOnceBytes)
    MallocExtension_ReleaseToSystem(kReleasedAtOnceBytes);
  releases.fetch_add(1, std::memory_order_relaxed);
}

/// tcmalloc keeps up to 2,048 freed blocks of each size for passing them between threads, and has
/// no call that empties this "transfer cache". After a purge those blocks are scattered, and kept
/// 15 MiB of pages. So take them, and return them in lots that are too small for that cache.
void empty_transfer_cache() {
  constexpr std::size_t kBlocksMax = 2048, kBytesMax = 1 << 20, kSizeMax = 2048, kLot = 16;
  std::vector<void*> blocks;
  for (std::size_t size = 8; size <= kSizeMax;) {
    blocks.resize(std::min(kBlocksMax, kBytesMax / size));
    for (void*& one : blocks) one = std::malloc(size);
    size = std::max(size, malloc_usable_size(blocks.front())) + 1;
    for (std::size_t i = 0; i < blocks.size(); ++i) {
      if (i % kLot == 0) MallocExtension_MarkThreadIdle();
      std::free(blocks[i]);
    }
  }
  MallocExtension_MarkThreadIdle();
}

}  // namespace

/// Disables glibc's "fast bins". They collect small freed blocks, which some later allocator call
/// merges all at once. After a million routes are freed, that call would block Raft's ticks for 0.7
/// seconds.
///
/// Also limits the freed blocks that tcmalloc caches for the threads. Each one keeps its pages from
/// being released, so with the default of 32 MiB, a node kept 45 MiB more after a burst.
void tune_allocator(std::size_t loops) {
  mallopt(M_MXFAST, 0);
  if (!has_tcmalloc()) return;
  MallocExtension_SetNumericProperty("tcmalloc.max_total_thread_cache_bytes", (7 + loops) << 20);
}

void release_free_memory() {
  if (!has_tcmalloc()) return void(malloc_trim(0));
  MallocExtension_MarkThreadIdle();
  release_heap_bytes(free_heap_bytes());
}

void follow_release_of_memory() {
  thread_local std::uint32_t seen = 0;
  const std::uint32_t now = releases.load(std::memory_order_relaxed);
  if (std::exchange(seen, now) != now) MallocExtension_MarkThreadIdle();
}

void UnusedMemory::tick(std::uint64_t now_us) {
  if (!has_tcmalloc()) return;
  least_free_bytes_ = std::min(least_free_bytes_, free_heap_bytes());
  if (now_us - since_us_ < timing::kQuietMs * 1000) return;
  // By now the loops have followed the last release.
  if (const std::uint32_t now = releases; std::exchange(seen_releases_, now) != now)
    empty_transfer_cache();
  if (least_free_bytes_ >= kReleasedAtOnceBytes) release_heap_bytes(least_free_bytes_);
  since_us_ = now_us;
  least_free_bytes_ = free_heap_bytes();
}

}  // namespace skald::actors
