#include "actors/allocator.h"

#include <malloc.h>

#include <cstddef>

// From <gperftools/malloc_extension_c.h>. Their addresses are null unless tcmalloc is linked.
extern "C" {
[[gnu::weak]] int MallocExtension_GetNumericProperty(const char* property, std::size_t* value);
[[gnu::weak]] void MallocExtension_ReleaseToSystem(std::size_t bytes);
}

namespace skald::actors {

/// Disables glibc's "fast bins". They collect small freed blocks, which some later allocator call
/// merges all at once. After a million routes are freed, that call would block Raft's ticks for 0.7
/// seconds.
void tune_allocator() { mallopt(M_MXFAST, 0); }

void release_free_memory() {
  if (MallocExtension_ReleaseToSystem == nullptr) return static_cast<void>(malloc_trim(0));
  // Ask for little at a time, because tcmalloc meanwhile holds a lock that all threads need.
  constexpr std::size_t kSliceBytes = 4 << 20;
  std::size_t free_bytes = 0;
  MallocExtension_GetNumericProperty("tcmalloc.pageheap_free_bytes", &free_bytes);
  for (std::size_t done = 0; done < free_bytes; done += kSliceBytes)
    MallocExtension_ReleaseToSystem(kSliceBytes);
}

}  // namespace skald::actors
