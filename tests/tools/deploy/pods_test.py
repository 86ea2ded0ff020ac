"""The Helm chart on real Kubernetes, with its pods running under load: `./dev pods`.

Helm and the controllers of Kubernetes decide when pods start and stop, by the chart's probes and
hooks alone. The test does only what docs/guides/containers.md tells an operator to do, and
takes the commands from that page.
"""
import argparse
import base64
import json
import os
import pathlib
import re
import signal
import threading
import time
import tomllib
import traceback

from tests.docs.elsewhere import PODS_TEST
from tests.docs.terminal import Terminal
from tests.upgrade.releases import LEVEL
from tools.testbed import ROOT, Server, check, elapse, equal, until

from .container import Image, password_in
from .control_plane import CHART, ControlPlane
from .disks import provide_disks
from .kubelet import ZONES, skip_unless_possible, start_machines
from .load import Load
from .machine import attempt, certificate, isolated, read, run, write
from .network import make_bridge
from .pod import Pods
from .registry import REGISTRY, push, start_registry
from .release import Release

WILL_GRACE = 30  # seconds that a client has to come back when a node has sent it away
AUTOSCALED = "edge.enabled=true,edge.autoscaling.enabled=true"
MISTAKES = {
    f"{AUTOSCALED},edge.autoscaling.minReplicas=9": "minReplicas",
    "config.node.role=edge": "config.node.role",
    "image.repository=": "name the image",
    "replicas=2": "two nodes",
    "replicas=0": "replicas",
    "replicaCount=5": "replicaCount",
    "listeners.mqtt.protocol=tls": "listeners.mqtt",
    "listeners.mqtt.secret=site": "listeners.mqtt",
    "config.cluster.bootstrap=true": "config.cluster.bootstrap",
    "ingress.enabled=true,ingress.listener=mqtt,ingress.host=a": "ingress.listener",
    "ingress.enabled=true,ingress.listener=mqtt,listeners.mqtt.protocol=ws": "ingress.host",
    "fullnameOverride=a.b": "fullnameOverride",
    "apiToken.existingSecret=own": "apiToken.sha256",
    "metricsToken.existingSecret=own": "metricsToken.sha256",
}


def full_values(api_hash="a" * 64, metrics_hash="b" * 64):
    return ["-f", f"{ROOT}/tests/tools/deploy/full-values.yaml",
            "--set", f"apiToken.sha256={api_hash},metricsToken.sha256={metrics_hash}"]


def node_file(*words):
    text = run("helm", "template", CHART, "--set", "image.repository=skald", *words)
    return tomllib.loads(base64.b64decode(re.search(r"skald.toml: (\S+)", text)[1]).decode())


def lint():
    image = ["--set", "image.repository=skald"]
    for values in ([], full_values()):
        run("helm", "lint", "--strict", CHART, *image, *values)
        run("helm", "lint", "--strict", CHART, *image, *values, "--set", AUTOSCALED)
    digits = run("helm", "template", CHART, *image, "-f", "-", input="image: {tag: 1234567}")
    check('"skald:1234567"' in digits, "a tag of digits is changed")
    own = node_file("--set", "config.auth.default_role=all,config.admin.public_metrics=true",
                    "--set", "config.backup.directory=")
    equal((own["auth"]["default_role"], own["admin"]["public_metrics"], own["backup"]),
          ("all", True, {"directory": ""}), "values that replace the chart's defaults")
    for setting, words in MISTAKES.items():
        done = attempt("helm", "template", CHART, *image, "--set", setting)
        check(done.returncode != 0 and words in done.stderr, f"{setting}: {done.stderr}")


