"""An installed chart, as its operator sees it."""
from tools.testbed import check, elapse, equal, until

from .control_plane import CHART
from .machine import run
from .registry import REGISTRY

PATIENCE = 300  # seconds for a rollout, as in helm


class Release:
    """Is called "skald", and has a namespace of its own, which becomes the current one."""

    def __init__(self, api, all_pods, namespace):
        self.api, self.all_pods, self.namespace = api, all_pods, namespace
        self.api.add_namespace(namespace)
        run("kubectl", "config", "set-context", "--current", "--namespace", namespace)
        self.sets = self.api.watch(self.path("statefulsets", "apis/apps"))
        self.claims = self.api.watch(self.path("persistentvolumeclaims"))
        self.services = self.api.watch(self.path("services"))
        self.slices = self.api.watch(self.path("endpointslices", "apis/discovery.k8s.io"))

    def path(self, rest, group="api"):
        return f"/{group}/v1/namespaces/{self.namespace}/{rest}"

    def helm(self, command, *words):
        return run("helm", "-n", self.namespace, command, "skald", *words)

    def install(self, *words, chart=CHART):
        return self.helm("install", chart, "--set", f"image.repository={REGISTRY}/skald", *words)

    def upgrade(self, *settings):
        self.helm("upgrade", CHART, "--reset-then-reuse-values", "--set", ",".join(settings))

    def set_secret(self, name, files):
        self.api.set_secret(self.namespace, name, files)

    def pod(self, number):
        return self.all_pods.get(self.namespace, f"skald-{number}")

    def pods(self):
        return [self.pod(n) for n in range(self.sets[self.namespace, "skald"]["spec"]["replicas"])]

    def address(self):
        service = self.services.get((self.namespace, "skald"))
        check(service, "there is no Service")
        return service["spec"]["clusterIP"], service["spec"]["ports"][0]["port"]

    def endpoints(self):
        """The number of pods to which the Service leads."""
        return sum(one["conditions"]["ready"] for part in list(self.slices.values())
                   if part["metadata"]["labels"]["kubernetes.io/service-name"] == "skald"
                   for one in part["endpoints"] or [])

    def wait_for(self, condition, what):
        """Fails at once when a container crashes meanwhile."""
        until(lambda: self.all_pods.crashes or condition() or elapse(0.3), what, PATIENCE)
        equal(self.all_pods.crashes, [], "containers")

    def wait(self, count):
        """As `kubectl rollout status`. Then exactly these pods have to be the cluster."""
        wanted = self.api.call("GET", self.path("statefulsets/skald", "apis/apps"))["metadata"]

        def rolled_out():
            status = self.sets.get((self.namespace, "skald"), {}).get("status", {})
            return (status.get("observedGeneration") == wanted["generation"]
                    and all(status.get(key) == count
                            for key in ("replicas", "readyReplicas", "updatedReplicas"))
                    and all(pod and pod.ready for pod in self.pods())
                    and self.endpoints() == count)
        self.wait_for(rolled_out, f"{count} pods are ready")
        names = [f"skald-{number}" for number in range(count)]

        def whole(pod):
            status = pod.ctl("status")
            return (sorted(node["name"] for node in status["nodes"]) == names
                    and status["may_fail"] == min(1, (count - 1) // 2))
        self.wait_for(lambda: all(map(whole, self.pods())) or elapse(1), f"the nodes are {names}")
        claims = {f"{one['metadata']['name']}-{name}" for name in names
                  for one in self.sets[self.namespace, "skald"]["spec"]["volumeClaimTemplates"]}
        self.wait_for(lambda: claims == {name for _, name in list(self.claims)},
                      "only these pods have claims")

    def uninstall(self):
        count = len(self.pods())
        self.helm("uninstall")
        self.wait_for(lambda: not any(map(self.pod, range(count))), "the pods end")
