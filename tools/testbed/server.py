"""A server program in a process of its own."""
import contextlib
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time

from .checks import PATIENCE, WireError, check, until


class Server:
    """Starts `command` at once. One object is one run of the program.

    `port`: where it will listen on 127.0.0.1, if the caller knows that.
    `log_file`: its output is appended there; without one, its standard error is kept in memory.
    `own_session`: signals of the terminal do not reach it, and kill() ends its children, too.
    `outlives`: it goes on when its caller has ended. Otherwise the kernel kills it when the thread
    that started it ends, so that a test that is killed leaves no server behind.
    """

    def __init__(self, command, port=None, log_file=None, environment=None, cwd=None,
                 own_session=False, outlives=False):
        self.port, self.log_file, self._own_session = port, log_file, own_session
        self._title, self._lines, self._reader = os.path.basename(command[0]), [], None
        self._reading = threading.Lock()  # logged() shows a line only after _on_line() has seen it
        if not outlives and shutil.which("setpriv"):
            command = ["setpriv", "--pdeathsig", "KILL", *command]
        with open(log_file, "ab") if log_file else contextlib.nullcontext() as file:
            self.process = subprocess.Popen(
                command, env=environment, cwd=cwd, start_new_session=own_session,
                stdin=subprocess.DEVNULL, stdout=file or subprocess.DEVNULL,
                stderr=file or subprocess.PIPE, text=True, errors="surrogateescape")
        self.pid = self.process.pid
        if not log_file:
            self._reader = threading.Thread(target=self._read_log, daemon=True)
            self._reader.start()

    # -- its log

    def _read_log(self):
        for line in self.process.stderr:
            with self._reading:
                self._lines.append(line)
                self._on_line(line)
        self._on_line(None)

    def _on_line(self, line):
        """Called on another thread, for a log in memory. None: the log has ended."""

    @property
    def log(self):
        """Its lines. A file also has those of earlier runs."""
        if not self.log_file:
            return self._lines
        with open(self.log_file, encoding="utf-8", errors="replace") as file:
            return file.readlines()

    def logged(self, pattern):
        with self._reading:
            lines = list(self.log)
        return [line for line in lines if re.search(pattern, line)]

    def wait_for_log(self, pattern, patience=PATIENCE):
        until(lambda: self.logged(pattern), f"a log line with {pattern}", patience)

    # -- its process

    def alive(self):
        return self.process.poll() is None

    def listens(self):
        """Whether its port takes connections. It is an error if the server has ended."""
        if not self.alive():
            raise WireError(f"{self._title} has ended with {self.ended()}: "
                            + "".join(self.log[-12:]))
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def wait_until_it_listens(self, patience=PATIENCE):
        until(self.listens, f"{self._title} listens", patience)

    def status(self, field):
        with open(f"/proc/{self.pid}/status", encoding="ascii") as status:
            found = re.search(rf"{field}:\s+(\d+)", status.read())
        check(found, f"{self._title} has ended")
        return int(found.group(1)) * 1024

    def memory(self):
        """Resident bytes."""
        return self.status("VmRSS")

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.pid}/fd"))

    def sockets(self):
        """For exact bounds: unlike descriptors(), without files that the node opens by itself."""
        count = 0
        for descriptor in os.scandir(f"/proc/{self.pid}/fd"):
            with contextlib.suppress(FileNotFoundError):  # it was closed meanwhile
                count += os.readlink(descriptor.path).startswith("socket:")
        return count

    def cpu_seconds(self):
        """Of all its threads, exact: Linux derives a clock id from the pid."""
        return time.clock_gettime((~self.pid << 3) | 2)

    # -- its end

    def stop(self, patience=PATIENCE):
        """SIGTERM; the exit code."""
        self.process.terminate()
        return self.ended(patience)

    def kill(self):
        """SIGKILL, as a power cut would end it."""
        if self._own_session and self.alive():
            os.killpg(self.pid, signal.SIGKILL)
        self.process.kill()
        self.ended()

    def ended(self, patience=PATIENCE):
        """Waits for the exit code; kills a server that takes longer."""
        try:
            code = self.process.wait(patience)
        except subprocess.TimeoutExpired:
            self.process.kill()
            code = self.process.wait()
        if self._reader:
            self._reader.join(PATIENCE)
        return code

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        self.stop()
