"""What ending sessions in bulk costs: ./dev bench ended

300,000 offline sessions, each with three subscriptions and a message, end by one command. A
bystander must wait less than 250 ms meanwhile. The exit code is 1 if it waits longer.
"""
import json
import subprocess
import time

from tests.bench.expired import Bystander
from tests.bench.options import option
from tests.wire.sessions.backlog import Site, disk_bytes
from tools.testbed import LONG, Node, elapse, equal, fleet, until
from tools.testbed.packets import publish


def show_size(site, when):
    print(f"{when}: {site.nodes[0].memory() / 1e6:.0f} MB of memory, "
          f"{disk_bytes(site.data(0)) / 1e6:.0f} MB of disk", flush=True)


OPTIONS = [
    option("--nodes", 1),
    option("--sessions", 300_000),
    option("--watch", 60, "seconds to watch afterwards"),
]


def main(options):
    with Site(options.nodes) as site:
        show_size(site, "empty")
        fleet.enrol([node.port for node in site.nodes], range(options.sessions))
        writer = site.nodes[0].client()
        writer.send(publish(fleet.TOPIC, "news", 1, 1))
        equal(writer.next(LONG).reason, 0)
        show_size(site, f"{options.sessions:,} sessions")
        bystander, began = Bystander(site), time.monotonic()
        done = subprocess.check_output([Node.program, "ctl", "--data", site.data(0), "--json",
                                        "end", "--prefix", "device-", "--yes"])
        equal(json.loads(done)["sessions"], options.sessions, "the count")
        until(lambda: not site.ask("route", fleet.TOPIC)["receivers"], "no route is left", LONG)
        print(f"ended in {time.monotonic() - began:.1f} s")
        elapse(options.watch)
        show_size(site, f"{options.watch} s later")
        return not bystander.verdict()
