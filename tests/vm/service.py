"""The packaged node in a machine, as an operator outside sees it."""
import hashlib
import json
import re
import secrets
import subprocess
import urllib.request

from tools.testbed import check, elapse, equal, until

from .machine import PATIENCE

CONFIG = """[[listener]]
bind = "0.0.0.0"
port = 1883
[mqtt]
allow_anonymous = true
max_queued_bytes = 1073741824
[auth]
default_role = "all"
[admin]
bind = "0.0.0.0"
port = 9883
trusted_network = true
tokens = ["test operate {hash}"]
[node]
name = "node1"
data_dir = "/var/lib/skald"
disk_reserve_bytes = 50331648  # LevelDB's buffers shrink with it, so it flushes more often
"""
DAMAGE = "disk_damaged|data_lost|disk_fails|replica_halted"  # kinds of problems


def wait(condition, what):
    """Asks rarely, because each question takes time from the guest's only CPU."""
    return until(lambda: condition() or elapse(1), what, PATIENCE / 2)


class Service:
    def __init__(self, machine, program):
        self.machine, self.program = machine, program
        self.url = f"http://127.0.0.1:{machine.admin_port}"
        self.token = "skald_" + secrets.token_hex(32)

    def configure(self, more=""):
        digest = hashlib.sha256(self.token.encode()).hexdigest()
        self.machine.write("/etc/skald/skald.toml", CONFIG.format(hash=digest) + more)

    def override(self, *lines):
        """Replaces the unit's drop-in."""
        self.machine.write("/etc/systemd/system/skald.service.d/override.conf",
                           "\n".join(["[Service]", *lines, ""]))
        self.machine.run("systemctl daemon-reload")

    def restart(self):
        """Without the reset, a fast machine would reach systemd's limit of starts."""
        self.machine.run("systemctl reset-failed; systemctl restart skald")

    def show(self, name):
        return self.machine.run(f"systemctl show --value -p {name} skald")

    def wait_until_it_serves(self):
        """For the first start after a boot."""
        pattern = "Started skald|skald.service: Failed|Failed to start skald"
        ended = until(lambda: re.search(pattern, self.machine.journal()), "the start", PATIENCE)
        equal(ended[0], "Started skald", self.machine.journal()[-2000:])

    def ctl(self, *words):
        """Runs on the host, which is much faster."""
        done = subprocess.run([self.program, "ctl", "--url", self.url, "--token", self.token,
                               *words], capture_output=True, text=True, check=False)
        check(done.returncode == 0, f"ctl {words}: {done.stdout}{done.stderr}")
        return done.stdout

    def api(self, operation, **command):
        return json.loads(self._http(f"/api/{operation}",
                                     json.dumps(command).encode() if command else None))

    def metric(self, name):
        """The sum over all labels."""
        values = re.findall(rf"^{name}(?:{{.*}})? (\S+)$", self._http("/metrics"), re.M)
        check(values, f"there is no metric {name}")
        return sum(map(float, values))

    def _http(self, path, body=None):
        request = urllib.request.Request(self.url + path, body, {
            "Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            return answer.read().decode()

    def check_sound(self):
        check("node1: sound" in (scrub := self.machine.run("skald ctl scrub")), scrub)
        check(not re.search(DAMAGE, problems := str(self.api("problems"))), problems)
