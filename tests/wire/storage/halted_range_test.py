"""A single node whose log has an entry that it cannot apply (docs/guides/recovery.md)."""
import os
import re
import subprocess
import sys

from tests.wire.harness import OWN, folder, main
from tests.wire.messages import acked
from tools.testbed import Node, check, ctl, equal, until


@OWN
def test_the_node_waits_until_an_operator_skips_the_entry():
    with folder() as place:
        data = f"{place}/data"
        arguments = ("--port", "0", "--data", data)
        with Node(arguments=arguments) as node:
            acked(node.client(), "kept", "value", retain=True)
        subprocess.run([os.path.join(os.path.dirname(Node.program), "tests/wire/spoil_log"), data],
                       check=True)

        def halted():
            node = Node(arguments=arguments, wait=False)
            until(lambda: node.logged("is halted here") and os.path.exists(f"{data}/ctl"),
                  "the node waits for an operator")
            return node
        equal(halted().stop(), 0, "exit code")
        with halted() as node:
            advice = re.search("`skald ctl (skip [0-9a-f]+)`", ctl(data, "health", fails=True))
            check(advice, "`health` names the command")
            equal(node.port, None, "its port for clients")
            ctl(data, *advice[1].split(), "--yes")
            node.wait_until_it_serves()
            equal(node.subscriber("kept").next().payload, b"value", "the retained message")
        with Node(arguments=arguments) as node:
            equal(node.logged("halted"), [], "the log of the next start")


if __name__ == "__main__":
    sys.exit(main(globals()))
