"""`skald ctl trace` as a process. tests/scripts/devices/traces.txt has the causes that it names."""
import subprocess
import sys

from tests.wire.admin.traces import traced
from tests.wire.harness import OWN, main
from tests.wire.messages import leave
from tests.wire.nodes import node
from tools.testbed import PATIENCE, Node, check, ctl, equal
from tools.testbed.packets import PINGREQ, PINGRESP, puback, publish

NO_SUBSCRIBER = 0x10


@OWN
def test_two_traces_run_at_once_until_ctrl_c():
    with node() as (broker, data):
        reader, writer = broker.client("reader"), broker.client("writer")
        with traced(data, "client", "reader") as readers, \
                traced(data, "topic", "sensors/#") as trace:
            reader.subscribe("sensor/kitchen")
            writer.exchange(publish("sensors/kitchen", b"x", 1, 9), puback(9, NO_SUBSCRIBER))
            trace.tells("dropped", "nobody has subscribed", client="writer")
            readers.tells("received", packet="SUBSCRIBE", topic="sensor/kitchen")


@OWN
def test_the_trace_of_a_client_in_words():
    with node() as (broker, data):
        client = broker.client("c")
        process = subprocess.Popen([Node.program, "ctl", "--data", data, "trace", "client", "c",
                                    "--seconds", "2"], stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        check("2 s" in process.stderr.readline(), "it has begun")
        client.exchange(PINGREQ, PINGRESP)
        leave(client)
        out, _ = process.communicate(timeout=PATIENCE)
        equal(process.returncode, 0, "exit code")
        for words in ("TIME (UTC)", "received PINGREQ", "sent PINGRESP", "closed", "BY_CLIENT"):
            check(words in out, f"{words} in {out}")
        check("invalid topic filter" in ctl(data, "trace", "topic", "a/#/b", fails=True), "error")


if __name__ == "__main__":
    sys.exit(main(globals()))