class Story:
    """Each step begins and ends with a cluster that is whole."""

    def __init__(self, program, old_program, folder):
        self.folder, self.program, self.image = folder, program, Image(program, folder)
        self.old_program = old_program or program
        make_bridge()
        self.api = ControlPlane(folder)
        for kind in ("ServiceMonitor", "PrometheusRule"):
            self.api.define("monitoring.coreos.com", kind)
        start_registry(self.image)
        start_machines(self.api, folder)
        provide_disks(self.api, folder)
        self.pods, self.load, self.killed = Pods(self.api), None, False
        self.release = Release(self.api, self.pods, "plain")
        self.terminal = Terminal(self.image.sources(), "kubectl", self.kubectl)
        self.terminal.placeholders = {"REGISTRY": REGISTRY, "VERSION": "later"}
        self.forwarder = None
        os.mkdir(f"{folder}/bin")
        os.symlink(os.path.abspath(program), f"{folder}/bin/skald")
        os.environ["PATH"] = f"{folder}/bin:{os.environ['PATH']}"

    def kubectl(self, words):
        """The real one. The reader repeats `logs`, and leaves `port-forward` running."""
        if words[0] == "port-forward":
            self.forwarder = Server(["kubectl", *words], int(words[-1]))
            return self.forwarder.wait_until_it_listens(60)
        if words[0] == "logs":
            self.wait_for_log(self.terminal.quoted("until it says"))
        return ["command", "kubectl", *words]

    def wait_for_log(self, text):
        self.release.wait_for(lambda: (pod := self.release.pod(0)) and text in pod.log()
                              or elapse(1), f"the first pod says {text}")

    def kill(self, pods, delete=False):
        """With `delete`, they die during their preStop hooks."""
        self.killed = True
        for pod, pid in [(pod, pod.pid()) for pod in pods]:
            if delete:
                self.api.call("DELETE", pod.path)
            os.kill(pid, signal.SIGKILL)
        until(lambda: len(self.pods.crashes) == len(pods), "the containers end", 120)
        self.pods.crashes.clear()

    def replace(self, pods):
        """The pods die without a word, and Kubernetes makes new ones."""
        self.kill(pods, delete=True)
        self.release.wait(len(self.release.pods()))

    def wait_for_backups(self):
        """Of the pods of the StatefulSet, and of no others."""
        pods = self.release.pods()
        self.release.wait_for(lambda: ["ok"] * len(pods) == [
            one["state"] for one in pods[0].ctl("backups")["backups"]] or elapse(1),
            "each node has a backup")

    def set_secrets(self, password):
        """A certificate for listeners, and a file with the user "bob"."""
        self.release.set_secret("site", certificate(f"{self.folder}/{password}", "DNS:site"))
        run("skald", "passwd", "--file", f"{self.folder}/users", "--stdin", "bob",
            input=password + "\n")
        self.release.set_secret("users", {"passwords": read(f"{self.folder}/users")})

    def lets_in(self, pod, site, password):
        return attempt("mosquitto_pub", "-h", pod.address, "-p", "8883", "--insecure",
                       "--cafile", f"{self.folder}/{site}.crt", "-u", "bob", "-P", password,
                       "-t", "$none", "-n").returncode == 0

    def secret(self, name, key):
        secret = self.api.call("GET", self.release.path(f"secrets/{name}"))
        return base64.b64decode(secret["data"][key]).decode()

    def https(self, path, authority, token=""):
        return run("curl", "-fsS", "--cacert", write(f"{self.folder}/trusted", authority),
                   "--connect-to", f"::{self.release.pod(0).address}:",
                   "-H", f"Authorization: Bearer {token}", f"https://node.skald:9883/{path}")

    # -- the steps

    def first_start(self):
        password = password_in(self.terminal.follow("image.repository=REGISTRY")[-1])
        self.release.wait(3)
        token, _ = self.terminal.follow("kubectl port-forward")
        run("mosquitto_pub", "-u", "alice", "-P", password, "-t", "a", "-n")
        run("curl", "-fsS", "-H", f"Authorization: Bearer {token}",
            "http://127.0.0.1:9883/api/status")
        # A forwarded connection arrives on the pod's loopback address, as that of a sidecar does.
        for host in ("127.0.0.1", self.release.address()[0]):
            check("not authorised" in attempt("mosquitto_pub", "-h", host, "-t", "a", "-n").stderr,
                  f"an anonymous client is let in at {host}")
        self.forwarder.kill()
        equal(len({ZONES[pod.spec["nodeName"]] for pod in self.release.pods()}), 3, "zones")
        status = self.release.pod(0).run("cat", "/proc/1/status").decode()
        check("Seccomp:\t2" in status and "CapBnd:\t0000000000000000" in status, status)
        password = self.release.pod(0).add_user("load", "--roles", "all")
        self.load = Load(self.release.address, password)

    def safe_defaults(self):
        """Those of `skald init`."""
        pod = self.release.pod(0)
        password = pod.add_user("roleless")
        said = attempt("mosquitto_pub", "-h", pod.address, "-u", "roleless", "-P", password,
                       "-V", "5", "-q", "1", "-t", "a", "-n").stderr
        check("Not authorized" in said, f"a user without a role may publish: {said}")
        reader = ["-H", f"Authorization: Bearer {self.secret('skald-metrics-token', 'token')}"]
        equal([run("curl", "-ks", "-o", "/dev/null", "-w", "%{http_code}", *words,
                   f"https://{pod.address}:9883/{path}")
               for path, words in (("metrics", []), ("metrics", reader),
                                   ("api/level", [*reader, "--json", '{"to": 4}']))],
              ["401", "200", "403"], "the answers to a stranger and to the token for metrics")
        self.wait_for_backups()

    def rolling_update(self):
        before = {pod.address for pod in self.release.pods()}
        access = self.secret("skald-authority", "tls.crt"), self.secret("skald-token", "token")
        self.set_secrets("first")
        self.release.upgrade(
            "listeners.mqtts.port=8883,listeners.mqtts.protocol=tls,listeners.mqtts.secret=site",
            "secrets={users},config.auth.password_file=/etc/secrets/users/passwords")
        self.release.wait(3)
        equal(before & {pod.address for pod in self.release.pods()}, set(), "old addresses")
        self.https("api/status", *access)

    def swapped_secrets(self):
        pods = self.release.pods()
        check(all(self.lets_in(pod, "first", "first") for pod in pods), "bob is refused")
        self.set_secrets("second")
        self.release.upgrade("config.tenant.shop.profile=iot,level=3,config.role[0].name=reader",
                             "config.role[0].rules={allow subscribe #}")
        for pod in pods:
            self.release.wait_for(lambda: self.lets_in(pod, "second", "second"), "the new Secrets")
            check(not self.lets_in(pod, "second", "first"), "the old password is accepted")
            self.release.wait_for(lambda: "shop" in str(pod.ctl("tenants")), "the tenant")
            self.release.wait_for(lambda: "reader" in str(pod.ctl("roles")), "the role")
        self.release.wait(3)
        equal(self.release.pods(), pods, "the pods")

    def wrong_key(self):
        """The rollout stops at its first pod, and a rollback mends that."""
        others = self.release.pods()[:-1]
        self.release.upgrade("config.mqtt.max_inflite=50")
        until(lambda: self.pods.crashes, "a pod refuses the key", 120)
        broken = self.release.pods()[-1]
        check("max_inflite" in broken.log() + broken.log("--previous"), "the log lacks the key")
        self.release.helm("rollback")
        until(lambda: self.release.pods()[-1] != broken, "the pod is replaced", 120)
        equal(set(self.pods.crashes), {f"{broken.name} ended with 1"}, "containers")
        self.pods.crashes.clear()
        self.release.wait(len(others) + 1)
        equal(self.release.pods()[:-1], others, "the other pods")

    def upgrade(self):
        """To the same image under another tag."""
        push(self.image, "later")
        self.terminal.follow("image.tag=VERSION")
        equal({pod.spec["containers"][0]["image"] for pod in self.release.pods()},
              {f"{REGISTRY}/skald:later"})
        self.release.wait(3)

    def next_release(self):
        """Not a default step: it needs `skald-trial`, which is built with the tests."""
        os.mkdir(f"{self.folder}/trial")
        image = Image(f"{os.path.dirname(self.program)}/tests/upgrade/skald-trial",
                      f"{self.folder}/trial")
        push(image, image.tag)
        # The Job has to await the rollout.
        self.release.upgrade(f"image.tag={image.tag},level={LEVEL + 1}")
        self.release.wait(3)
        equal({pod.ctl("status")["level"] for pod in self.release.pods()}, {LEVEL + 1}, "levels")

    def scale(self, count):
        staying = self.release.pods()[:count]
        self.release.upgrade(f"replicas={count}")
        self.release.wait(count)
        equal(self.release.pods()[:len(staying)], staying, "the pods that stay")

    def grow(self):
        staying = self.release.pods()
        self.terminal.follow("replicas=5")
        self.release.wait(5)
        equal(self.release.pods()[:len(staying)], staying, "the pods that stay")

    def shrink(self):
        self.scale(3)

    def edge_pool(self):
        """It comes and goes without a restart of the other pods, and without a removal."""
        release, core = self.release, self.release.pods()
        release.upgrade("edge.enabled=true")
        release.wait_for(lambda: release.endpoints() == len(core) + 2, "the Service has edge pods")
        equal(sum(node["edge"] for node in core[0].ctl("nodes")), 2, "edge nodes")
        budget = self.api.call("GET", release.path("poddisruptionbudgets/skald", "apis/policy"))
        equal(budget["status"]["expectedPods"], len(core), "pods in the disruption budget")
        self.wait_for_backups()
        core[0].ctl("rebalance")
        release.upgrade(AUTOSCALED)
        release.upgrade("edge.enabled=false")
        release.wait(len(core))
        equal(release.pods(), core, "the other pods")

    def eviction(self):
        """As `kubectl drain` of two machines at once."""
        def evicts(pod):
            return self.api.request("POST", f"{pod.path}/eviction", {
                "apiVersion": "policy/v1", "kind": "Eviction",
                "metadata": {"name": pod.name}}).status == 201
        pods = self.release.pods()
        self.release.wait_for(lambda: evicts(pods[0]), "the budget allows one eviction")
        check(not evicts(pods[1]), "the budget allows two evictions")
        self.release.wait_for(lambda: self.release.pod(0) != pods[0], "the pod ends")
        self.release.wait(len(pods))

    def late_wills(self):
        """A false will would have come by now, and a true one does come."""
        elapse(WILL_GRACE + 5)
        with self.load.device("broken") as client:
            client.reset()
        until(lambda: b"broken" in self.load.wills, "the will of a broken connection")
        self.load.wills.remove(b"broken")

    def rollback(self):
        """To three nodes, while one of the two others is down."""
        self.api.call("PATCH", self.release.path("statefulsets/skald", "apis/apps"),
                      {"spec": {"replicas": 4}})
        self.release.wait_for(lambda: not self.release.pod(4), "the pod ends")
        self.release.helm("rollback", "--force-conflicts")
        self.release.wait(3)

    def all_killed(self):
        pods = self.release.pods()
        self.kill(pods)
        self.release.wait(len(pods))
        self.replace(pods)

    def lost_volume(self):
        """That of the first seed, which must not found another cluster."""
        before = self.release.pod(0).ctl("status")
        self.api.call("DELETE", self.release.path("persistentvolumeclaims/data-skald-0"))
        self.replace([self.release.pod(0)])
        after = self.release.pod(0).ctl("status")
        check(after["self"] != before["self"], "the node has kept its volume")
        equal(after["cluster"], before["cluster"], "its cluster")

    def replaced_volume(self):
        before = self.release.pod(1).ctl("status")
        self.terminal.follow("kubectl delete pod skald-1")
        after = self.release.pod(1).ctl("status")
        check(after["self"] != before["self"], "the node has kept its volume")
        self.release.wait(3)

    def restore_in_place(self):
        """From a scheduled backup, after all volumes of data are deleted."""
        owed = set(self.load.acknowledged)
        self.terminal.placeholders["FILE"] = self.release.pod(0).scheduled_backup()
        self.load.running, self.killed = False, True  # a restore publishes wills
        self.terminal.follow("restore=true")
        self.terminal.follow("ln -s /var/backups")
        self.release.wait(3)
        self.load.verify_away(owed)
        self.load = Load(self.release.address, self.load.password)
        self.wait_for_backups()
        problems = str(self.release.pod(0).ctl("problems"))
        check("data_missing" not in problems, problems)

    def reinstall(self, *words):
        """With the old claims, and a new authority."""
        self.killed = True
        self.release.uninstall()
        self.release.install(*words)
        self.release.wait(3)

    def restore(self):
        """Into another release, which has every option of the chart."""
        owed = set(self.load.acknowledged)
        self.terminal.follow("-- skald ctl backup")
        backup = pathlib.Path(self.terminal.folder, "skald.backup").read_bytes()
        self.load.running, self.killed = False, True  # a restore publishes wills
        self.load.verify_away(self.load.acknowledged)
        self.release.uninstall()
        self.release = release = Release(self.api, self.pods, "full")
        self.set_secrets("third")
        printed = self.terminal.follow("kubectl create secret")[-2:]
        hashes = [re.search(r"\b[0-9a-f]{64}\b", one)[0] for one in printed]
        notes = release.install(*full_values(*hashes))
        equal(re.findall(r"port (\d+) outside", notes), ["1884"], "warnings of plain ports")
        self.wait_for_log("waiting for a backup")
        release.pod(0).run("sh", "-c", "cat >restore.part && mv restore.part restore",
                           given=backup[:len(backup) // 2])
        until(lambda: self.pods.crashes, "half a backup is refused", 120)
        self.pods.crashes.remove("skald-0 ended with 1")
        release.wait_for(lambda: "running" in release.pod(0).containers[-1]["state"]
                         and release.pod(0).containers[-1]["restartCount"], "the pod waits again")
        self.terminal.follow("cat >restore.part")
        release.wait(4)
        self.load.address = release.address
        self.load.verify_away(owed)
        self.load = Load(release.address, self.load.password)

    def options(self):
        release, group = self.release, "apis/monitoring.coreos.com"
        equal({node["name"]: node["zone"] for node in release.pod(0).ctl("nodes")},
              {pod.name: ZONES[pod.spec["nodeName"]] for pod in release.pods()}, "the zones")
        monitor = self.api.call("GET", release.path("servicemonitors/skald", group))["spec"]
        authority = self.secret(**monitor["endpoints"][0]["tlsConfig"]["ca"]["secret"])
        reader = self.secret(**monitor["endpoints"][0]["authorization"]["credentials"])
        check("skald_ready" in self.https("metrics", authority, reader), "no metrics")
        token = self.secret("own-token", "token")
        check("jobs/#" in self.https("api/queues", authority, token), "the queue is missing")
        rules = self.api.call("GET", release.path("prometheusrules/skald", group))["spec"]
        equal(sum(len(one["rules"]) for one in rules["groups"]),
              read(f"{ROOT}/tools/grafana/alerts.yml").count("- alert:"), "alert rules")
        check(release.pod(0).run("cat", "/etc/extra/passwords").startswith(b"bob:"),
              "the extra volume")

    def added_values(self):
        """What the API server makes of them, without storing it."""
        def accepted(*words):
            text = run("helm", "template", "skald", CHART, "-n", "default", *full_values(),
                       "-f", f"{ROOT}/tests/tools/deploy/added-values.yaml",
                       "--set", "image.repository=skald", *words)
            items = run("jq", "--slurp", "[.[] | .items[]? // .]", input=run(
                "kubectl", "create", "--dry-run=server", "-o", "json", "-f", "-", input=text))
            return {(one["kind"], one["metadata"]["name"]): one for one in json.loads(items)}

        things = accepted()
        for (kind, name), thing in things.items():
            check("broker" in name or name == "own-account", f"{kind} {name} keeps its name")
            for part in (thing, thing.get("spec", {}).get("template", thing)):
                labels = part["metadata"]["labels"]
                equal((labels["site"], labels["app.kubernetes.io/name"][:5]), ("north", "skald"))
        equal(things["ServiceMonitor", "broker"]["metadata"]["labels"]["release"], "prometheus")
        for key in (("StatefulSet", "broker"), ("Deployment", "broker-edge")):
            check("site" not in things[key]["spec"]["selector"]["matchLabels"], "the selector")
            pod = things[key]["spec"]["template"]
            containers = pod["spec"]["initContainers"] + pod["spec"]["containers"]
            equal([one["name"] for one in containers], ["prepare", "fetch", "skald", "beside"])
            equal((pod["spec"]["serviceAccountName"], pod["metadata"]["labels"]["team"]),
                  ("own-account", "things"))
        equal(things["ServiceAccount", "own-account"]["metadata"]["annotations"],
              {"example.org/a": "b"})
        ingress = things["Ingress", "broker"]["spec"]
        equal(ingress["tls"], [{"hosts": ["mqtt.example.org"], "secretName": "site"}])
        equal([(one["path"], one["backend"]) for one in ingress["rules"][0]["http"]["paths"]],
              [("/mqtt", {"service": {"name": "broker", "port": {"name": "web"}}})])
        things = accepted("--set", "serviceAccount.create=false,serviceAccount.name=")
        equal([name for kind, name in things if kind == "ServiceAccount"], ["broker-shrink"])
        equal(things["StatefulSet", "broker"]["spec"]["template"]["spec"]["serviceAccountName"],
              "default")

    def down_to_one(self):
        self.scale(1)
        self.scale(3)

    def session_away(self):
        self.load.verify_away(self.load.acknowledged)

    def from_last_chart(self):
        """Under load. The chart refuses to add volumes for backups, or to skip a release."""
        self.load.running = False
        self.release.uninstall()
        self.release = release = Release(self.api, self.pods, "old")
        os.mkdir(old := f"{self.folder}/old")
        base = read(f"{ROOT}/tests/upgrade/BASE").strip()
        run("git", "-c", "safe.directory=*", "archive", "-o", f"{old}.tar", base, "tools", cwd=ROOT)
        run("tar", "-xf", f"{old}.tar", cwd=old)
        push(Image(self.old_program, old), "last")
        release.install("--set", "image.tag=last,backup.size=,config.auth.default_role=all",
                        chart=f"{old}/tools/deploy/helm/skald")
        release.wait(3)
        self.load, self.killed = Load(release.address, release.pod(0).add_user("load")), False
        run("kubectl", "label", "--overwrite", "statefulset/skald", "helm.sh/chart=skald-1.2.0")
        upgrade = ("helm", "upgrade", "skald", CHART, "--reset-then-reuse-values")
        said = attempt(*upgrade).stderr
        check("one release at a time" in said, f"an upgrade that skips a release: {said}")
        run("kubectl", "label", "statefulset/skald", "helm.sh/chart-")
        said = attempt(*upgrade, "--set", "backup.size=1Gi").stderr
        check("backup.size=" in said, f"an upgrade that adds volumes: {said}")
        release.upgrade(f"image.tag={self.image.tag}")
        release.wait(3)
        self.wait_for_backups()

    def own_volumes_later(self):
        """For the release of from_last_chart, whose backups share the volumes of the data."""
        self.terminal.follow("kubectl debug")
        until(lambda: not self.pods.get("old", "rescue"), "the copy ends", 120)
        # The guide ends the copy's `sleep` by a signal.
        self.pods.crashes[:] = [one for one in self.pods.crashes if not one.startswith("rescue ")]
        file = max(pathlib.Path(self.terminal.folder).glob("backups/*.backup"))
        run("skald", "ctl", "verify", str(file))
        self.reinstall("--set", "config.auth.default_role=all")
        self.wait_for_backups()


STEPS = ["safe_defaults", "added_values", "rolling_update", "swapped_secrets", "wrong_key",
         "upgrade", "grow", "shrink", "grow", "eviction", "rollback", "edge_pool", "late_wills",
         "all_killed", "lost_volume", "replaced_volume", "restore_in_place", "reinstall", "restore",
         "options", "lost_volume", "down_to_one", "session_away", "from_last_chart",
         "own_volumes_later"]


def fail_with_thread(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("steps", nargs="*", default=STEPS, help=f"default: {' '.join(STEPS)}")
    parser.add_argument("--old", help="the last release, for from_last_chart; default: the same")
    arguments = parser.parse_intermixed_args()

    def test(folder):
        threading.excepthook = fail_with_thread
        lint()
        skip_unless_possible(folder)
        story = Story(arguments.program, arguments.old, folder)
        print("Kubernetes", story.api.call("GET", "/version")["gitVersion"],
              "and Helm", run("helm", "version", "--short").strip())
        for step in ["first_start", *arguments.steps]:
            began = time.monotonic()
            getattr(story, step)()
            result = story.load.verify()
            check(story.killed or not story.load.wills, f"{step}: false wills: {story.load.wills}")
            equal(story.pods.crashes, [], "containers")
            print(f"ok {step} in {time.monotonic() - began:.0f} s: {result}")
        if set(STEPS) <= set(arguments.steps):
            story.terminal.check_all_followed(PODS_TEST)
    isolated(test)


if __name__ == "__main__":
    main()
