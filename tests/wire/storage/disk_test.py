"""A full disk: what is refused and why, what goes on, and that nothing acknowledged is lost.

The data directory is a small tmpfs, so this needs the right to mount one; it is skipped otherwise.
"""
import contextlib
import functools
import os
import signal
import sys
import time

from tests.wire import bounds
from tests.wire.harness import MB, OWN, main, measured, memory, slow
from tests.wire.messages import leave
from tests.wire.storage.small_disk import SmallDisk
from tools.testbed import Node, WireError, check, elapse, equal, until
from tools.testbed.packets import PINGREQ, PINGRESP, connect, puback, publish

PAYLOAD = 16 << 10


def node(disk, reserve=0, **more):
    return Node(env={"node.data_dir": disk.data, "node.disk_reserve_bytes": reserve,
                       "mqtt.max_queued_messages": 1_000_000, "mqtt.max_queued_bytes": 1 << 32,
                       **more})


def offline_session(broker):
    client = broker.client("keeper", 4, clean=False).subscribe(("kept/#", 1))
    leave(client)


class Writer:
    """Publishes what must be kept, one message at a time; knows what was acknowledged."""

    def __init__(self, broker, topic, retain):
        self.broker, self.topic, self.retain = broker, topic, retain
        self.client = broker.client(f"writer-{topic}", 5)
        self.acked, self.next = [], 0

    def write(self, patience=8.0):
        """The reason code; None when there was no answer in time."""
        self.next += 1
        topic = f"{self.topic}/{self.next}"
        payload = str(self.next).encode().ljust(PAYLOAD, b".")
        self.client.send(publish(topic, payload, 1, self.next % 60000 + 1, retain=self.retain))
        try:
            answer = self.client.next(patience)
        except WireError:
            if self.client.ended:
                raise
            return None
        equal((answer.type, answer.packet_id), (4, self.next % 60000 + 1))
        if answer.reason in (0, 0x10):
            self.acked.append(self.next)
        return answer.reason


def everything_is_there(broker, queue, retained, take=True):
    """What was acknowledged, at least: what was refused late may have got through. Without `take`
    only the first of the queue are looked at, and stay."""
    reader = broker.client("retained-reader", 4)
    wanted, found = set(retained.acked), set()
    reader.subscribe(("ret/#", 1))
    while not wanted <= found:
        packet = reader.next()
        found.add(int(packet.topic.split("/")[1]))
        equal(packet.payload, str(int(packet.topic.split("/")[1])).encode().ljust(PAYLOAD, b"."))
        reader.send(puback(packet.packet_id))
    reader.close()
    keeper = broker.client("keeper", 4, clean=False)
    equal(keeper.connack.present, 1)
    got = []
    while not set(queue.acked) <= set(got) and (take or len(got) < 100):
        packet = keeper.next()
        got.append(int(packet.topic.split("/")[1]))
        if take:
            keeper.send(puback(packet.packet_id))
    keeper.reset()
    equal(got, sorted(got), "order of the queue")
    equal(got[0], queue.acked[0], "the first of the queue")


def fill_up(broker, queue, retained, transient):
    """Until both are refused, or not answered; others do not notice."""
    refusals = {queue: None, retained: None}
    deadline = time.monotonic() + 120
    while None in refusals.values():
        check(time.monotonic() < deadline, "the disk does not get full")
        for writer in (queue, retained):
            if refusals[writer] is not None:
                continue
            with bounds.within(9, "an answer while the disk fills"):
                reason = writer.write()
            if reason not in (0, 0x10):
                check(reason in (None, 0x97, 0x83), f"reason {reason}")
                refusals[writer] = reason if reason is not None else "silence"
        others_go_on(transient)
    return refusals


