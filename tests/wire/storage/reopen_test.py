"""A store whose data cannot be written for a while starts again from the log; so does the log."""
import functools
import resource
import subprocess
import sys
from unittest import mock

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import acked, leave, publish_many, subscribe_all, take_one
from tests.wire.tenants.helpers import Lasting, users
from tools.testbed import Endpoint, Node, WireError, check, ctl, equal, free_ports, until
from tools.testbed.packets import publish


class Confined(Lasting):
    """Its files can be kept from growing, which is an error for it and not the end: Python has
    SIGXFSZ ignored, and so has this node."""

    def start(self):
        popen = functools.partial(subprocess.Popen, restore_signals=False)
        with mock.patch.object(subprocess, "Popen", popen):
            super().start()

    def limit_files(self, size):
        resource.prlimit(self.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


@slow
@OWN
@memory(128)
def test_what_tenants_have_is_counted_once():
    """Data and log fail together and nobody writes any more; then two of three sessions are there,
    not four."""
    with Confined(users() + "[tenant.red]\nTotalPersistentSessions = 3\n") as broker:
        for name in ("one", "two"):
            client = broker.resumes("red/bob", name, 0)
            subscribe_all(client, ("t", 1), codes=[1])
            leave(client)
        equal(set(publish_many(broker.user("red/bob", "writer"), "t", [b"x" * 2000] * 60)), {0})
        broker.limit_files(1)
        until(lambda: broker.logged("reopening it from the log"), "the store fails", 20)
        broker.limit_files(resource.RLIM_INFINITY)
        until(lambda: broker.logged("inbox: reopened"), "the store is back", 20)
        leave(broker.resumes("red/bob", "three", 0))
        try:
            broker.resumes("red/bob", "four", 0)
            check(False, "a fourth session began")
        except WireError as error:
            check("151" in str(error), error)


@slow
@OWN
def test_a_failed_disk_is_no_limit_of_the_tenant():
    """It refuses a client, a bridge and an operator. The bridge repeats its message."""
    def await_refusals(count):
        until(lambda: sum(page.samples("skald_publishes_refused_disk_full_total")) >= count,
              f"{count} refusals", 20)
    page = Endpoint(free_ports(1)[0])
    with Node() as far, Confined(
            f'[admin]\nport = {page.admin}\n[[bridge]]\nname = "far"\nretry_max_s = 1\n'
            f'addresses = ["localhost:{far.port}"]\ntopics = ["t in 1"]\n') as broker:
        broker.wait_for_log("Bridge far: connected to")
        reader, writer = broker.subscriber(("t", 1)), broker.client("writer")
        acked(sender := far.client("sender"), "t", b"before", retain=True)
        equal(take_one(reader), b"before")
        first = broker.client("first")
        broker.limit_files(1)
        first.send(publish("waits", b"x", retain=True))
        until(lambda: "the disk refuses writes" in page.http("/readyz")[1], "a failed disk", 20)
        equal(writer.ask(publish("kept", b"x", 1, 1, retain=True)).reason, 0x97)
        acked(sender, "t", b"meanwhile", retain=True)
        await_refusals(2)
        check("the disk refuses writes" in ctl(broker.data, "publish", "kept", "x", "--retain",
                                               fails=True), "the answer to the operator")
        broker.limit_files(resource.RLIM_INFINITY)
        equal(take_one(reader, 30), b"meanwhile")
        await_refusals(3)
        equal(sum(page.samples("skald_refused_by_limits_total")), 0, "refusals by limits")
        equal(broker.logged("OUT_OF_TENANT_RESOURCE|limit_reached"), [])


if __name__ == "__main__":
    sys.exit(main(globals()))
