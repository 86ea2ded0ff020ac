"""Takeover: a new liveness epoch of a node, a new connection of a client, a new user with an old
client id; and limits that a reload changes for connected clients."""
import sys

from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, main, slow
from tests.wire.messages import leave, subscribe_all
from tests.wire.tenants.helpers import Lasting
from tools.testbed import equal
from tools.testbed.packets import QUOTA, puback, publish, subscribe

WORKER = 'subscribe = ["#"]\npublish = ["#"]\n'
GUEST = 'subscribe = ["jobs/#", "!jobs/secret"]\n'


@OWN
def test_nothing_is_left_of_epochs_that_were_killed():
    """Members of groups that went with their node take no place and get no message."""
    with Lasting(user("red/u") + "[tenant.red]\nMaxSharedGroupMembers = 2\n") as broker:
        for _ in range(3):
            members = [broker.user("red/u", f"m{i}") for i in range(2)]
            for member in members:
                subscribe_all(member, ("$share/g/jobs", 1), codes=[1])
            sender = broker.user("red/u", "sender")
            for i in range(1, 11):
                sender.exchange(publish("jobs", str(i), 1, i), puback(i))
            for member in members:
                for _ in range(5):
                    member.send(puback(member.next().packet_id))
            broker.kill()


@slow
@OWN
def test_a_client_takes_its_own_place_at_the_limit():
    """TotalConnections: not as one more. Others wait for a place."""
    with Lasting(user("red/u") + "[tenant.red]\nTotalConnections = 2\n") as broker:
        broker.user("red/u", "second")
        first = broker.user("red/u", "first")
        third = broker.knock("red/u", client="third")
        broker.wait_for_log("OUT_OF_TENANT_RESOURCE.*third.*connections")
        for _ in range(3):
            first = broker.user("red/u", "first")
        leave(first)
        equal(third.next().reason, 0, "CONNACK, as soon as there is a place")
        broker.knock("red/u", client="fourth").expect_end()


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
        leave(broker.resumes("bob", "kitchen", 0))
        broker.resumes("bob", "kitchen", 1)


@OWN
def test_rates_of_a_reload_hold_for_who_is_connected():
    with Lasting(user("red/u")) as broker:
        client = broker.user("red/u", "c")
        client.exchange(publish("t", b"x" * 500, 1, 1), puback(1, 0x10))
        broker.reload(user("red/u") + "[tenant.red]\nTotalInboundBytesPerSecond = 600\n")
        client.send(*(publish("t", b"x" * 500, 1, i) for i in range(1, 5)))
        reasons = [client.next().reason for _ in range(4)]
        equal((reasons[0], reasons[-1]), (0x10, QUOTA))


@OWN
def test_a_group_gives_its_messages_to_who_may_have_them():
    """Persistent members, connected or not: nothing is acknowledged and lost."""
    with Lasting(user("worker", rules=WORKER) + user("guest", rules=GUEST)) as broker:
        worker, guest = (broker.resumes(name, name, 0) for name in ("worker", "guest"))
        for member in (worker, guest):
            subscribe_all(member, ("$share/g/jobs/#", 1), codes=[1])
        leave(guest)
        sender = broker.user("worker", "sender")
        for i in range(1, 21):
            sender.exchange(publish("jobs/secret", str(i), 1, i), puback(i))
        for i in range(1, 21):
            got = worker.next()
            equal(got.payload, str(i).encode())
            worker.send(puback(got.packet_id))
        sender.exchange(subscribe(9, "x"), b"\x90\x04\x00\x09\x00\x00")


if __name__ == "__main__":
    sys.exit(main(globals()))
