"""One pod, run as a kubelet runs it: volumes, init containers, probes, restarts and its end.

It knows nothing of Skald. It handles pods with one container, and sets no limits on resources.
"""
import base64
import contextlib
import http.client
import os
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import threading
import time

from tools.testbed import elapse, equal

from .container import Container
from .control_plane import PORT, path_of
from .machine import write
from .network import GATEWAY

STEP = 0.1  # seconds between two looks at the pod
ANY_CERTIFICATE = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
ANY_CERTIFICATE.check_hostname, ANY_CERTIFICATE.verify_mode = False, ssl.CERT_NONE


def expand(text, variables):
    """$(NAME) of a known variable is replaced, and $$ is one $."""
    return re.sub(r"\$\$|\$\(([^)]*)\)",
                  lambda found: "$" if found[0] == "$$" else variables.get(found[1], found[0]),
                  text)


def project(folder, files, mode, group):
    """Each file is a link through `..data`, and that link is replaced in one step."""
    new, link = tempfile.mkdtemp(dir=folder, prefix=".."), f"{folder}/..data"
    old = os.path.islink(link) and os.path.realpath(link)
    os.chmod(new, 0o755)
    for name, content in files.items():
        os.chown(write(f"{new}/{name}", content), 0, group)
        os.chmod(f"{new}/{name}", mode)
    os.symlink(os.path.basename(new), f"{link}_tmp")
    os.rename(f"{link}_tmp", link)
    for name in files.keys() - os.listdir(folder):
        os.symlink(f"..data/{name}", f"{folder}/{name}")
    if old:
        shutil.rmtree(old)


