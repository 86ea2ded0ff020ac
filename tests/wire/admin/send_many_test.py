"""One command to many clients. FLEET=10000 sets the size of the case with a kill."""
import contextlib
import os
import pathlib
import resource
import selectors
import subprocess
import time

from tests.wire.admin.devices import device, go_away
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import quiet
from tests.wire.nodes import node
from tests.wire.streams.helpers import KEPT
from tools.testbed import READY, Cluster, Node, ask, check, ctl, equal, until
from tools.testbed.packets import connect, disconnect, puback, subscribe


def states(data, name, *more):
    return {one["state"]: one["clients"] for one in ask(data, "receipts", name, *more)["states"]}


@contextlib.contextmanager
def sending(data, *words):
    with subprocess.Popen([Node.program, "ctl", "--data", data, "send", *words], text=True,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.kill()


@OWN
def test_a_repeat_reaches_only_those_without_a_receipt():
    with node() as (broker, data):
        online = [device(broker, "d-kept"), device(broker, "d-clean", kept=False)]
        go_away(data, device(broker, "d-away"))
        stalled, other = broker.client("d-stalled", properties=KEPT), device(broker, "other")
        command = ("send", "--prefix", "d-", "cmd/%c", "reboot", "--id", "job")
        check("needs an id" in ctl(data, *command[:-2], fails=True), "without an id")
        check("no client" in ctl(data, "send", "--prefix", "x", *command[3:], fails=True), "nobody")
        ctl(data, *command)
        for client in online:
            message = client.next()
            equal((message.topic, message.payload), (f"cmd/{client.name}", b"reboot"))
            client.send(puback(message.packet_id))
        until(lambda: states(data, "job") == {"acknowledged": 2, "queued": 1, "not_sent": 1}, "sum")
        equal([one["client"] for one in ask(data, "receipts", "job")["clients"]],
              ["d-away", "d-stalled"])
        stalled.ask(subscribe(1, ("cmd/#", 1)))
        late = device(broker, "d-late")
        equal(states(data, "job", "--prefix", "d-")["not_sent"], 2)
        ctl(data, *command)
        equal([one.next().payload for one in (stalled, late)], [b"reboot"] * 2)
        pathlib.Path(data + ".list").write_text("d-kept\r\nunknown\n\nd-kept\n", encoding="ascii")
        ctl(data, "send", "--list", data + ".list", *command[3:])
        equal([one["client"] for one in ask(data, "receipts", "job", "--state", "not_sent")
               ["clients"]], ["unknown"])
        check("another topic" in ctl(data, "send", "--list", data + ".list", "t", *command[4:],
                                     fails=True), "the id of another message")
        ctl(data, "cancel", "--all", "job")
        ctl(data, "erase", "--filter", "+", "--yes", "--no-wait")
        check("cancelled" in ctl(data, *command, fails=True), "also after an erasure")
        for client in (*online, other):
            quiet(client)


def fleet(nodes, names):
    clients = {}
    for first in range(0, len(names), 500):
        some = {name: nodes[n % len(nodes)].socket() for n, name in enumerate(names[first:][:500])}
        for name, one in some.items():
            one.send(connect(name, clean=False, properties=KEPT), subscribe(1, (f"cmd/{name}", 1)))
        for one in some.values():
            equal([one.next().reason, one.next().codes], [0, [1]])
        clients |= some
    return clients


def send_away(data, clients):
    for one in clients.values():
        one.send(disconnect())
    for one in clients.values():
        one.expect_end()
        one.close()
    until(lambda: not ask(data, "clients", "d-away", "--state", "connected")["clients"],
          "they are away")


@slow
@OWN
def test_the_rate_holds_and_a_cancel_stops_a_running_command():
    with node() as (broker, data):
        send_away(data, fleet([broker], [f"d-away{n}" for n in range(400)]))
        began = time.monotonic()
        command = ("--prefix", "d-", "cmd/%c", "x", "--id", "job", "--rate", "10")
        with sending(data, *command) as process:
            until(lambda: states(data, "job").get("queued", 0) > 5, "it is under way")
            ctl(data, "cancel", "--all", "job")
            check("was cancelled" in process.communicate(timeout=READY)[1], "it stops")
        equal(list(found := states(data, "job")), ["cancelled"])
        check(found["cancelled"] <= 10 * (time.monotonic() - began) + 1, found)
        ctl(data, "send", *command, fails=True)
        equal(states(data, "job"), found)


@slow
@OWN
@memory(400)
def test_the_sum_is_true_after_a_kill():
    count = int(os.environ.get("FLEET", 900))
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    with Cluster(spread=True) as cluster, selectors.DefaultSelector() as selector:
        until(lambda: cluster.has_voters(3), "three voters", READY)
        data, got = cluster.data(1), {}
        away = [f"d-away{n}" for n in range(count // 3)]
        send_away(data, fleet(cluster.nodes, away))
        online = fleet(cluster.nodes[1:], [f"d-{n}" for n in range(count - len(away))])
        for name, one in online.items():
            selector.register(one.socket, selectors.EVENT_READ, name)

        def acknowledged():
            for key, _ in selector.select(0):
                online[key.data].send(puback(online[key.data].next().packet_id))
                got[key.data] = got.get(key.data, 0) + 1
            return len(got)

        command = ("--prefix", "d-", "cmd/%c", "update", "--id", "job")
        with sending(cluster.data(0), *command, "--rate", str(count // 10)):
            until(lambda: acknowledged() > count // 10, "it is under way", READY)
            cluster.kill(0)
        equal(sum(states(data, "job", "--prefix", "d-").values()), count, "with those not reached")
        with sending(data, *command) as process:
            until(lambda: acknowledged() == len(online) and process.poll() == 0, "its end", READY)
        wanted = {"acknowledged": len(online), "queued": len(away)}
        until(lambda: acknowledged() and states(data, "job") == wanted, "the sum", READY)
        equal(set(got.values()), {1}, "each has got it once")
        equal([one["client"] for one in ask(data, "receipts", "job", "--limit", "1000")["clients"]],
              sorted(away)[:1000])
        for name in away[::50]:
            equal(cluster.nodes[2].client(name, clean=False).next().payload, b"update")
        print(wanted)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
