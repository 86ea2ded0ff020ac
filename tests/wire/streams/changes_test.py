"""The offsets of a stream after a restore."""
from tests.wire.harness import OWN, folder, main
from tests.wire.messages import store
from tests.wire.nodes import node
from tests.wire.streams.helpers import ALL, described
from tools.testbed import Node, ctl, equal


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
