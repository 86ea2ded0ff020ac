"""Builds Skald for the other Debian that it supports: for 13 on Debian 12, else for 12.

    python3 -m tests.upgrade.other_debian FOLDER

FOLDER/skald is a program that runs that build here, among its own libraries. What it needs (root,
debootstrap, micromamba) may be missing: then this says so, and there is no such program.
"""
import os
import subprocess
import sys

from tools.testbed import write_file
from tools.testbed.debian import Debian, Failed, suite_of_this_machine, why_not

# It has its own view of files: that Debian, with the processes, devices and /tmp of this machine.
PROGRAM = """#!/bin/sh
exec unshare --mount sh -c '
for folder in /proc /dev /tmp; do mount --rbind $folder "$0$folder" || exit 1; done
[ -d "$0$PWD" ] || cd /
exec chroot "$0" env -C "$PWD" /src/build/skald "$@"' '{root}' "$@"
"""


def main():
    folder = os.path.abspath(sys.argv[1])
    program = os.path.join(folder, "skald")
    if os.path.exists(program):
        os.unlink(program)
    if why := why_not("micromamba"):
        print(f"skipped, no other Debian: {why}")
        return 0
    suite = "trixie" if suite_of_this_machine() == "bookworm" else "bookworm"
    root = os.path.join(folder, suite)
    try:
        debian = Debian.kept(root, suite)
        debian.copy_source()
        debian.install_toolchain()
    except Failed as error:
        print(error)
        return 1
    print(f"building Skald for {suite}; the first time takes minutes", flush=True)
    if subprocess.run(debian.dev("build"), check=False).returncode != 0:
        return 1
    write_file(program, PROGRAM.format(root=root))
    os.chmod(program, 0o755)
    return 0


if __name__ == "__main__":
    sys.exit(main())
