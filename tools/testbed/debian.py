"""Folders with a fresh Debian, in which Skald can be built and run.

Takes root, debootstrap and a mirror ($DEBIAN_MIRROR, else debootstrap's own).
"""
import os
import shlex
import shutil
import subprocess

from .node import ROOT

MIRROR = os.environ.get("DEBIAN_MIRROR")
TOOLCHAIN = "/src/build-toolchain"
APT = ["env", "DEBIAN_FRONTEND=noninteractive", "LC_ALL=C", "apt-get", "-q", "-y",
       "--no-install-recommends"]


class Failed(Exception):
    pass


def check(condition, what):
    if not condition:
        raise Failed(what)


def run(*command, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False, **options)
    if done.returncode != 0:
        raise Failed(f"{shlex.join(command)}: exit {done.returncode}\n{done.stdout[-4000:]}")
    return done.stdout


def why_not(*programs):
    """Why no folder can be made here, or `programs` are missing; None if all is there."""
    if os.geteuid() != 0:
        return "it takes root"
    for program in ("debootstrap", "unshare", *programs):
        if shutil.which(program) is None:
            return f"{program} is not installed"
    if subprocess.run(["unshare", "--net", "--pid", "--mount", "--fork", "true"],
                      check=False).returncode != 0:
        return "namespaces are not allowed here"
    return None


def suite_of_this_machine():
    for line in open("/etc/os-release", encoding="utf-8"):
        if line.startswith("VERSION_CODENAME="):
            return line.split("=")[1].strip()
    return None


class Debian:
    """The Debian in the folder `path`."""

    def __init__(self, path):
        self.path = path

    @classmethod
    def kept(cls, path, suite):
        """Creates it only the first time. A run that is interrupted leaves no half of one."""
        if not os.path.exists(path):
            print(f"making a Debian in {path}", flush=True)
            shutil.rmtree(path + "-new", ignore_errors=True)
            cls(path + "-new").create(suite)
            os.rename(path + "-new", path)
        return cls(path)

    def create(self, suite):
        run("debootstrap", "--variant=minbase", suite, self.path, *([MIRROR] if MIRROR else []))
        with open(self.at("/usr/sbin/policy-rc.d"), "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\nexit 101\n")  # nothing is started by packages
        os.chmod(file.name, 0o755)
        self.run("apt-get", "-q", "update")

    def at(self, path):
        return self.path + path

    def inside(self, *command):
        """`command` in here; whatever it leaves running ends with it."""
        return ["unshare", "--mount", "--pid", "--fork", "--kill-child",
                f"--mount-proc={self.path}/proc", "chroot", self.path, *command]

    def run(self, *command):
        return run(*self.inside(*command))

    def install(self, *packages):
        return self.run(*APT, "install", *packages)

    def read(self, path):
        with open(self.at(path), encoding="utf-8") as file:
            return file.read()

    def fails(self, *command):
        return subprocess.run(self.inside(*command), stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, check=False).returncode != 0

    def copy_source(self):
        """This repository comes to /src. A build folder there stays."""
        files = run("git", "-C", ROOT, "ls-files", "-z", "--cached", "--others",
                    "--exclude-standard")
        os.makedirs(self.at("/src"), exist_ok=True)
        run("tar", "-C", ROOT, "--null", "-T", "-", "-cf", self.at("/src.tar"), input=files)
        run("tar", "-C", self.at("/src"), "-xf", self.at("/src.tar"))

    def install_toolchain(self, *more):
        """The compiler and Python, as `./dev toolchain` would. Takes this machine's micromamba."""
        run(f"{ROOT}/tools/toolchain/install", self.at(TOOLCHAIN), "gcc", "python", *more)

    def dev(self, *command):
        """./dev COMMAND in the copy."""
        return self.inside("/src/dev", *command)
