"""A command and its receipt in a backup. tests/scripts/devices has the rules of receipts."""
import os

from tests.wire.admin.devices import device, go_away
from tests.wire.harness import OWN, folder, main
from tests.wire.nodes import node
from tools.testbed import Node, ask, ctl, equal
from tools.testbed.packets import puback


@OWN
def test_receipts_are_in_a_backup():
    with node() as (broker, data), folder() as place:
        go_away(data, device(broker))
        ctl(data, "send", "door", "cmd/a", "x", "--id", "a")
        file, copy = os.path.join(place, "backup"), os.path.join(place, "copy")
        ctl(data, "backup", file)
        with Node(arguments=("--port", "0", "--data", copy, "--restore", file)) as restored:
            door = device(restored)
            door.send(puback(door.next().packet_id))
            (receipt,) = ask(copy, "receipt", "door", "a", "--wait", "10")["receipts"]
            equal(receipt["state"], "acknowledged")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
