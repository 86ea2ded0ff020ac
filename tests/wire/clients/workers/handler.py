"""The work of the Python workers. workers_test.py describes the jobs."""
import os

from tools.testbed import elapse


def handle(job):
    kind, _, milliseconds = job.split()
    os.write(1, f"began {job}\n".encode())
    elapse(int(milliseconds) / 1000)
    if kind == "fatal":
        os._exit(1)
    if kind == "bad":
        raise ValueError("a bad job")
    os.write(1, f"done {job}\n".encode())
