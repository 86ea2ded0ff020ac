"""What ending sessions in bulk costs: ./dev bench ended

300,000 offline sessions, each with three subscriptions and a message, end by one command. A
bystander must wait less than 250 ms meanwhile. The exit code is 1 if it waits longer.
"""
import argparse
import json
import subprocess
import sys
import time

from tests.bench.expired import Bystander
from tests.wire.sessions.backlog import Site, disk_bytes
from tools.testbed import LONG, Node, elapse, equal, fleet, until
from tools.testbed.packets import publish


def show_size(site, when):
    print(f"{when}: {site.nodes[0].memory() / 1e6:.0f} MB of memory, "
          f"{disk_bytes(site.data(0)) / 1e6:.0f} MB of disk", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", default=Node.program)
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--sessions", type=int, default=300_000)
    parser.add_argument("--watch", type=int, default=60, help="seconds to watch afterwards")
    options = parser.parse_args()
    Node.program = options.program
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


if __name__ == "__main__":
    sys.exit(main())
