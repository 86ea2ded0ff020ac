"""Runs single blocks of the guides, for the tests that elsewhere.FOLLOWED_BY names."""
import os
import pathlib
import re
import select
import shlex
import signal
import socket
import subprocess
import tempfile
import time

from tests.docs.elsewhere import FOLLOWED_BY, READ_BY
from tests.docs.page import blocks, guides
from tools.testbed import check

PATIENCE = 400  # seconds for one command
POLL = 0.05  # seconds between two looks at its output
# A function of bash that sends its arguments to the test, and runs the answer.
RELAY = '{0}() {{ echo "${{@@Q}}" >&{1}; read -r -u {1}; eval "$REPLY"; }}\n'


def blocks_with(pattern):
    return [block for page in guides() for block in blocks(page)
            if (page, "sh") not in READ_BY
            and any(re.search(pattern, command) for command in block.commands())]


class Terminal:
    """A call of `program` goes to `stand_in(arguments)`, which may return a command to run in its
    place. The shell still does the quoting, the pipes and the redirections."""

    def __init__(self, folder, program, stand_in, shell=("bash",)):
        self.folder, self.program, self.stand_in, self.shell = folder, program, stand_in, shell
        self.placeholders = {}  # a pattern, and the text that the reader writes instead
        self.followed = []

    def follow(self, words):
        """Runs the only block that has these words. Returns the output of each command."""
        found = blocks_with(re.escape(words))
        check(len(found) == 1, f"{len(found)} blocks of the guides have: {words}")
        self.followed += found
        return [self.enter(command, self.quoted("Press Ctrl-C after"))
                for command in found[0].commands()]

    def quoted(self, words):
        """The quotation after these words in a comment of the current block, or None."""
        found = re.search(f'#.*{words} "(.*?)"', self.followed[-1].text)
        return found and found[1]

    def check_all_followed(self, test):
        for block in blocks_with(f"^({FOLLOWED_BY[test]})$"):
            check(block in self.followed, f"{test} leaves out a block of {block}:\n{block.text}")

    def enter(self, command, interrupt_after=None):
        for pattern, text in self.placeholders.items():
            command = re.sub(pattern, text, command)
        if command.startswith("cd "):
            self.folder = os.path.join(self.folder, command.removeprefix("cd "))
            return ""
        ours, theirs = socket.socketpair()
        with ours, theirs, ours.makefile() as calls, tempfile.NamedTemporaryFile() as file:
            script = RELAY.format(self.program, theirs.fileno()) + command
            shell = subprocess.Popen(
                [*self.shell, "-eo", "pipefail", "-c", script], cwd=self.folder, process_group=0,
                stdin=subprocess.DEVNULL, stdout=file, stderr=file, pass_fds=[theirs.fileno()])
            printed, deadline = pathlib.Path(file.name).read_text, time.monotonic() + PATIENCE
            while shell.poll() is None:
                check(time.monotonic() < deadline, f"this hangs: {command}\n{printed()}")
                if interrupt_after and interrupt_after in printed():
                    os.killpg(shell.pid, signal.SIGINT)
                    interrupt_after = None
                if select.select([calls], [], [], POLL)[0]:
                    instead = self.stand_in(shlex.split(calls.readline()))
                    ours.sendall(f"{shlex.join(instead or [])}\n".encode())
            check(shell.returncode == 0, f"{command}: exit {shell.returncode}\n{printed()}")
            return printed()
