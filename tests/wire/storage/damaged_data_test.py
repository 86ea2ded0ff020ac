"""A data directory that cannot be what was acknowledged: the node refuses to start, with exit
code 1 and a message that names the file and the choices. It changes nothing."""
import os
import shutil
import signal
import sys

from tests.wire.harness import OWN, folder, main, slow
from tests.wire.messages import acked, leave
from tools.testbed import Node, check, ctl, equal, skald
from tools.testbed.damage import flip, hashes_of, largest, zero_end
from tools.testbed.packets import publish

COUNT = 1500


def load(data, end, size=100):
    """Queued and retained messages, all acknowledged, by a node that then goes `end`."""
    broker = Node(env={"node.data_dir": data, "mqtt.max_queued_messages": 100_000})
    keeper = broker.client("keeper", 4, clean=False).subscribe(("kept/#", 1))
    leave(keeper)
    writer = broker.client("writer", 4)
    for number in range(COUNT):
        payload = os.urandom(size) + str(number).encode()
        writer.send(publish(f"kept/{number}", payload, 1, number + 1, 4, retain=number % 3 == 0))
        answer = writer.next()
        equal((answer.type, answer.packet_id), (4, number + 1))
    broker.process.send_signal(end)
    broker.ended()


def starts(data):
    broker = Node(env={"node.data_dir": data})
    keeper = broker.client("keeper", 4, clean=False)
    equal(keeper.connack.present, 1)
    equal(keeper.next().topic, "kept/0")
    equal(broker.stop(), 0)
    return broker


def refused(data, *words, choices="`skald salvage "):
    before = hashes_of(data)
    ended = skald("node", "--port", "0", env={"SKALD_NODE__DATA_DIR": data})
    equal(ended.returncode, 1, f"exit code; it said {ended.stderr}")
    for word in (*words, choices):
        check(word in ended.stderr, f"{word!r} is not in {ended.stderr!r}")
    check("listens" not in ended.stderr, "it listened")
    check(hashes_of(data) == before, "the start has changed the directory")


def copies(data, scratch):
    """A fresh copy each time."""
    number = 0
    while True:
        number += 1
        copy = f"{scratch}/copy{number}"
        # A node that was killed leaves the socket of `skald ctl`.
        shutil.copytree(data, copy, ignore=shutil.ignore_patterns("ctl"))
        yield copy


@slow
@OWN
def test_after_kill():
    """What kill -9 leaves is the log; a bit of it flipped, or part of it gone, is no torn tail."""
    with folder() as scratch:
        data = scratch + "/data"
        load(data, signal.SIGKILL)
        fresh = copies(data, scratch)
        starts(next(fresh))
        for part in (0.1, 0.5, 0.9):
            copy = next(fresh)
            log = largest(copy + "/log", "*.log")
            flip(log, part)
            refused(copy, log)
        copy = next(fresh)
        os.remove(largest(copy + "/log", "*.log"))
        refused(copy, copy + "/log")
        copy = next(fresh)
        log = largest(copy + "/log", "*.log")
        zero_end(log)
        check(starts(copy).logged("error .*was synced.*serves without"), "it tells of the loss")


@slow
@OWN
def test_after_stop():
    """What a clean stop leaves are tables."""
    with folder() as scratch:
        data = scratch + "/data"
        load(data, signal.SIGTERM)
        fresh = copies(data, scratch)
        starts(next(fresh))
        for store in ("inbox", "retain"):
            place = f"/stores/{store}"
            copy = next(fresh)
            table = largest(copy + place, "*.ldb")
            flip(table)
            refused(copy, copy + place, os.path.basename(table))
            copy = next(fresh)
            table = largest(copy + place, "*.ldb")
            os.remove(table)
            refused(copy, copy + place, os.path.basename(table))
            copy = next(fresh)
            flip(largest(copy + place, "MANIFEST*"), 0.3)
            refused(copy, copy + place + "/MANIFEST")
            copy = next(fresh)
            os.remove(largest(copy + place, "MANIFEST*"))
            refused(copy, copy + place, "MANIFEST")


@slow
@OWN
def test_a_node_serves_beside_damage_that_a_scrub_finds():
    with folder() as data:
        load(data, signal.SIGTERM, 4000)
        blob = largest(data + "/stores/inbox", "*.blob")
        with Node(env={"node.data_dir": data, "node.name": "one"}) as broker:
            equal(ctl(data, "scrub"), "one: sound\n")
            flip(blob)
            check("`skald salvage" in ctl(data, "scrub", fails=True), "the next command")
            broker.wait_for_log(f"error {blob}: damaged")
            acked(broker.client(), "kept/more", "x")
        refused(data, os.path.basename(blob))
        flip(blob)
        starts(data)


@slow
@OWN
def test_missing_parts():
    with folder() as scratch:
        data = scratch + "/data"
        load(data, signal.SIGTERM)
        fresh = copies(data, scratch)
        for gone in ("/log/CURRENT", "/stores/inbox/CURRENT", "/NODE", "/FORMAT", "/log.synced"):
            copy = next(fresh)
            os.remove(copy + gone)
            refused(copy, copy + gone)
        for gone in ("/stores/dist", "/stores/inbox", "/stores/retain", "/stores", "/log"):
            copy = next(fresh)
            shutil.rmtree(copy + gone)
            refused(copy, copy + gone)


@slow
@OWN
def test_formats():
    """A later release's directory is refused, and a damaged word about it."""
    with folder() as scratch:
        data = scratch + "/data"
        load(data, signal.SIGTERM)
        fresh = copies(data, scratch)
        copy = next(fresh)
        with open(copy + "/FORMAT", "r+", encoding="ascii") as file:
            text = file.read()
            file.seek(0)
            file.write("skald-data-directory 3" + text[text.index("\n"):] + "more\n")
        refused(copy, copy + "/FORMAT", "format 3", choices="Choices: ")
        for name in ("/FORMAT", "/NODE"):
            copy = next(fresh)
            flip(copy + name, 0.6)
            refused(copy, copy + name)


if __name__ == "__main__":
    sys.exit(main(globals()))
