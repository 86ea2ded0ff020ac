// Put before libc by tests: each sync takes 15 ms more, as on an SD card or a hard disk. With the
// variable SLOW_DISK_FILE, it takes as many milliseconds more as that file says at the time.
#include <dlfcn.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <thread>

namespace {

using Sync = int (*)(int);

int late(const char* name, int file) {
  int milliseconds = 15;
  if (const char* path = std::getenv("SLOW_DISK_FILE")) {
    milliseconds = 0;
    std::ifstream(path) >> milliseconds;
  }
  std::this_thread::sleep_for(std::chrono::milliseconds(milliseconds));
  return reinterpret_cast<Sync>(dlsym(RTLD_NEXT, name))(file);
}

}  // namespace

extern "C" {
int fsync(int file) { return late("fsync", file); }
int fdatasync(int file) { return late("fdatasync", file); }
}
