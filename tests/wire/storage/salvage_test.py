"""`skald salvage` of a single node (docs/guides/recovery.md). ROUNDS, MEGABYTES and SEED in the
environment make a campaign of the random cases."""
import collections
import hashlib
import os
import pathlib
import random
import shutil
import statistics
import sys

from tests.wire.admin.problem_scenes import attempt
from tests.wire.harness import OWN, folder, main, memory, slow
from tests.wire.sessions.helpers import EXPIRY, session
from tools.testbed import Node, ask, check, ctl, equal, run
from tools.testbed.damage import damage_any, files_of, flip, hashes_of, largest
from tools.testbed.packets import PUBLISH, connect, puback, publish, subscribe

ROUNDS, MEGABYTES, SEED = (int(os.environ.get(name, value))
                           for name, value in (("ROUNDS", 6), ("MEGABYTES", 4), ("SEED", 1)))
PLACES = ("own", "both", "jobs", "past", "kept")
READERS = {"one": None, "two": None, "worker": "$queue/jobs",
           "historian": "$replay/past/earliest/past/#", "viewer": "kept/#"}


def payload_of(number):
    """1,000 bytes in the mean; the large ones go to blob files."""
    return hashlib.shake_128(b"%d" % number).digest((100, 400, 2500)[number % 3])


def start(data, *arguments, **options):
    return Node(1, {"node.data_dir": data, "mqtt.max_queued_messages": 1_000_000,
                    "mqtt.max_queued_bytes": 1 << 30, "mqtt.allow_anonymous": "true"},
                arguments or ("--port", "0"), **options)


