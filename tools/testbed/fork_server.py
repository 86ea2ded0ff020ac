"""Runs a short command without loading its program again. A kept process of the program forks for
each command; tests/wire/fork_server.cc is that side, and describes the protocol. A server runs one
command at a time, so each thread borrows its own."""
import atexit
import collections
import contextlib
import functools
import mmap
import os
import signal
import socket
import struct
import subprocess
import tempfile

from .checks import PATIENCE, check

MAX_REQUEST = 1 << 16
_idle = collections.defaultdict(list)  # servers by program
os.register_at_fork(after_in_child=_idle.clear)


@functools.cache
def has_symbol(program, name):
    with open(program, "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
        return data.find(name) >= 0


def _library(program):
    return os.path.join(os.path.dirname(program), "tests", "wire", "fork_server.so")


@functools.cache
def _can_fork(program):
    if not os.path.exists(_library(program)) or {" ", ":"} & set(program):  # LD_PRELOAD is a list
        return False
    with open(program, "rb") as file:
        return file.read(4) == b"\x7fELF" and not any(
            has_symbol(program, name) for name in (b"__asan_init", b"__tsan_init"))


def _network():
    with contextlib.suppress(OSError):  # a chroot may have no /proc
        return os.stat("/proc/thread-self/ns/net").st_ino
    return None


_HOME = _network()  # a thread that has entered another network must start its commands there


class _Server:
    def __init__(self, program):
        self.link, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with theirs:
            self.process = subprocess.Popen(
                [program], stdin=theirs, stdout=subprocess.DEVNULL,
                cwd="/", env={**os.environ, "LD_PRELOAD": _library(program)})
        self._number(3 * PATIENCE)

    def _number(self, timeout):
        self.link.settimeout(timeout)
        data = self.link.recv(4)
        check(data, f"the fork server of {self.process.args[0]} has ended")
        return struct.unpack("i", data)[0]

    def run(self, request, descriptors, timeout):
        """Returns the exit code. Kills the command if the wait ends in any other way."""
        socket.send_fds(self.link, [request], descriptors)
        child = self._number(3 * PATIENCE)
        try:
            return os.waitstatus_to_exitcode(self._number(timeout))
        except BaseException:
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, signal.SIGKILL)
            raise

    def end(self):
        """Waits for the server, so that its commands count as CPU of this process's children."""
        self.link.shutdown(socket.SHUT_WR)
        self.process.wait()
        self.link.close()


@atexit.register
def _end_all():
    for servers in list(_idle.values()):
        while servers:
            servers.pop().end()


def cpu_seconds():
    """Of the idle servers and their commands, which os.times() does not know yet."""
    ticks = 0
    for server in sum(list(_idle.values()), []):
        with open(f"/proc/{server.process.pid}/stat", "rb") as stat:
            ticks += sum(map(int, stat.read().rpartition(b")")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def execute(command, environment, cwd, data, timeout):
    """Like subprocess.run() with `data` as input and the output captured as bytes. It is just that
    where a forked process would differ from a new one."""
    words = [os.path.abspath(cwd or "."), str(len(command)), *command,
             *(f"{name}={value}" for name, value in environment.items())]
    request = b"".join(os.fsencode(word) + b"\0" for word in words)
    program = os.path.abspath(command[0])
    if (not _can_fork(program) or environment.get("LD_PRELOAD") or len(request) > MAX_REQUEST
            or _network() != _HOME):
        return subprocess.run(command, env=environment, cwd=cwd, input=data, timeout=timeout,
                              capture_output=True, check=False)
    with contextlib.ExitStack() as stack:
        files = [stack.enter_context(tempfile.TemporaryFile(buffering=0))
                 for _ in ("stdin", "stdout", "stderr")]
        os.pwrite(files[0].fileno(), data, 0)
        try:
            server = _idle[program].pop()
        except IndexError:
            server = _Server(program)
        try:
            code = server.run(request, [file.fileno() for file in files], timeout)
        except BaseException as error:
            server.end()
            if isinstance(error, TimeoutError):
                raise subprocess.TimeoutExpired(command, timeout) from None
            raise
        _idle[program].append(server)
        for file in files:
            file.seek(0)
        return subprocess.CompletedProcess(command, code, files[1].read(), files[2].read())
