"""Pods, as the API server and kubectl show them."""
import subprocess

from tools.testbed import check

from .control_plane import is_ready
from .inside import Inside
from .machine import attempt, read, run


class Pod(Inside):
    """Its state at one moment. Two objects are equal if they are of the same pod."""

    def __init__(self, pod):
        about, self.spec, status = pod["metadata"], pod["spec"], pod["status"]
        self.namespace, self.name, self.uid = about["namespace"], about["name"], about["uid"]
        self.path = f"/api/v1/namespaces/{self.namespace}/pods/{self.name}"
        self.address = status.get("podIP")
        self.ready = is_ready(pod) and "deletionTimestamp" not in about
        self.containers = status.get("initContainerStatuses", []) + status.get(
            "containerStatuses", [])

    def __eq__(self, other):
        return other is not None and self.uid == other.uid

    def __repr__(self):
        return f"{self.name} ({self.uid})"

    def log(self, *options):
        return attempt("kubectl", "-n", self.namespace, "logs", self.name, *options).stdout

    def pid(self):
        """Of its node, among the processes of the test."""
        [pid] = [pid for pid in run("pgrep", "-f", "^skald node").split()
                 if f"/pods/{self.uid}/" in read(f"/proc/{pid}/mountinfo")]
        return int(pid)

    def run(self, *command, given=None):
        done = subprocess.run(["kubectl", "-n", self.namespace, "exec", *["-i"] * bool(given),
                               self.name, "--", *command],
                              input=given, capture_output=True, timeout=120, check=False)
        check(done.returncode == 0, f"{self.name}: {command}: {done.stdout} {done.stderr}")
        return done.stdout


class Pods:
    """All pods of the cluster, and the containers that have failed or were restarted."""

    def __init__(self, api):
        self.crashes, self._ended = [], set()
        self._all = api.watch("/api/v1/pods", lambda pod: self._note_crashes(Pod(pod)))

    def get(self, namespace, name):
        pod = self._all.get((namespace, name))
        return pod and Pod(pod)

    def _note_crashes(self, pod):
        for container in pod.containers:
            for state in ("lastState", "state"):
                end = container[state].get("terminated", {})
                was_restarted = state == "lastState" and container["restartCount"]
                run_id = end.get("containerID")  # a container that has never run has none
                if run_id and (end["exitCode"] or was_restarted) and run_id not in self._ended:
                    self._ended.add(run_id)
                    self.crashes.append(f"{pod.name} ended with {end['exitCode']}")
