"""A disk that a case can fill."""
import contextlib
import os
import shutil
import subprocess
import tempfile

from tests.wire.harness import MB, Skip
from tools.testbed import Node


class SmallDisk:
    """A file system of its own, with a file that can be deleted to make room."""

    def __init__(self, size, filler):
        self.path = tempfile.mkdtemp(prefix="skald-disk-")
        mounted = os.geteuid() == 0 and subprocess.run(
            ["mount", "-t", "tmpfs", "-o", f"size={size}", "skald-test", self.path],
            check=False).returncode == 0
        if not mounted:
            os.rmdir(self.path)
            raise Skip("a tmpfs cannot be mounted here (that takes root)")
        self.data = self.path + "/data"
        self.fill("filler", filler)

    def fill(self, name, size):
        with open(f"{self.path}/{name}", "wb") as file:
            for _ in range(size >> 20):
                file.write(b"x" * MB)

    def fill_up(self):
        """As another program would: until the disk refuses."""
        with contextlib.suppress(OSError):
            self.fill("filler", 1 << 40)

    def make_room(self, name="filler"):
        os.remove(f"{self.path}/{name}")

    def free(self):
        info = os.statvfs(self.path)
        return info.f_bavail * info.f_frsize

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for broker in Node.started:
            broker.process.kill()
            broker.process.wait()
        subprocess.run(["umount", "-l", self.path], check=False)
        shutil.rmtree(self.path, ignore_errors=True)
