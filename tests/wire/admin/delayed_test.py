"""Publishes to $delayed/SECONDS/TOPIC on a real node. Their rules are in
tests/scripts/queues/delayed.txt."""
import time

from tests.wire.admin.queues import seen, table
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.messages import publish_many, work
from tests.wire.tenants.helpers import Lasting
from tools.testbed import ask, check, equal, until
from tools.testbed.packets import QUOTA, prop

BAD_TOPIC = 0x90


@slow
@OWN
@memory(384)
def test_retained_ones_stay_on_disk_when_their_tenant_has_no_memory():
    with Lasting("[node]\nqueue_memory_bytes = 20_000_000\n") as broker:
        writer = broker.client()
        resident = prop(0x09, bytes(50_000)) + prop(0x03, "x" * 50_000)  # unlike a payload
        for number in range(300):
            equal(publish_many(writer, f"$delayed/1/a/{number}", [b"x"], retain=True,
                               properties=resident)[0] in (0, QUOTA), True)
        until(lambda: seen(broker.data, "$delayed")["counts"]["returned"] > 0, "refused")
        check(seen(broker.data, "$delayed")["counts"]["settled"] < 200, "they fit")


@OWN
def test_a_message_survives_a_kill_and_reaches_a_queue():
    with Lasting(table()) as broker:
        for delay in (3600, int(time.time()) + 7200, 1):
            equal(publish_many(broker.client(), f"$delayed/{delay}/jobs/a", [b"%d" % delay]), [0])
        broker.kill()
        equal(work(broker.subscriber(("$share/jobs/jobs/#", 1)), 1), [b"1"])
        first, second = ask(broker.data, "peek", "$delayed")["messages"]
        check(abs(second["due_ms"] - first["due_ms"] - 3_600_000) < 60_000, "their times")


@OWN
def test_the_log_tells_why_a_delay_is_bad():
    with Lasting("") as broker:
        equal(publish_many(broker.client(), "$delayed/soon/a", [b"x"]), [BAD_TOPIC])
        broker.wait_for_log("with whole seconds or a Unix time")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
