"""Wrong clocks for nodes."""
import os
import subprocess

from tests.wire.harness import have, preloaded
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
    """The variables that faketime sets for its programs. Without `-m`, a thread of a node may read
    the true time while another one reads faketime's settings."""
    printed = subprocess.check_output([have("faketime"), "-m", "-f", by, "env"], text=True)
    return {name: value for name, value in (line.split("=", 1) for line in printed.splitlines())
            if name.startswith("FAKETIME") or name == "LD_PRELOAD"}
