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
/* Steps of the wall clock alone: seconds in the file $WALL_STEP. */
int clock_gettime(clockid_t clock, struct timespec* now) {
  static int (*real)(clockid_t, struct timespec*);
  if (!real) *(void**)&real = dlsym(RTLD_NEXT, "clock_gettime");
  int status = real(clock, now);
  FILE* file = clock == CLOCK_REALTIME ? fopen(getenv("WALL_STEP"), "r") : NULL;
  long step = 0;
  if (file) {
    if (fscanf(file, "%ld", &step) == 1) now->tv_sec += step;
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

    def step(self, seconds):
        write_file(self.file + ".new", str(seconds))
        os.replace(self.file + ".new", self.file)

    def broker(self, data):
        with preloaded(self.library, WALL_STEP=self.file):
            return Node(2, {"node.data_dir": data})


def wrong_clock(by):
    """The variables that faketime sets for its programs."""
    printed = subprocess.check_output([have("faketime"), "-f", by, "env"], text=True)
    return {name: value for name, value in (line.split("=", 1) for line in printed.splitlines())
            if name.startswith("FAKETIME") or name == "LD_PRELOAD"}
