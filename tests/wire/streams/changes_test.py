"""Streams whose limits change while they hold messages, and streams after a restore."""
import os

from tests.wire.admin.problem_scenes import Witness
from tests.wire.harness import OWN, folder, main, slow
from tests.wire.messages import numbers, store
from tests.wire.messages import work as take
from tests.wire.nodes import node
from tests.wire.streams.helpers import ALL, described, table
from tests.wire.tenants.helpers import Lasting
from tools.testbed import Node, check, ctl, elapse, equal, until

QUOTA = "[tenant.default]\nTotalQueueBytes = 4000000\n"


@OWN
def test_a_lower_max_bytes_erases_only_the_excess():
    with Lasting("") as broker:
        data, payloads = broker.data, [os.urandom(1000) for _ in range(3001)]
        ctl(data, "stream", "add", "past", "s/#", "--partitions", "1")
        store(broker.client(), "s/a", payloads[:-1])
        ctl(data, "stream", "set", "past", "--max-bytes", "2000000")
        store(broker.client(), "s/a", payloads[-1:])
        until(lambda: described(data)["bytes"] <= 2_000_000, "the limit holds")
        kept = described(data)["messages"]
        check(kept > 1700, f"only {kept} messages stay")
        broker.kill()
        equal(take(broker.subscriber((ALL, 1)), kept), payloads[-kept:])


@slow
@OWN
def test_a_shorter_age_erases_only_what_is_too_old():
    with node() as (broker, data):
        ctl(data, "stream", "add", "past", "s/#", "--partitions", "1")
        store(broker.client(), "s/a", numbers(100))
        elapse(12)
        store(broker.client(), "s/a", numbers(5, 100))
        ctl(data, "stream", "set", "past", "--max-age-s", "10")
        until(lambda: described(data)["messages"] < 105, "the old ones go", 20)
        equal(described(data)["messages"], 5, "the young ones")
        equal(take(broker.subscriber((ALL, 1)), 5), numbers(5, 100))


@OWN
def test_streams_that_cannot_roll_over_within_the_quota_are_refused():
    with Lasting(QUOTA) as broker:
        def refused(*words):
            said = ctl(broker.data, "stream", *words, fails=True)
            check("TotalQueueBytes" in said, said)
        refused("add", "past", "s/#")
        ctl(broker.data, "stream", "add", "past", "s/#", "--max-bytes", "3000000",
            "--partitions", "1")
        refused("set", "past", "--max-bytes", "5000000")
        refused("add", "second", "t/#", "--max-bytes", "3000000")
        store(broker.client(), "s/a", [os.urandom(1000) for _ in range(9000)])


@slow
@OWN
def test_such_a_stream_from_a_file_is_a_problem():
    with Lasting(QUOTA + table()) as broker:
        Witness(broker.data).sees(stream_too_large="past")


@OWN
def test_no_offset_is_used_again_after_a_restore():
    def add(broker, payload, count):
        store(broker.client(), "s/a", [payload])
        reader = broker.subscriber((ALL, 0))
        for one in (reader.next() for _ in range(count)):
            offset = int(dict(one.properties[0x26])[b"offset"])
            equal(owners.setdefault(offset, one.payload), one.payload, f"offset {offset}")
    owners = {}
    with node() as (broker, data), folder() as place:
        ctl(data, "stream", "add", "past", "s/#", "--partitions", "1")
        add(broker, b"saved", 1)
        ctl(data, "backup", f"{place}/backup")
        add(broker, b"lost", 2)
        for copy in ("first", "second"):
            with Node(arguments=("--port", "0", "--data", f"{place}/{copy}", "--restore",
                                 f"{place}/backup")) as restored:
                add(restored, copy.encode(), 2)
                equal([described(f"{place}/{copy}")[key] for key in ("messages", "appended")],
                      [2, 2])
    equal(list(owners), sorted(owners), "offsets rise")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
