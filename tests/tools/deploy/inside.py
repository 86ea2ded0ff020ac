"""What an operator does in the container of a node."""
import json
import os
import time

from tools.testbed import elapse, until


class Inside:
    """A subclass has `run(*command)`, which returns the output."""

    def ctl(self, *words):
        return json.loads(self.run("skald", "ctl", "--json", *words))

    def add_user(self, *words):
        """Returns the password."""
        return self.ctl("user", "add", *words)["secrets"][0]["secret"]

    def scheduled_backup(self):
        """Moves the daily backup to now, waits for that of this node, and returns its name."""
        def own():
            """Empty in the first second of a node, before it has looked at its backups."""
            answer = self.ctl("backups")
            return {one["node"]: one for one in answer["backups"]}.get(answer["scope"]["asked"], {})
        began_s = time.time()
        until(lambda: own().get("state") == "ok" or elapse(1), "the first backup", 180)
        due = time.gmtime(max(began_s, own()["last_ms"] / 1000 + 60))
        self.run("sh", "-c", time.strftime("echo 'backup.at = \"%H:%M\"' | skald ctl apply -", due))
        until(lambda: own()["last_ms"] >= int(began_s) * 1000 or elapse(1), "a new backup", 240)
        return os.path.basename(own()["file"])
