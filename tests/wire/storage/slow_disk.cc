// Put before libc by slow_disk_test.py: each sync takes 15 ms, as on an SD card or a hard disk.
#include <dlfcn.h>
#include <time.h>

namespace {

using Sync = int (*)(int);

int late(const char* name, int file) {
  const timespec pause{0, 15'000'000};
  nanosleep(&pause, nullptr);
  return reinterpret_cast<Sync>(dlsym(RTLD_NEXT, name))(file);
}

}  // namespace

extern "C" {
int fsync(int file) { return late("fsync", file); }
int fdatasync(int file) { return late("fdatasync", file); }
}
