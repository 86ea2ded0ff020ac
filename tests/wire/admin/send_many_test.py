"""One command to many clients: a list from a file, and a cancel while the command runs.
tests/scripts/devices/send_many.txt has the other rules."""
import contextlib
import pathlib
import subprocess
import time

from tests.wire.admin.devices import device
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import KEPT
from tests.wire.nodes import node
from tools.testbed import READY, Node, ask, check, ctl, equal, until
from tools.testbed.packets import connect, disconnect, puback, subscribe


def states(data, name):
    return {one["state"]: one["clients"] for one in ask(data, "receipts", name)["states"]}


@contextlib.contextmanager
def sending(data, *words):
    with subprocess.Popen([Node.program, "ctl", "--data", data, "send", *words], text=True,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.kill()


@OWN
def test_a_list_may_have_the_line_ends_of_windows():
    with node() as (broker, data):
        door = device(broker)
        pathlib.Path(data + ".list").write_text("door\r\nunknown\r\n", encoding="ascii")
        ctl(data, "send", "--list", data + ".list", "cmd/%c", "reboot", "--id", "job")
        message = door.next()
        equal((message.topic, message.payload), ("cmd/door", b"reboot"))
        door.send(puback(message.packet_id))
        until(lambda: states(data, "job") == {"acknowledged": 1, "not_sent": 1}, "the sum")


def leave_sessions(broker, data, count):
    """All clients connect at once, so that they share the writes to the disk."""
    clients = [broker.socket() for _ in range(count)]
    for number, one in enumerate(clients):
        one.send(connect(f"d-{number}", clean=False, properties=KEPT), subscribe(1, ("cmd/#", 1)))
    for one in clients:
        equal([one.next().reason, one.next().codes], [0, [1]])
    for one in clients:
        one.send(disconnect())
    until(lambda: not ask(data, "clients", "--state", "connected")["clients"], "they are away")


@slow
@OWN
def test_the_rate_holds_and_a_cancel_stops_a_running_command():
    with node() as (broker, data):
        leave_sessions(broker, data, 400)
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


if __name__ == "__main__":
    raise SystemExit(main(globals()))
