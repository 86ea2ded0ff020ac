// A library that tests preload to simulate a slow disk. It makes each sync take 15 ms longer, as on
// an SD card or a hard disk. If the environment variable SLOW_DISK_FILE is set, the delay in
// milliseconds is read from that file instead, and a lower one also ends a delay that has begun.
#include <dlfcn.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <thread>

namespace {

using Sync = int (*)(int);

std::chrono::milliseconds delay() {
  const char* const path = std::getenv("SLOW_DISK_FILE");
  int milliseconds = path == nullptr ? 15 : 0;
  if (path != nullptr) std::ifstream(path) >> milliseconds;
  return std::chrono::milliseconds(milliseconds);
}

int late(const char* name, int file) {
  constexpr std::chrono::milliseconds kStep(500);
  for (std::chrono::milliseconds waited(0), whole; waited < (whole = delay()); waited += kStep)
    std::this_thread::sleep_for(std::min(kStep, whole - waited));
  return reinterpret_cast<Sync>(dlsym(RTLD_NEXT, name))(file);
}

}  // namespace

extern "C" {
int fsync(int file) { return late("fsync", file); }
int fdatasync(int file) { return late("fdatasync", file); }
}
