"""A member that resumes its session is in its groups from the CONNACK on."""
from tests.wire.harness import OWN, main
from tests.wire.messages import KEPT, leave, subscribe_all
from tests.wire.nodes import node
from tools.testbed import equal
from tools.testbed.packets import publish


def member(broker, name, *filters):
    client = broker.client(name, clean=False, properties=KEPT)
    if filters:
        subscribe_all(client, *filters, codes=[qos for _, qos in filters])
    return client


@OWN
def test_a_member_that_resumes_gets_qos_0_from_its_connack_on():
    with node() as (broker, _):
        groups = [(f"$share/g/t/{at}", 1) for at in range(50)]
        leave(member(broker, "worker", *groups))
        writers = [broker.client(), broker.client()]
        for turn in range(60):
            worker = member(broker, "worker")
            writers[turn % 2].send(publish("t/9", b"%d" % turn))
            equal(worker.next().payload, b"%d" % turn)
            leave(worker)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
