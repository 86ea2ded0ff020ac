"""The image, unpacked by umoci, and containers of it, made of namespaces."""
import contextlib
import json
import os
import re
import shutil
import subprocess
import tempfile

from tools.deploy.image.archive import write_native_archive
from tools.testbed import PATIENCE, ROOT, check

from .inside import Inside
from .machine import attempt, read, run, write


def password_in(printed):
    """From the output of `skald ctl user add`."""
    return re.search(r"shown only now: (\S+)", printed)[1]


class Image:
    def __init__(self, program, folder):
        self.folder, self.archive = folder, f"{folder}/image.tar"
        self.tag = write_native_archive(program, self.archive)
        source = f"oci-archive:{self.archive}"
        run("skopeo", "copy", source, f"oci:{folder}/layout:skald")
        run("umoci", "unpack", "--image", f"{folder}/layout:skald", f"{folder}/bundle")
        self.root = f"{folder}/bundle/rootfs"
        self.config = json.loads(run("skopeo", "inspect", "--config", "--raw", source))["config"]
        os.makedirs(f"{folder}/logs", exist_ok=True)

    def sources(self):
        """A new folder that looks like the root of the sources after `./dev image`."""
        folder = tempfile.mkdtemp(dir=self.folder, prefix="sources-")
        shutil.copytree(f"{ROOT}/tools/deploy", f"{folder}/tools/deploy")
        os.mkdir(f"{folder}/build")
        os.link(self.archive, f"{folder}/build/skald-image.tar")
        return folder


class Container(Inside):
    """Starts `command` as process 1, without privileges, in a root that is read-only.

    `mounts`: (source, path in the container, read-only).
    """

    def __init__(self, image, name, host, command, variables=(), mounts=()):
        self.variables = dict(one.split("=", 1) for one in image.config["Env"]) | dict(variables)
        self.log_file, self._pid = f"{image.folder}/logs/{name}.log", None
        uid, gid = image.config["User"].split(":")
        self.user = ["--setuid", uid, "--setgid", gid]
        devices = [(f"/dev/{one}", f"/dev/{one}", False) for one in ("null", "zero", "urandom")]
        root = self._root(image, [*devices, (host.resolver, "/etc/resolv.conf", True), *mounts])
        with open(self.log_file, "ab") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--no-new-privs", "nsenter", f"--net={host.namespace}", "unshare",
                 "--pid", "--fork", "--mount-proc", "--root", root,
                 "--wd", image.config["WorkingDir"], *self.user, *command],
                env=self.variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    @staticmethod
    def _root(image, mounts):
        root = tempfile.mkdtemp(dir=image.folder, prefix="root-")
        run("cp", "-al", f"{image.root}/.", root)
        os.symlink("/proc/self/fd/0", f"{root}/dev/stdin")
        run("mount", "--bind", root, root)
        for source, path, read_only in mounts:
            if os.path.isdir(source):
                os.makedirs(root + path, exist_ok=True)
            elif not os.path.exists(root + path):
                write(root + path, "")
            run("mount", "-o", "bind,ro" if read_only else "bind", source, root + path)
        run("mount", "-o", "remount,bind,ro", root)
        return root

    @property
    def log(self):
        return read(self.log_file)

    def alive(self):
        return self.process.poll() is None

    def pid(self):
        """Of its first process, once that is in its root; None when it has ended."""
        while self.alive() and not self._pid:
            child = attempt("ps", "-o", "pid=,uid=", "--ppid", str(self.process.pid)).stdout.split()
            if child and child[1] != "0":
                self._pid = int(child[0])
        return self._pid if self.alive() else None

    def signal(self, number):
        if pid := self.pid():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def inside(self, *command):
        """A command line that does as `docker exec`."""
        return ["env", "-i", *map("=".join, self.variables.items()), shutil.which("nsenter"),
                "--target", str(self.pid()), "--net", "--pid", "--mount", "--root", "--wd",
                *self.user, *command]

    def attempt(self, *command, given=b"", timeout=3 * PATIENCE):
        return subprocess.run(self.inside(*command), input=given, capture_output=True,
                              timeout=timeout, check=False)

    def run(self, *command, given=b""):
        done = self.attempt(*command, given=given)
        check(done.returncode == 0, f"{command}: {done.stdout} {done.stderr}")
        return done.stdout
