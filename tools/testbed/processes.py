"""Stops a process for a test."""

import os
import signal
from pathlib import Path

from .checks import until


def _is_running(thread: Path) -> bool:
    try:
        state = (thread / "stat").read_text(errors="replace").rpartition(")")[2].split()[0]
    except FileNotFoundError, ProcessLookupError:
        return False
    return state not in "TtZX"


def freeze(pid: int) -> None:
    """Sends SIGSTOP, and waits for it: on a busy machine, threads go on for a moment."""
    os.kill(pid, signal.SIGSTOP)
    threads = Path(f"/proc/{pid}/task")
    until(lambda: not any(map(_is_running, threads.glob("*"))), f"process {pid} has stopped")
