"""Wrong clocks for nodes."""
import glob
import os
import subprocess

from tests.wire.harness import Skip, have, preloaded
from tools.testbed import Node, write_file

SHIM = r"""
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
/* The file $WALL_STEP has two steps in seconds: of the wall clock and the time since boot. */
int clock_gettime(clockid_t clock, struct timespec* now) {
  static int (*real)(clockid_t, struct timespec*);
  if (!real) *(void**)&real = dlsym(RTLD_NEXT, "clock_gettime");
  int status = real(clock, now);
  FILE* file = clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME
                   ? fopen(getenv("WALL_STEP"), "r") : NULL;
  long wall = 0, boot = 0;
  if (file) {
    if (fscanf(file, "%ld %ld", &wall, &boot) == 2)
      now->tv_sec += clock == CLOCK_REALTIME ? wall : boot;
    fclose(file);
  }
  return status;
}
"""
DAY = 86_400


class WallClock:
    """A node's wall clock that can be stepped: a library put before libc."""

    def __init__(self, place):
        self.file = os.path.join(place, "step")
        self.library = os.path.join(place, "wall.so")
        self.step(0)
        subprocess.run([have("c++"), "-x", "c", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o",
                        self.library, "-", "-ldl"], input=SHIM.encode(), check=True)

    def step(self, seconds, since_boot=0):
        write_file(self.file + ".new", f"{seconds} {since_boot}")
        os.replace(self.file + ".new", self.file)

    def in_force(self):
        """Nodes that start in this context have this clock."""
        return preloaded(self.library, WALL_STEP=self.file)

    def broker(self, data):
        with self.in_force():
            return Node(2, {"node.data_dir": data})


def wrong_clock(by):
    """The variables that shift the clock of a program by libfaketime, such as by "+1h".

    The `faketime` command is of no use here. It fails if a killed program with the same pid has
    left its semaphore behind, while the library goes on. The library is the one for threads; with
    the other, a thread of a node may read the true time while another one reads the settings."""
    found = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not found:
        raise Skip("faketime is not installed")
    return {"LD_PRELOAD": found[0], "FAKETIME": by}
