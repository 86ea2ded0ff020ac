"""The real control plane of Kubernetes: etcd, API server, controllers and scheduler."""
import http.client
import json
import secrets
import ssl
import threading

from tools.testbed import ROOT, Server, check, elapse, until

from .machine import certificate, run, write
from .network import GATEWAY

CHART = f"{ROOT}/tools/deploy/helm/skald"
PORT = 6443
SERVICES = "10.96.0.0/24"
CONTROLLERS = ("deployment,statefulset,endpointslice,disruption,garbagecollector,serviceaccount,"
               "root-ca-cert-publisher,persistentvolume-binder,pvc-protection,replicaset,job")


def is_ready(thing):
    """A pod or a machine."""
    return any((one["type"], one["status"]) == ("Ready", "True")
               for one in thing["status"].get("conditions", []))


class ControlPlane:
    """Writes FOLDER/.kube/config, where helm and kubectl look for it."""

    def __init__(self, folder):
        self.token, own = secrets.token_hex(), f"{folder}/api"
        certificate(own, f"IP:{GATEWAY},IP:10.96.0.1")
        run("openssl", "genrsa", "-out", f"{folder}/accounts.key")
        self.tls = ssl.create_default_context(cafile=f"{own}.crt")
        self.kubeconfig = write(f"{folder}/.kube/config", json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {
                "server": f"https://{GATEWAY}:{PORT}", "certificate-authority": f"{own}.crt"}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        tokens = write(f"{folder}/tokens", f"{self.token},test,test,system:masters\n")

        def start(*command, port=None):
            return Server(command, port, f"{folder}/logs/{command[0]}.log")
        start("etcd", f"--data-dir={folder}/etcd", "--unsafe-no-fsync",
              port=2379).wait_until_it_listens()
        start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
              f"--advertise-address={GATEWAY}", f"--service-cluster-ip-range={SERVICES}",
              "--kubelet-preferred-address-types=InternalIP",
              f"--tls-cert-file={own}.crt", f"--tls-private-key-file={own}.key",
              f"--token-auth-file={tokens}", "--authorization-mode=RBAC",
              "--service-account-issuer=https://kubernetes.default.svc",
              f"--service-account-key-file={folder}/accounts.key",
              f"--service-account-signing-key-file={folder}/accounts.key",
              "--disable-admission-plugins=TaintNodesByCondition",
              port=PORT).wait_until_it_listens(120)
        until(lambda: self.request("GET", "/readyz").status == 200 or elapse(0.5),
              "the API server is ready", 120)
        shared = [f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0"]
        start("kube-controller-manager", *shared, f"--controllers={CONTROLLERS}",
              f"--root-ca-file={own}.crt", "--pvclaimbinder-sync-period=2s",
              f"--flex-volume-plugin-dir={folder}/plugins")
        # A pod whose claim was not bound at the first tries may wait five minutes otherwise.
        start("kube-scheduler", *shared, "--pod-max-in-unschedulable-pods-duration=5s")

    def request(self, method, path, body=None):
        connection = http.client.HTTPSConnection(GATEWAY, PORT, context=self.tls)
        kind = "strategic-merge-patch+json" if method == "PATCH" else "json"
        connection.request(method, path, body and json.dumps(body), {
            "Authorization": f"Bearer {self.token}", "Content-Type": f"application/{kind}",
            "Connection": "close"})
        return connection.getresponse()

    def call(self, method, path, body=None):
        answer = self.request(method, path, body)
        text = answer.read()
        check(answer.status < 300, f"{method} {path}: {text}")
        return json.loads(text)

    def watch(self, path, on_change=lambda thing: None):
        """A dictionary that follows the objects at `path`, by (namespace, name)."""
        things = {}

        def follow():
            query = "watch=1&resourceVersion=0&timeoutSeconds=7200"
            for line in self.request("GET", f"{path}?{query}"):
                event = json.loads(line)
                check(event["type"] != "ERROR", f"the watch of {path}: {line}")
                on_change(event["object"])
                about = event["object"]["metadata"]
                if event["type"] == "DELETED":
                    del things[about["namespace"], about["name"]]
                else:
                    things[about["namespace"], about["name"]] = event["object"]
        threading.Thread(target=follow, daemon=True).start()
        return things

    def add_namespace(self, name):
        """One that admits only pods of the security level "restricted"."""
        self.call("POST", "/api/v1/namespaces", {"metadata": {
            "name": name, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})

    def set_secret(self, namespace, name, files):
        path = f"/api/v1/namespaces/{namespace}/secrets"
        secret = {"metadata": {"name": name}, "stringData": files}
        if self.request("POST", path, secret).status != 201:
            self.call("PUT", f"{path}/{name}", secret)

    def define(self, group, kind):
        """A custom resource that takes any content."""
        plural = kind.lower() + "s"
        schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        self.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "metadata": {"name": f"{plural}.{group}"},
            "spec": {"group": group, "scope": "Namespaced",
                     "names": {"plural": plural, "kind": kind},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": schema}}]}})
        until(lambda: self.request("GET", f"/apis/{group}/v1/{plural}").status == 200, kind)
