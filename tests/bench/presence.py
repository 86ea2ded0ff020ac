"""`./dev bench presence [MODE...]`: the CPU of three nodes for one connection,
from CONNECT to its end, with each setting of presence and one persistent subscriber of the events.
"""
import subprocess

from tests.bench.across import until_idle
from tests.bench.options import option
from tools.testbed import Cluster, Node, check, elapse, until
from tools.testbed.packets import Packet, puback

CLIENTS = 1000


def measure(mode, args):
    """In microseconds."""
    connections = CLIENTS * args.rounds
    with Cluster(start=False, loops=1) as cluster:
        for config in cluster.configs:
            config.write(preamble=f'[tenant.default]\npresence = "{mode}"\n' * (mode != "off"))
        cluster.start_all()
        until(lambda: elapse(0.5) or (cluster.has_voters(3) and cluster.has_placed_leaders()),
              "balance", 60)
        watcher = cluster.nodes[1].subscriber(("$SYS/brokers/+/clients/#", 1), version=4,
                                              name="watcher", clean=False)
        before = sum(node.cpu_seconds() for node in cluster.nodes)
        with subprocess.Popen([Node.program, "bench", "conn", "-p", str(cluster.nodes[0].port),
                               "-m", str(CLIENTS), "--reconnects", str(args.rounds - 1), "-d", "0",
                               "-R", str(args.rate), "--quiet"], stdout=subprocess.DEVNULL) as load:
            owed = 0 if mode == "off" else 2 * connections
            while owed > 0:
                events = watcher.receive_all()
                watcher.send(*(puback(Packet(one, 4).packet_id) for one in events))
                owed -= len(events)
        check(load.returncode == 0, "skald bench has failed")
        until_idle(cluster.nodes)
        return (sum(node.cpu_seconds() for node in cluster.nodes) - before) / connections * 1e6


OPTIONS = [
    option("modes", ["off", "events", "state"], nargs="*"),
    option("--rate", 0, "connects a second; 0: full speed"),
    option("--rounds", 20, f"of {CLIENTS} clients"),
]


def main(options):
    for mode in options.modes:
        print(f"{mode}: {measure(mode, options):.0f} us", flush=True)