def fill_by_another_program(broker, disk, pattern, *writers):
    """A tenant stops at its share, so clients alone reach neither the reserve nor 0 bytes. Sessions
    are still written then."""
    for _ in range(3 * MB // PAYLOAD):
        for writer in writers:
            writer.write()

    def is_noticed():
        with contextlib.suppress(OSError), open(disk.path + "/filler", "ab", 0) as file:
            while True:
                file.write(b"x" * MB)
        broker.socket().send(connect(os.urandom(8).hex(), 4, clean=False,
                                     will=("will", os.urandom(2000), 0, False, b"")))
        return broker.logged(pattern)
    until(is_noticed, f"a log line with {pattern}")


def retain_until_the_end(client, writer, disk_bytes):
    """A client of 3.x learns of a refusal only by the end of its connection. Messages may pass
    first: free disk is measured, so a full tenant regains room whenever garbage is reclaimed.
    The first refusal may therefore come at any size, and only the disk's size bounds the rest."""
    while len(writer.acked) * PAYLOAD < disk_bytes:
        writer.next += 1
        client.send(publish(f"{writer.topic}/{writer.next}", b"." * PAYLOAD, 1, 1, 4, retain=True))
        if (answer := client.receive()) is None:
            return
        equal(answer, puback(1))
        writer.acked.append(writer.next)
    raise WireError("a full tenant has retained more than its disk holds")


def others_go_on(client):
    client.send(publish("transient", "x", version=4), PINGREQ)
    with bounds.within(2, "a round trip of a transient client"):
        got = sorted([client.receive(), client.receive()])
    equal(got, sorted([publish("transient", "x", version=4), PINGRESP]))


def resumes(broker, disk, *writers):
    disk.make_room()
    begun = time.monotonic()

    def accepts(writer):
        writer.client.close()
        try:
            writer.client = broker.client(f"again-{writer.topic}", 5)
            return writer.write(3) in (0, 0x10)
        except WireError:
            return False
    for writer in writers:
        until(functools.partial(accepts, writer), "service resumes", 20)
    return time.monotonic() - begun


def full_disk(size, filler, reserve, pattern):
    with SmallDisk(size, filler) as disk:
        broker = node(disk, reserve)
        transient = broker.subscriber("transient", version=4)
        offline_session(broker)
        queue, retained = Writer(broker, "kept", False), Writer(broker, "ret", True)
        fill_by_another_program(broker, disk, pattern, queue, retained)
        refusals = fill_up(broker, queue, retained, transient)
        kept = len(queue.acked) + len(retained.acked)
        check(kept * PAYLOAD > 5 * MB, f"only {kept} were kept")
        left = disk.free() >> 20
        for _ in range(3):
            others_go_on(transient)
            elapse(0.5)
        took = resumes(broker, disk, queue, retained)
        print(f"  {kept} kept, then {list(refusals.values())} with {left} MB left; "
              f"{took:.1f} s to resume")
        others_go_on(transient)
        everything_is_there(broker, queue, retained, take=False)
        broker.process.send_signal(signal.SIGKILL)
        broker.ended()
        again = node(disk, reserve)
        everything_is_there(again, queue, retained)
        equal(again.stop(30), 0, "exit code after SIGTERM")


@slow
@OWN
@measured
def test_full_with_reserve():
    """Refused in good time with 0x97, and the log says why."""
    full_disk("160m", 48 * MB, 64 * MB, "less than node.disk_reserve_bytes")


@slow
@OWN
@measured
def test_full_without_reserve():
    """The write itself fails: nothing is acknowledged until it works again."""
    full_disk("160m", 96 * MB, 0, "cannot write")


@slow
@OWN
@memory(384)
@measured
def test_queue_makes_room():
    """Below the reserve a client can still take its messages, and a retained one be cleared."""
    with SmallDisk("240m", 16 * MB) as disk:
        broker = node(disk, 128 * MB)
        offline_session(broker)
        heir = broker.client("heir", 4, clean=False)  # gets a clear, which keeps none from it
        heir.subscribe(("ret/+", 1))
        queue, retained = Writer(broker, "kept", False), Writer(broker, "ret", True)
        transient = broker.subscriber("transient", version=4)
        equal(list(fill_up(broker, queue, retained, transient).values()), [0x97, 0x97])
        retain_until_the_end(broker.client("old", 4), retained, 240 * MB)
        for number in retained.acked:
            answer = retained.client.ask(publish(f"ret/{number}", b"", 1, 7, retain=True))
            equal(answer.reason in (0, 0x10), True, "a cleared message")
        keeper = broker.client("keeper", 4, clean=False)
        for number in queue.acked:
            packet = keeper.next()
            equal(int(packet.topic.split("/")[1]), number)
            keeper.send(puback(packet.packet_id))
        until(lambda: queue.write() in (0, 0x10), "it takes messages again", 30)
        equal(broker.stop(30), 0, "exit code after SIGTERM")


@slow
@OWN
@memory(384)
@measured
def test_stop_while_full():
    """SIGTERM ends a node whose disk is full, in time, and what was acknowledged is there."""
    with SmallDisk("160m", 96 * MB) as disk:
        broker = node(disk)
        offline_session(broker)
        queue, retained = Writer(broker, "kept", False), Writer(broker, "ret", True)
        transient = broker.subscriber("transient", version=4)
        fill_by_another_program(broker, disk, "cannot write", queue, retained)
        fill_up(broker, queue, retained, transient)
        code = broker.stop(40)
        equal(code, 0, "exit code after SIGTERM: " + "".join(broker.log[-5:]))
        disk.make_room()
        everything_is_there(node(disk), queue, retained)


if __name__ == "__main__":
    sys.exit(main(globals()))
