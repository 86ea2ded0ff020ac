// The process's memory allocator: tcmalloc in the program, glibc's in tests and under sanitizers.
//
// Messages are allocated on one thread and freed on another, which tcmalloc does much faster
// (design.md section 3). Both allocators keep freed memory until they are told to release it.
#pragma once

namespace skald::actors {

/// Call it once, before a node starts its threads.
void tune_allocator();
/// Returns freed memory to the operating system. Thread-safe, but slow: call it in the background.
void release_free_memory();

}  // namespace skald::actors
