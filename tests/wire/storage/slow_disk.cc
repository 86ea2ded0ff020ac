// A library that tests preload to simulate a slow disk. It makes each sync take 15 ms longer, as on
// an SD card or a hard disk. If the environment variable SLOW_DISK_FILE is set, the delay in
// milliseconds is read from that file instead.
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
