"""Operators edit a queue, a stream, a sink and a limit through nodes of both releases. The
`export` of each node must stay the same, but for these edits, and the backlogs must stay whole."""
import itertools
import tomllib

from tests.upgrade.mixed_load import keys_of
from tools.testbed import READY, ask, equal, run, until

TENANT = ("--tenant", "mixed")
BACKLOG = {f"kept/{number}" for number in range(20)}
# For each kind: the command that edits it, and a key for each node.
EDITED = {"queue": (("declare", *TENANT), ("max_age_s", "max_deliveries", "ack_timeout_s")),
          "stream": (("stream", "set", *TENANT), ("max_age_s", "replay_rate", "max_bytes")),
          "sink": (("sink", "set"), ("max_age_s", "max_tries", "timeout_ms"))}


class Edits:
    """Each node is asked by the `skald ctl` of its own release. `program` is that of all nodes."""

    def __init__(self, cluster, program):
        self.cluster, self.programs = cluster, [program] * 3
        self.numbers, self.limit = itertools.count(100_000), None
        self.command(0, "declare", "kept", "kept/#", *TENANT)
        self.command(1, "stream", "add", "kept", "kept/#", *TENANT)
        self.command(2, "sink", "add", "kept", "--filter", "kept/#", "--url", "http://127.0.0.1:1",
                     *TENANT)
        self.command(0, "tenant", "add", "limited")
        for topic in BACKLOG:
            self.command(0, "publish", topic, "x", *TENANT)
        self.wanted = self.export(0)

    def command(self, index, *words):
        """Repeats it, because a range may be changing its leader after a restart."""
        def output():
            code, out, error = run("ctl", "--data", self.cluster.data(index), *map(str, words),
                                   program=self.programs[index])
            print("" if code == 0 else f"   {words}: {error}", end="")
            return code == 0 and out
        return until(output, f"node{index + 1} takes {words}", READY)

    def export(self, index):
        """Without the tenant of the limit, which only this release exports."""
        found = tomllib.loads(self.command(index, "export"))
        found["tenant"].pop("limited", None)
        return found

    def check(self):
        for index, program in enumerate(self.programs):
            equal(self.export(index), self.wanted, f"the export of node{index + 1}")
            limits = ask(self.cluster.data(index), "limits", "limited", program=program)["limits"]
            changed = [one["value"] for one in limits if one["name"] == "TotalConnections"]
            equal(changed, [self.limit or 0], f"the limit on node{index + 1}")

    def go_on(self, rolled, program):
        """After the node `rolled` has got `program`, each node edits one key of each kind."""
        self.programs[rolled] = program
        self.check()
        for index, (kind, (words, keys)) in itertools.product(range(3), EDITED.items()):
            key, value = keys[(index + rolled) % 3], next(self.numbers)
            self.command(index, *words, "kept", "--" + key.replace("_", "-"), value, "--yes")
            next(one for one in self.wanted[kind] if one["name"] == "kept")[key] = value
        self.limit = next(self.numbers)
        self.command(rolled, "limit", "limited", "TotalConnections", self.limit)
        self.check()

    def verify_backlogs(self, load):
        for filter_ in ("$queue/kept", "$replay/kept/earliest/kept/#"):
            with load.client("kept", clean=True) as client:
                client.subscribe((filter_, 1))
                equal(load.read(client, BACKLOG, keys_of), set(), f"lost for {filter_}")
        (queue,) = ask(self.cluster.data(0), "queues", "sink:kept", *TENANT)["queues"]
        equal(queue["waiting"] + queue["claimed"], len(BACKLOG), "the backlog of the sink")
