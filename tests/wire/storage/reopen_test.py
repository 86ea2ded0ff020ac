"""A store whose data cannot be written for a while starts again from the log; so does the log."""
import functools
import resource
import subprocess
import sys
from unittest import mock

from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import leave, publish_many, subscribe_all
from tests.wire.tenants.helpers import Lasting, users
from tools.testbed import WireError, check, equal, until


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


if __name__ == "__main__":
    sys.exit(main(globals()))
