"""What a run leaves for its report (page.py): load, faults, leaders and waits, by time.

Times are seconds since the run began. `save` writes it as JSON, so that the page can be made again.
"""

import contextlib
import json
import time

SLOW_S = 0.5  # a wait that the report shows


class Stopwatch:
    """Notes in the record when one client of a node waits for long."""

    def __init__(self, record, node, clock=time.monotonic):
        self.record = record
        self.node = node
        self.clock = clock
        self.since = None  # when the oldest unanswered attempt began

    def begin(self):
        self.since = self.since or self.clock()

    def answered(self, *_):
        now = self.clock()
        if self.since and now - self.since > SLOW_S:
            self.record.wait(self.node, self.since, now)
        self.since = None


class Record:
    def __init__(self, nodes, seed):
        self.began = time.monotonic()
        self.data = {
            "title": "", "command": "", "seed": seed, "nodes": nodes, "seconds": 0.0,
            "date": time.strftime("%Y-%m-%d %H:%M"), "began_us": int(self.began * 1e6),
            "faults": [], "samples": [], "leaders": [], "waits": [], "pauses": [],
            "problems": [], "counts": {}, "acked": 0, "checker": None, "stories": [],
            "not_promised": {}, "too_little": [], "remarks": []}

    def now(self):
        return round(time.monotonic() - self.began, 3)

    @contextlib.contextmanager
    def fault(self, kind, nodes, text):
        """`nodes`: those whose clients must expect trouble. The text may still change."""
        entry = {"kind": kind, "nodes": sorted(nodes), "text": text, "from": self.now(), "to": None}
        self.data["faults"].append(entry)
        try:
            yield entry
        finally:
            entry["to"] = self.now()

    @contextlib.contextmanager
    def pause(self):
        """Of the load, until everything is delivered."""
        began = self.now()
        try:
            yield
        finally:
            self.data["pauses"].append([began, self.now()])

    def problem(self, text, lines=()):
        """A promise that no checker of histories sees, such as a node that ends by itself."""
        self.data["problems"].append({"at": self.now(), "text": text, "lines": list(lines)})

    def sample(self, history, world):
        self.data["samples"].append([self.now(), history.acked, world.counts.get("deliveries", 0)])

    def wait(self, node, since, until):
        """A client of the node waited so long for an answer."""
        times = [round(at - self.began, 3) for at in (since, until)]
        self.data["waits"].append([node, *times])

    def led(self, leaders):
        """`leaders`: by name of the range, the index of the node, or None."""
        known = self.data["leaders"]
        if not known or known[-1][1] != leaders:
            known.append([self.now(), leaders])

    def longest_wait(self):
        """Of clients of nodes that nothing had befallen: (seconds, node, when)."""
        longest = (0.0, 0, 0.0)
        for node, since, until in self.data["waits"]:
            for start, end in self.untroubled(node, since, until):
                longest = max(longest, (round(end - start, 3), node, start))
        return longest

    def untroubled(self, node, since, until, grace=3.0):
        """The parts of this time in which the node had no trouble of its own. Its clients need a
        moment after that."""
        parts = [(since, until)]
        for fault in self.data["faults"]:
            if node not in fault["nodes"]:
                continue
            begin, end = fault["from"], (fault["to"] or until) + grace
            parts = [piece for a, b in parts for piece in ((a, min(b, begin)), (max(a, end), b))
                     if piece[0] < piece[1]]
        return parts

    def save(self, path):
        with open(path, "w", encoding="utf-8") as file:
            json.dump(self.data, file)