def fill(data, count):
    """Most ends up in tables; the last twentieth is only in the log. A deleted user has an older
    version in another file."""
    node = start(data)
    ctl(data, "declare", "jobs", "jobs/#")
    ctl(data, "stream", "add", "past", "past/#")
    session(node, "one", "own/#", "both/#").close()
    session(node, "two", "both/#").close()
    for name in ("ann", "bob"):
        ctl(data, "user", "add", name)
    writer = node.client()
    for first in range(0, count, 50):
        if first in (count // 2, count * 19 // 20):
            equal(node.stop(), 0)
            node = start(data)
            writer = node.client()
            ctl(data, "user", "delete", "ann" if first == count // 2 else "bob")
        writer.send(*(publish(f"{PLACES[n % 5]}/{n}", payload_of(n), 1, 1 + n % 50,
                              retain=PLACES[n % 5] == "kept") for n in range(first, first + 50)))
        check(all(writer.next().reason < 0x80 for _ in range(50)), "a publish is refused")
    node.kill()
    Node.started.remove(node)


def read(node, name, wanted, patience=20):
    """Counts the messages of a reader. None may be wrong."""
    client, numbers = node.client(name, clean=False, properties=EXPIRY), set()
    if READERS[name]:
        client.send(subscribe(1, (READERS[name], 1)))
    while len(numbers) < wanted and (client.data or client.readable(patience)):
        if (got := client.next()).type == PUBLISH:
            place, number = got.topic.split("/")[-2:]
            check(got.payload == payload_of(int(number)) and (name, place) != ("two", "own"),
                  f"{name} gets a wrong {got.topic}")
            numbers.add(number)
            client.send(puback(got.packet_id))
    return len(numbers)


def salvaged(data):
    """Leaves a backup beside the directory, which it removes. Returns the report."""
    before = hashes_of(data)
    code, report, error = run("salvage", data, data + ".backup")
    equal(code, 0, error)
    check(hashes_of(data) == before, "the salvage has changed the directory")
    shutil.rmtree(data)
    return report


def is_refused(data):
    """Tries a copy, which must stay as it is if the start is refused."""
    copy = shutil.copytree(data, data + ".copy")
    before, node = hashes_of(copy), start(copy, wait=False)
    node.listening.wait()
    equal(node.stop() if node.port else node.ended(), 0 if node.port else 1, node.log[-3:])
    Node.started.remove(node)
    check(node.port or hashes_of(copy) == before, "a refused start has changed the directory")
    return not node.port


def campaign(damage):
    """Returns the median share of the messages that were saved."""
    count, shares, seen = MEGABYTES * 1000, [], collections.Counter()
    with folder() as original:
        fill(original, count)
        for seed in range(SEED, SEED + ROUNDS):
            with folder() as scratch:
                data = shutil.copytree(original, scratch + "/data",
                                       ignore=lambda *_: ["ctl", "BALLAST"])
                print(f"{seed}: {damage(data, random.Random(seed))}:", end=" ", flush=True)
                seen["refused starts"] += is_refused(data)
                report = salvaged(data)
                patience = 20 if "Nothing is lost" in report else 2
                with start(data, "--port", "0", "--restore", data + ".backup") as node:
                    shares.append(sum(read(node, name, count // 5 * (1 + (name == "one")), patience)
                                      for name in READERS) / (count // 5 * 6))
                    users = ctl(data, "--json", "users")
                print(f"{shares[-1]:.2%}")
                seen["to confirm"] += "ctl confirm" in report
                check("ctl confirm" in report or ('"ann"' not in users and '"bob"' not in users),
                      f"a deleted user is back: {report}")
                check(shares[-1] == 1 or "Nothing is lost" not in report, "a silent loss")
    print(f"median {statistics.median(shares):.2%}, least {min(shares):.2%}; {dict(seen)}")
    return statistics.median(shares)


@slow
@OWN
@memory(200)
def test_a_random_bit_costs_little():
    def flip_any(data, rng):
        files = files_of(data)
        path = rng.choices(files, [one.stat().st_size for one in files])[0]
        flip(path, rng.random(), rng.randrange(8))
        return path.relative_to(data)
    check(campaign(flip_any) >= 0.99, "the median is below 99 %")


@slow
@OWN
@memory(200)
def test_any_damage_gives_nothing_wrong():
    campaign(damage_any)


@OWN
def test_damage_beside_the_records_costs_nothing():
    with folder() as scratch:
        fill(data := scratch + "/data", 1000)
        for pattern in ("NODE", "FORMAT", "log/CURRENT", "stores/inbox/MANIFEST*"):
            flip(largest(data, pattern))
        check("Nothing is lost" in (report := salvaged(data)), report)
        with start(data, "--port", "0", "--restore", data + ".backup") as node:
            equal([read(node, name, 200) for name in READERS], [200] * 5)


@OWN
def test_an_earlier_user_of_a_client_id_gets_nothing_of_a_later_one():
    with folder() as scratch:
        data = scratch + "/data"
        with start(data) as node:
            secret = ask(data, "user", "add", "bob")["secrets"][0]["secret"]
            for name in ("device", "other"):
                session(node, name, "news")
        with start(data) as node:
            ctl(data, "end", "device")
            session(node, "device", "private", user_name="bob", password=secret)
        table = max(pathlib.Path(data).glob("stores/inbox/*.ldb"))
        with start(data) as node:
            equal(node.client().ask(publish("private", "x", 1, 1)).reason, 0)
        table.unlink()
        check("1 message; " in (report := salvaged(data)), report)
        with start(data, "--port", "0", "--restore", data + ".backup") as node:
            equal([session(node, name).connack.present for name in ("device", "other")], [0, 1])


@slow
@OWN
def test_other_machines_wait_until_the_users_are_confirmed():
    def connack(node):
        return attempt(node, b"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n" + connect())
    with folder() as scratch:
        fill(data := scratch + "/data", 1000)
        flip(largest(data, "stores/dist/*.ldb"), 0.1)
        check("`skald ctl confirm`" in (report := salvaged(data)), report)
        with open(scratch + "/node.toml", "w", encoding="ascii") as file:
            file.write('[[listener]]\nport = 0\nproxy = true\nproxy_from = "127.0.0.1"\n')
        with start(data, "--config", file.name, "--restore", data + ".backup") as node:
            equal(connack(node), None)
        with start(data, "--config", file.name) as node:
            equal(connack(node), None, "after a restart")
            ctl(data, "confirm")
            equal(connack(node)[3], 0, "the reason code")


if __name__ == "__main__":
    sys.exit(main(globals()))
