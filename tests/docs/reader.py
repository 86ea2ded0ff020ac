"""Follows pages as a reader does, in one bash: `reader.py SKALD FOLDER PAGE[#SECTION]...`.

docs_test.py starts this in new network and process namespaces. The pages therefore keep their
port numbers, and all their processes end with this one. "Clean up" sections run last.
"""
import contextlib
import fcntl
import os
import pathlib
import re
import select
import shutil
import socket
import struct
import subprocess
import sys
import time

from tests.docs.elsewhere import is_listed, is_runnable
from tests.docs.page import blocks
from tests.mqtt.connectors.sink.real.targets import Postgresql
from tools.testbed import ROOT, WireError, check

PATIENCE = 90  # seconds for one block
POLL = 0.2  # seconds between two tries of a block
# A test types faster than a reader. It repeats a block that begins so until the block succeeds.
REPEATED = re.compile(r"skald ctl (nodes|queues|may-stop|recover|rebalance|sink test)\b|sort |curl "
                      r"|grep |\(sleep |sudo -u postgres psql iot")
# Commands that occupy a terminal, and what they print when they serve.
SERVERS = {"./dev run": "listens on"}
# With these, ./dev installs and compiles nothing, and psql reaches the test's own server.
STAND_INS = {"dpkg-query": "sed -E 's/[^ ]+/<installed &>/g' tools/dev/packages.txt", "ninja": "",
             "sudo": '[ "$1 $2" = "-u postgres" ] && shift 2 && exec "$@"'}


def bring_up_loopback():
    set_flags, up = 0x8914, 1  # SIOCSIFFLAGS, IFF_UP
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, set_flags, struct.pack("16sH22x", b"lo", up))


def imitate_sources(program, folder):
    """Makes `folder` look like the sources after a build."""
    for name in ("build", "bin"):
        (folder / name).mkdir()
        (folder / name / "skald").symlink_to(program)
    (folder / "build/build.ninja").touch()
    (folder / "build-toolchain/bin").mkdir(parents=True)
    (folder / "build-toolchain/bin/python3").symlink_to(sys.executable)
    shutil.copy(f"{ROOT}/dev", folder)
    shutil.copytree(f"{ROOT}/tools/dev", folder / "tools/dev")
    shutil.copytree(f"{ROOT}/tools/deploy/compose", folder / "tools/deploy/compose")
    for name, script in STAND_INS.items():
        (folder / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / "bin" / name).chmod(0o755)


class Reader:
    def __init__(self, folder, environment):
        self.folder = folder
        environment = {k: v for k, v in environment.items() if not k.startswith("SKALD_")}
        environment.update(PATH=f"{folder}/bin:/usr/bin:{environment['PATH']}", HOME=str(folder),
                           TMPDIR=str(folder), NODE_PATH="/usr/share/nodejs", LC_ALL="C.UTF-8")
        self.bash = subprocess.Popen(["bash", "-o", "pipefail", "-E"], cwd=folder, env=environment,
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def enter(self, script):
        """Returns whether all commands succeeded, and what they printed."""
        output = self.folder / "output"
        output.unlink(missing_ok=True)
        self.bash.stdin.write(f"failed=0; trap failed=1 ERR; {{ :\n{script}\n}} "
                              f"</dev/null &>'{output}'; echo $failed\n".encode())
        check(select.select([self.bash.stdout], [], [], PATIENCE)[0], f"this hangs:\n{script}")
        return self.bash.stdout.readline() == b"0\n", output.read_text("utf-8")

    def follow(self, block):
        script = script_of(block)
        deadline = time.monotonic() + PATIENCE * bool(REPEATED.match(script))
        while True:
            succeeded, printed = self.enter(script)
            if succeeded and block.shows(printed):
                return
            what = f"the page shows\n{block.output}" if succeeded else "a command failed\n"
            check(time.monotonic() < deadline, f"{block}:\n{script}\n{what}It printed:\n{printed}")
            time.sleep(POLL)


def file_name(block):
    """The name that a program has in its first line, if it has one."""
    named = re.match(r"(?:#|//) (\w+\.(?:py|js))\n", block.text)
    return named and named[1]


def script_of(block):
    if block.language == "toml":
        text = block.text.replace("/var/lib/skald", "unused")
        files = "$([ -d node1 ] && echo node1 || echo certificates)"  # of `init`, or of `cert`
        return (f"sed s,/etc/skald/,{files}/, >shown.toml <<'EOF'\n{text}EOF\n"
                "skald node --check --config shown.toml")
    if file_name(block):
        return f"cat >{file_name(block)} <<'EOF'\n{block.text}EOF"
    lines = []
    for command in block.commands():
        if command in SERVERS:
            lines.append(f"{command} &>server.log &\n"
                         f"until grep -qs '{SERVERS[command]}' server.log; do sleep {POLL}; done")
        elif not is_listed(block.page, command):
            check(is_runnable(command), f"{block}: unclassified command: {command}")
            lines.append(command)
    return "\n".join(lines)


def main(program, folder, *pages):
    check(os.getpid() == 1, "this needs its own namespaces: run docs_test.py")
    folder, steps = pathlib.Path(folder), []
    bring_up_loopback()
    imitate_sources(program, folder)
    for page, _, section in (one.partition("#") for one in pages):
        steps += [one for one in blocks(page) if section in ("", one.section)]
    with contextlib.ExitStack() as servers:
        environment = os.environ
        if any("psql" in block.text for block in steps):
            database = Postgresql()
            database.port, database.environment["PGPORT"] = 5432, "5432"
            environment = servers.enter_context(database).environment
        reader = Reader(folder, environment)
        try:
            for block in sorted(steps, key=lambda one: one.section == "clean-up"):
                reader.follow(block)
        except WireError as error:
            for log in sorted([*folder.glob("*.log"), *folder.glob("tmp*/*.log")]):
                print(log.name, *log.read_text("utf-8").splitlines()[-8:], sep="\n  ")
            sys.exit(str(error))


if __name__ == "__main__":
    main(*sys.argv[1:])
