"""Stands in for what runs on the machines of a cluster: kubelets, disks, DNS and Services."""
import os
import threading

from tools.testbed import elapse

from .pod import STEP, Pod
from .registry import Registry

ZONES = {f"machine-{number}": f"zone-{number % 3}" for number in range(6)}


class Kubelet:
    def __init__(self, api, network, image):
        self.api, self.network, self.image = api, network, image
        self.registry = Registry(image)
        self.pods = {}     # by uid, also those that have ended
        self.crashes = []  # of containers, in words
        self.wanted = api.watch("/api/v1/pods")
        self.claims = api.watch("/api/v1/persistentvolumeclaims")
        self.slices = api.watch("/apis/discovery.k8s.io/v1/endpointslices")
        self.sources = {"secret": api.watch("/api/v1/secrets"),
                        "configMap": api.watch("/api/v1/configmaps")}
        for name, zone in ZONES.items():
            labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone,
                      "kubernetes.io/os": "linux"}
            api.call("POST", "/api/v1/nodes", {
                "metadata": {"name": name, "labels": labels},
                "status": {"capacity": {"cpu": "8", "memory": "32Gi", "pods": "110"}}})
        network.resolve = self._resolve
        threading.Thread(target=self._follow).start()

    def _follow(self):
        provided = set()
        while True:
            for claim in list(self.claims.values()):
                if claim["metadata"]["uid"] not in provided:
                    provided.add(claim["metadata"]["uid"])
                    self._provide(claim["metadata"], claim["spec"])
            for pod in list(self.wanted.values()):
                if "nodeName" in pod["spec"] and pod["metadata"]["uid"] not in self.pods:
                    self.pods[pod["metadata"]["uid"]] = started = Pod(self, pod)
                    threading.Thread(target=started.live).start()
            elapse(STEP)

    def _provide(self, claim, spec):
        folder = self.disk_of(claim["namespace"], claim["name"])
        os.makedirs(f"{folder}/lost+found", 0o700)
        self.api.call("POST", "/api/v1/persistentvolumes", {
            "metadata": {"name": claim["uid"]},
            "spec": {"capacity": spec["resources"]["requests"], "accessModes": spec["accessModes"],
                     "storageClassName": spec.get("storageClassName"), "hostPath": {"path": folder},
                     "claimRef": {key: claim[key] for key in ("namespace", "name", "uid")}}})

    def disk_of(self, namespace, claim):
        return f"{self.image.folder}/disks/{self.claims[namespace, claim]['metadata']['uid']}"

    def pod(self, namespace, name):
        """None while it has not reached a machine."""
        pod = self.wanted.get((namespace, name))
        return pod and self.pods.get(pod["metadata"]["uid"])

    def endpoints(self, namespace, service):
        """(host name, address, ports by name) of the pods to which a Service leads now."""
        return [(one.get("hostname"), one["addresses"][0],
                 {port["name"]: port["port"] for port in part["ports"]})
                for (space, _), part in list(self.slices.items()) if space == namespace
                and part["metadata"]["labels"]["kubernetes.io/service-name"] == service
                for one in part["endpoints"] or [] if one["conditions"]["ready"]]

    def _resolve(self, name):
        match name.split("."):
            case [pod, service, namespace, "svc", "cluster", "local"]:
                return [address for host, address, _ in self.endpoints(namespace, service)
                        if host == pod]
        return []
