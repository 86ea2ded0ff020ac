"""The machines of a cluster: real kubelets with containerd and runc, kube-proxy and CoreDNS.

They share the test's network, and each has its own /run, /var/lib and /var/log. They cannot write
the cgroups or the kernel's global settings, so the limits of pods are not enforced.
"""
import json
import os

from tools.testbed import Server, Skip, check, elapse, until

from .control_plane import SERVICES, is_ready
from .machine import HOME, attempt, run, write
from .network import BRIDGE, GATEWAY, SUBNET
from .registry import PAUSE

ZONES = {f"machine-{number}": f"zone-{number % 3}" for number in range(4)}
DNS_CACHE = 30  # seconds, as CoreDNS is mostly configured
# A kubelet does not start unless these have its values, so it gets plain files in their place.
KERNEL_SETTINGS = ["vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic",
                   "kernel/panic_on_oops", "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes"]
NEEDS = {
    "overlay mounts": """mount -t tmpfs none "$0"; cd "$0"; mkdir a b c
                         mount -t overlay -o lowerdir=a,upperdir=b,workdir=c none a""",
    "network settings of its own": "echo 1 >/proc/sys/net/ipv4/ip_forward",
    "bridges": "ip link add one type bridge; ip link add two type veth",
    "NAT": "iptables -t nat -A OUTPUT -m statistic --mode random --probability 1 -j REDIRECT",
}
CONTAINERD = """version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{pause}"
disable_apparmor = true
disable_cgroup = true
restrict_oom_score_adj = true
cni = {{bin_dir = "{home}/bin", conf_dir = "{folder}/cni"}}
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = {{BinaryName = "{folder}/runc"}}
"""
COREFILE = """. {{
  bind {gateway}
  errors
  kubernetes cluster.local {{
    kubeconfig {kubeconfig} test
    ttl {seconds}
  }}
  cache {seconds}
}}
"""
BOOT = """for folder in /run /var/lib /var/log; do mount -t tmpfs none $folder; done
containerd --config "$0" &
until [ -S /run/containerd/containerd.sock ]; do sleep 0.1; done
exec kubelet "$@"
"""


def skip_unless_possible(folder):
    """Inside a container, the kernel often refuses these even to root."""
    os.makedirs(trial := f"{folder}/trial-mount")
    for need, script in NEEDS.items():
        done = attempt("unshare", "--mount", "--net", "sh", "-ec", script, trial)
        if done.returncode != 0:
            raise Skip(f"a kubelet needs {need}: {done.stderr.strip()}")


def protect_host(folder):
    """Changes only this mount namespace. Without `bind`, a remount would change all of them."""
    run("mount", "--bind", "/proc/sys", "/proc/sys")
    run("mount", "--bind", "/proc/sys/net", "/proc/sys/net")  # these belong to the test's network
    for path in ["/proc/sys", *run("findmnt", "-Rlno", "TARGET", "/sys").split()]:
        run("mount", "-o", "remount,bind,ro", path)
    for name in KERNEL_SETTINGS:
        run("mount", "--bind", write(f"{folder}/kernel/{name}", "0\n"), f"/proc/sys/{name}")


def start_machines(api, folder):
    def start(name, *command):
        return Server(command, log_file=f"{folder}/logs/{name}.log")

    protect_host(folder)
    # Only in this mode does runc go on without cgroups.
    os.chmod(write(f"{folder}/runc", '#!/bin/sh\nexec runc --rootless=true "$@"\n'), 0o755)
    write(f"{folder}/cni/pods.conf", json.dumps({
        "cniVersion": "1.0.0", "name": "pods", "type": "bridge", "bridge": BRIDGE,
        "ipam": {"type": "host-local", "subnet": SUBNET, "dataDir": f"{folder}/addresses",
                 "routes": [{"dst": "0.0.0.0/0", "gw": GATEWAY}]}}))
    containerd = write(f"{folder}/containerd.toml",
                       CONTAINERD.format(pause=PAUSE, home=HOME, folder=folder))
    servers = []
    for port, (name, zone) in enumerate(ZONES.items(), 10260):
        config = write(f"{folder}/{name}.json", json.dumps({
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "port": port, "healthzPort": 0, "clusterDNS": [GATEWAY], "resolvConf": "",
            "clusterDomain": "cluster.local", "volumePluginDir": "/var/lib/plugins",
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"}, "makeIPTablesUtilChains": False,
            "cgroupsPerQOS": False, "enforceNodeAllocatable": [], "failSwapOn": False,
            "featureGates": {"KubeletInUserNamespace": True}, "oomScoreAdj": 0,
            "evictionHard": {"memory.available": "0%"},
            "syncFrequency": "10s"}))  # a changed Secret takes a minute otherwise
        servers.append(start(
            name, "unshare", "--mount", "sh", "-ec", BOOT, containerd, f"--config={config}",
            f"--kubeconfig={api.kubeconfig}", f"--hostname-override={name}", f"--node-ip={GATEWAY}",
            f"--node-labels=topology.kubernetes.io/zone={zone}", "--housekeeping-interval=1m"))
    run("ip", "route", "add", SERVICES, "dev", BRIDGE)
    servers.append(start(
        "kube-proxy", "kube-proxy", f"--kubeconfig={api.kubeconfig}",
        "--hostname-override=machine-0", "--conntrack-max-per-core=0", "--oom-score-adj=0"))
    corefile = COREFILE.format(gateway=GATEWAY, kubeconfig=api.kubeconfig, seconds=DNS_CACHE)
    servers.append(start("coredns", "coredns", "-conf", write(f"{folder}/Corefile", corefile)))

    def are_ready():
        for server in servers:
            check(server.alive(), f"{server.log_file}: {''.join(server.log[-5:])}")
        return len(ZONES) == sum(is_ready(one) for one in api.call("GET", "/api/v1/nodes")["items"])
    until(lambda: are_ready() or elapse(0.5), "the machines are ready", 180)
