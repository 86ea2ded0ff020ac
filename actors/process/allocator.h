// The process's memory allocator: tcmalloc in the program, glibc's in tests and under sanitizers.
//
// Messages are allocated on one thread and freed on another, which tcmalloc does much faster
// (design.md section 3). Both allocators keep freed memory until they are told to release it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skald::actors {

/// Call it once, before a node starts its threads. `loops` is the number of those for connections.
void tune_allocator(std::size_t loops);
/// Returns freed memory to the operating system. Thread-safe, but slow: call it in the background.
void release_free_memory();
/// Empties the calling thread's cache of freed blocks, if memory has been released since its last
/// call. These blocks would keep their pages from being released, too. Cheap enough for each round.
void follow_release_of_memory();

/// Releases the memory that has stayed free for some seconds, for example after a huge packet.
/// tcmalloc would do so only while more is being freed. Owned by the main thread.
class UnusedMemory {
 public:
  /// Call it several times a second.
  void tick(std::uint64_t now_us);

 private:
  std::uint64_t since_us_ = 0;
  std::uint32_t seen_releases_ = 0;
  std::size_t least_free_bytes_ = 0;  // the minimum since since_us_
};

}  // namespace skald::actors
