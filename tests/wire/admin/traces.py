"""Follows `skald ctl trace`."""
import contextlib
import json
import signal
import subprocess
import threading

from tools.testbed import PATIENCE, Node, WireError, check, equal, until


class Trace:
    """`skald ctl trace` while it runs."""

    def __init__(self, data, *subject):
        self.lines = []
        self.process = subprocess.Popen([Node.program, "ctl", "--data", data, "--json", "trace",
                                         *subject], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                        text=True)
        first = self.process.stderr.readline()
        check(first.startswith("Tracing for"), f"it begins: {first}")
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            self.lines.append(json.loads(line))

    def find(self, event, reason="", **fields):
        return [line for line in self.lines if line["event"] == event and reason in line["reason"]
                and all(line[name] == value for name, value in fields.items())]

    def tells(self, event, reason="", **fields):
        """Waits for such a line."""
        try:
            until(lambda: self.find(event, reason, **fields), f"{event} {reason} {fields}")
        except WireError as error:
            raise WireError(f"{error}; there is {self.lines}") from None
        return self.find(event, reason, **fields)[0]

    def end(self):
        """As by Ctrl-C."""
        self.process.send_signal(signal.SIGINT)
        code = self.process.wait(PATIENCE)
        self.reader.join(PATIENCE)
        return code


@contextlib.contextmanager
def traced(data, *subject):
    trace = Trace(data, *subject)
    try:
        yield trace
        equal(trace.end(), 0, "exit code after Ctrl-C")
    finally:
        trace.process.kill()
        trace.process.wait()
