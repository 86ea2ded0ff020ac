"""Skald on a real kernel: under systemd, under Podman, and through power cuts."""
import argparse
import os
import pathlib
import random
import shutil
import sys
import tempfile
import time

from tools.deploy.image.archive import write_native_archive
from tools.install.companions import cxx_library_of
from tools.release.__main__ import bundle
from tools.release.system import System
from tools.testbed import ROOT
from tools.testbed.debian import run, why_not

from . import image, package, power
from .disk import FOLDER, make_disk, make_system
from .machine import FILES

STEPS = {"package": package.test, "image": image.test, "control": power.control,
         "power": power.test}


def build_package(sources, program, folder, *more):
    run("tools/deb/build", program, folder, *more, cwd=sources,
        env=os.environ | {"DPKG_DEB_COMPRESSOR_TYPE": "none"})  # the guest unpacks it faster


def build_new_package(program, folder):
    """Meson installs a program only from its build folder. Any other is packed as in a release."""
    if pathlib.Path(program).with_name("build.ninja").exists():
        build_package(ROOT, program, folder)
        return
    with tempfile.TemporaryDirectory() as work:
        system = System(cxx_library_of(program))
        bundle(system, program, f"{work}/bundle")
        build_package(ROOT, program, folder, system.arch, f"{work}/bundle")


def make_disks(options):
    """The guest finds its files in /mnt, at the paths that the guides name."""
    FOLDER.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as files, tempfile.TemporaryDirectory() as old_sources:
        build_new_package(options.program, f"{files}/build")
        if "package" in options.steps:
            run("sh", "-c", 'git archive "$(cat tests/upgrade/BASE)" | tar -xC "$0"', old_sources,
                cwd=ROOT)
            build_package(old_sources, options.old_program, f"{files}/old")
        if "image" in options.steps:
            write_native_archive(options.program, f"{files}/build/skald-image.tar")
            shutil.copytree(f"{ROOT}/tools/deploy/compose", f"{files}/tools/deploy/compose")
            shutil.copy(shutil.which("docker-compose"), files)
        make_system(sorted(pathlib.Path(files).glob("*/*.deb")))
        make_disk(FILES, "ext4", "-d", files)


def main():
    parser = argparse.ArgumentParser(
        usage="./dev vm [PROGRAM [OLD_PROGRAM]] [STEP...] [OPTION...]", description=__doc__)
    for name in ("program", "old_program"):
        parser.add_argument(name, type=os.path.abspath, help=argparse.SUPPRESS)
    parser.add_argument("steps", nargs="*", metavar="STEP", default=list(STEPS),
                        help=f"{', '.join(STEPS)}; all by default")
    parser.add_argument("--cuts", type=int, default=30, help="power cuts under load (30)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6),
                        help="chooses the moments of the cuts")
    options = parser.parse_intermixed_args()
    if unknown := set(options.steps) - set(STEPS):
        parser.error(f"no such step or program: {', '.join(unknown)}")
    if reason := why_not("qemu-system-x86_64"):
        raise SystemExit(f"cannot make a virtual machine: {reason}")
    sys.stdout.reconfigure(line_buffering=True)
    make_disks(options)
    for step in options.steps:
        began = time.monotonic()
        print(f"== {step}; the guest's journal is in {FOLDER}/{step}*.log")
        STEPS[step](options)
        print(f"ok {step}, in {time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    main()
