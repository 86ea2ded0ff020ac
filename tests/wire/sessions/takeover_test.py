"""Takeover: a new user with an old client id, and a client that finds no place."""
import sys

from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, main
from tests.wire.messages import leave
from tests.wire.tenants.helpers import Lasting
from tools.testbed import ctl


@OWN
def test_a_client_that_waits_for_a_place_is_logged():
    with Lasting(user("red/u") + "[tenant.red]\nTotalConnections = 1\n") as broker:
        broker.user("red/u", "first")
        broker.knock("red/u", client="second")
        broker.wait_for_log("OUT_OF_TENANT_RESOURCE.*second.*connections")


@OWN
def test_sessions_of_users_that_are_gone():
    """Their client ids are free for others, with nothing in them; those of who is there are not."""
    with Lasting("") as broker:
        leave(broker.resumes(None, "anonymous", 0))
        broker.reload(user("old") + user("bob"))
        leave(broker.resumes("old", "kitchen", 0))
        broker.refused(0x87, "bob", client="kitchen", clean=False)
        leave(broker.resumes("bob", "anonymous", 0))
        broker.reload(user("bob"))
        broker.refused(0x87, "bob", client="kitchen", clean=False)  # the file may be broken
        ctl(broker.data, "user", "disown", "old", "--yes")
        leave(broker.resumes("bob", "kitchen", 0))
        broker.resumes("bob", "kitchen", 1)


if __name__ == "__main__":
    sys.exit(main(globals()))
