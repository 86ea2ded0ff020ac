"""`./dev bench receipts`: 10,000 commands to 100 devices that come and go, on three nodes, without
and with kills. Each is sent twice, and some are cancelled. Exits with 1 if a receipt is wrong.
"""
import collections
import concurrent.futures
import contextlib
import http.client
import json
import random
import threading
import time
import urllib.parse

from tests.bench.options import option
from tests.wire.admin.served import make_token
from tools.testbed import Cluster, WireError, elapse, until
from tools.testbed.packets import PUBLISH, puback, subscribe

DEVICES = 100
UNSENT = ("queued", "refused", "expired", "cancelled", "session_ended", None)


class Fleet:
    def __init__(self, cluster, token):
        self.cluster, self.token = cluster, token
        self.got, self.first, self.acked = set(), collections.Counter(), set()
        self.roams, self.ends = True, threading.Event()

    def visit(self, number):
        """One connection. Every fourth device has a clean session."""
        node = random.choice([one for one in self.cluster.nodes if one and one.port])
        client = node.client(f"d{number}", 4, clean=number % 4 == 0)
        with contextlib.closing(client):
            client.send(subscribe(1, ("cmd", 1), version=4))
            end = time.monotonic() + random.uniform(0.5, 4)
            while not self.ends.is_set() and (time.monotonic() < end or not self.roams):
                if (client.data or client.readable(0.2)) and (got := client.next()).type == PUBLISH:
                    self.got.add(got.payload.decode())
                    self.first[got.payload.decode()] += not got.dup
                    self.acked.add(got.payload.decode())
                    client.send(puback(got.packet_id))
            client.send(b"\xe0\0")
            while client.receive():  # what still comes gets no ack
                pass

    def live(self, number):
        while not self.ends.is_set():
            with contextlib.suppress(OSError, WireError):
                self.visit(number)
            self.ends.wait(random.uniform(0, 2))

    def call(self, operation, number, **more):
        """The state; None if there is no such client, subscription or receipt."""
        words = {"client": f"d{number % DEVICES}", "id": str(number), **more}
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        while True:
            link = http.client.HTTPConnection(
                "127.0.0.1", random.choice(self.cluster.configs).admin_port, timeout=20)
            with contextlib.closing(link), contextlib.suppress(OSError, http.client.HTTPException):
                if operation == "receipt":
                    link.request("GET", "/api/receipt?" + urllib.parse.urlencode(words),
                                 headers=headers)
                else:
                    link.request("POST", f"/api/{operation}", json.dumps(words), headers)
                answer = json.load(link.getresponse())
                if "receipts" in answer:
                    return answer["receipts"][0]["state"]
                if answer["error"]["message"].startswith(('the client "', "the message ")):
                    return None
            elapse(0.1)

    def command(self, number):
        for _ in range(2):
            self.call("send", number, topic="cmd", payload=str(number),
                      expiry_s=random.choice([1, 3600]))
        if number % 7 == 0:
            self.call("cancel", number)


def run(count, kills):
    token, entry = make_token("backend", "operate")
    with Cluster(3, loops=1, start=False, admin=True) as cluster:
        env = {"admin.tokens": entry}
        cluster.start_all(env=env)
        until(lambda: cluster.has_voters(3), "three voters", 60)
        fleet, killed = Fleet(cluster, token), 0
        devices = [threading.Thread(target=fleet.live, args=(one,)) for one in range(DEVICES)]
        for device in devices:
            device.start()
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            sent = [pool.submit(fleet.command, number) for number in range(count)]
            while concurrent.futures.wait(sent, 5).not_done:
                if kills:
                    cluster.kill(killed % 3)
                    elapse(1)
                    cluster.start(killed % 3, env=env).wait_until_it_serves(60)
                    killed += 1
            fleet.roams = False
            elapse(10)
            states = dict(zip(map(str, range(count)),
                              pool.map(lambda number: fleet.call("receipt", number), range(count))))
        fleet.ends.set()
        for device in devices:
            device.join()
    said = {one for one, state in states.items() if state == "acknowledged"}
    faults = {"acknowledged, but not got": len(said - fleet.acked),
              "got, but not sent": sum(states[one] in UNSENT for one in fleet.got),
              "sent twice": sum(times > 1 for times in fleet.first.values())}
    if not kills:
        faults["acks that no receipt shows"] = len(fleet.acked - said)
    print(f"{count:,} commands, {killed} kills: {dict(collections.Counter(states.values()))}\n"
          f"  {faults}", flush=True)
    return said and not any(faults.values())


OPTIONS = [option("--count", 10_000)]


def main(options):
    return int(not all([run(options.count, kills) for kills in (False, True)]))