class Pod:
    def __init__(self, kubelet, pod):
        self.kubelet, self.api, self.path = kubelet, kubelet.api, path_of("pods", pod)
        self.metadata, self.spec = pod["metadata"], pod["spec"]
        self.namespace, self.name = self.metadata["namespace"], self.metadata["name"]
        [self.main] = self.spec["containers"]
        self.group = self.spec["securityContext"]["fsGroup"]
        self.host = kubelet.network.host(
            f"search {self.namespace}.svc.cluster.local svc.cluster.local cluster.local\n"
            "options ndots:5\n")
        self.status = {"podIP": self.host.address}  # for _field()
        self.container, self.ready, self.unhealthy = None, False, False
        self.reported, self.token, self.projected = None, None, {}
        self.folders = {one["name"]: self._folder(one) for one in self.spec["volumes"]}

    def deleted(self):
        return "deletionTimestamp" in self.kubelet.wanted[self.namespace, self.name]["metadata"]

    def live(self):
        while not self._update_volumes() and not self.deleted():
            elapse(STEP)
        done = all(self._keep(one, "Pending") == 0 for one in self.spec.get("initContainers", []))
        done = done and self._keep(self.main, "Running") == 0
        self.host.remove()
        was_deleted = self.deleted()
        self._report("Succeeded" if done else "Failed")
        if was_deleted:  # otherwise the API server deletes it without a kubelet, as it has ended
            self.api.request("DELETE", self.path, {
                "gracePeriodSeconds": 0, "preconditions": {"uid": self.metadata["uid"]}})

    def _report(self, phase):
        state = phase, self.ready and phase == "Running"
        if state != self.reported:
            self.reported = state
            self.api.call("PATCH", f"{self.path}/status", {"status": {
                "phase": phase, "podIP": self.host.address, "podIPs": [{"ip": self.host.address}],
                "conditions": [{"type": "Ready", "status": str(state[1]),
                                "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}]}})

    # -- volumes

    def _folder(self, volume):
        if claim := volume.get("persistentVolumeClaim"):
            folder = self.kubelet.disk_of(self.namespace, claim["claimName"])
        else:
            folder = tempfile.mkdtemp(dir=os.path.dirname(self.host.namespace))
        os.chown(folder, 0, self.group)
        os.chmod(folder, 0o2775)
        return folder

    def _field(self, reference):
        if label := re.fullmatch(r"metadata.labels\['(.*)'\]", reference["fieldPath"]):
            return self.metadata["labels"].get(label[1], "")
        part, key = reference["fieldPath"].split(".")
        return getattr(self, part)[key]

    def _files(self, source):
        """None while the source is missing."""
        [(kind, about)] = source.items()
        if kind == "downwardAPI":
            return {item["path"]: self._field(item["fieldRef"]) for item in about["items"]}
        if kind == "serviceAccountToken":
            self.token = self.token or self.api.call(
                "POST", f"/api/v1/namespaces/{self.namespace}/serviceaccounts/"
                f"{self.spec['serviceAccountName']}/token", {"spec": {}})["status"]["token"]
            return {about["path"]: self.token}
        name = about.get("name") or about["secretName"]
        if not (found := self.kubelet.sources[kind].get((self.namespace, name))):
            return {} if about.get("optional") else None
        decode = base64.b64decode if kind == "secret" else str
        items = about.get("items") or [{"key": key, "path": key} for key in found["data"]]
        return {item["path"]: decode(found["data"][item["key"]]) for item in items}

    def _update_volumes(self):
        """False while a source is missing."""
        for volume in self.spec["volumes"]:
            if "emptyDir" in volume or "persistentVolumeClaim" in volume:
                continue
            about = volume.get("projected") or volume["secret"]
            parts = [self._files(one) for one in about.get("sources", [{"secret": about}])]
            if None in parts:
                return False
            files = {name: content for part in parts for name, content in part.items()}
            if files != self.projected.get(volume["name"]):
                self.projected[volume["name"]] = files
                project(self.folders[volume["name"]], files, about["defaultMode"], self.group)
        return True

    # -- containers

    def _start(self, spec):
        image = self.kubelet.registry.pull(spec["image"])
        variables = {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": str(PORT)}
        for one in spec.get("env", []):
            variables[one["name"]] = (self._field(one["valueFrom"]["fieldRef"])
                                      if "valueFrom" in one else expand(one["value"], variables))
        return Container(
            image, f"{self.namespace}.{self.name}", self.host,
            [expand(word, variables) for word in spec["command"] + spec.get("args", [])], variables,
            [(self.folders[one["name"]], one["mountPath"], one.get("readOnly"))
             for one in spec["volumeMounts"]],
            "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"]))

    def _keep(self, spec, phase):
        """Runs a container, and again as the policy says. Returns its last exit code."""
        code, pause, start_at = None, 0, 0
        while not self.deleted():
            if time.monotonic() < start_at:
                elapse(STEP)
                continue
            code = self._run(spec, phase)
            if self.spec["restartPolicy"] == "Never" or (code == 0 and spec is not self.main):
                break
            if not self.deleted():
                self._report(phase)
                start_at, pause = time.monotonic() + 1 + pause, min(300, 2 * pause or 10)
        return code

    def _run(self, spec, phase):
        container, self.unhealthy, stopping = self._start(spec), False, False
        if spec is self.main:
            self.container = container
            threading.Thread(target=self._probe, args=[container]).start()
        next_update = 0
        while container.alive():
            self._report(phase)
            if time.monotonic() > next_update:
                self._update_volumes()
                next_update = time.monotonic() + 5  # a kubelet takes about a minute
            if (self.deleted() or self.unhealthy) and not stopping:
                stopping = True
                threading.Thread(target=self._stop, args=[spec, container]).start()
            elapse(STEP)
        self.ready = False
        if container.process.returncode != 0:
            self.kubelet.crashes.append(f"{self.name} ended with {container.process.returncode}")
        return container.process.returncode

    def _stop(self, spec, container):
        grace, began = self.spec["terminationGracePeriodSeconds"], time.monotonic()
        if "lifecycle" in spec:
            with contextlib.suppress(subprocess.TimeoutExpired):
                container.attempt(*spec["lifecycle"]["preStop"]["exec"]["command"], timeout=grace)
        container.signal(signal.SIGTERM)
        try:
            container.process.wait(max(2, began + grace - time.monotonic()))
        except subprocess.TimeoutExpired:
            container.signal(signal.SIGKILL)

    # -- probes

    def _answers(self, container, probe):
        if "exec" in probe:
            with contextlib.suppress(subprocess.TimeoutExpired):
                return container.attempt(*(expand(word, {}) for word in probe["exec"]["command"]),
                                         timeout=probe["timeoutSeconds"]).returncode == 0
            return False
        get = probe["httpGet"]
        equal(get["scheme"], "HTTPS", "the scheme of a probe")
        [port] = [one["containerPort"] for one in self.main["ports"] if one["name"] == get["port"]]
        connection = http.client.HTTPSConnection(
            self.host.address, port, timeout=probe["timeoutSeconds"], context=ANY_CERTIFICATE)
        with contextlib.closing(connection):
            try:
                connection.request("GET", get["path"])
                return 200 <= connection.getresponse().status < 400
            except (OSError, http.client.HTTPException):
                return False

    def _verdicts(self, container, kind):
        """The results of a probe that have reached their threshold. No probe is a success."""
        if not (probe := self.main.get(kind)):
            yield True
            return
        last, in_a_row = None, 0
        while container.alive():
            good = self._answers(container, probe)
            last, in_a_row = good, in_a_row + 1 if good == last else 1
            threshold = probe["successThreshold" if good else "failureThreshold"]
            if in_a_row >= threshold and container.alive():
                yield good
            elapse(probe["periodSeconds"])

    def _probe(self, container):
        def readiness():
            for verdict in self._verdicts(container, "readinessProbe"):
                self.ready = verdict
        if next(self._verdicts(container, "startupProbe"), True):
            threading.Thread(target=readiness).start()
            if all(self._verdicts(container, "livenessProbe")):
                return
        self.kubelet.crashes.append(f"{self.name} failed a probe")
        self.unhealthy = True
