"""The comparison notices planted differences, ignores those of timing, and accepts only what the
page names. No broker runs: the clients record what a script makes them do, and each case says what
they got."""
import asyncio
import types
import unittest
import unittest.mock

from tests.compare import accepted, script
from tests.compare.client import Client
from tests.compare.comparison import Difference, compare
from tests.compare.generator import generate
from tests.compare.record import Delivery, Record
from tests.compare.shrink import Shrinker


class NoConnection:
    def __init__(self, *_arguments):
        pass

    def send(self, *_arguments, **_options):
        return 1

    async def open(self, *_arguments, **_options):
        pass

    subscribe = next_id = abort = send
    acked = end = publish = open


async def record_of(text, cluster):
    """Of the script, without deliveries. A restart cuts off all clients."""
    lines = script.parse(text.replace(";", "\n"))
    record = Record(script.declarations(lines), cluster)
    broker = types.SimpleNamespace(port=lambda *_: 0, mount_point="", mounts_unsubscribe=True)
    clients = {name: Client(name, record, broker, "r") for name in record.clients}
    for record.step, step in enumerate(script.steps(lines)):
        for line in step:
            if line.client:
                await clients[line.client].play([line])
                continue
            for client in [one for one in clients.values() if one.connection]:
                client.note_end("restart")
                await client.reconnect()
        for client in clients.values():
            if client.connection:
                client.own.settled.append(record.step)
    return record


def outcome(text, got, kept, cluster):
    """`got`: what the client s gets in the last step, as NAME[/FLAGS]. The flags are the QoS (by
    default 1), r for RETAIN, and x for a damaged payload."""
    with unittest.mock.patch("tests.compare.client.Connection", NoConnection):
        record = asyncio.run(record_of(text, cluster))
    own = record.clients["s"]
    for word in got.split():
        name, _, flags = word.partition("/")
        own.deliveries.append(Delivery(name, record.by_name[name].topic, int("0" not in flags),
                                       "r" in flags, "x" in flags, len(own.connects), record.step))
    if kept:
        record.kept[record.step][record.by_name[kept].topic] = kept
    return record


def verdict(text, theirs, ours, kept=(None, None), cluster=False, keys=None):
    """The rows of the accepted differences, and the kinds of the others."""
    records = [outcome(text, got, value, cluster) for got, value in zip((theirs, ours), kept)]
    found = accepted.accept(compare(*records), records[1],
                            accepted.keys_of_page() if keys is None else keys)
    return " ".join(sorted({one.row or one.kind.upper() for one in found}))


PERSISTENT = "client s persistent;"
LISTENS = "subscribe s # qos=1; settle;"
THREE = LISTENS + "publish a t qos=1 count=3"
RACE = LISTENS + "publish a t qos=1 retain count=2; publish b t qos=1 retain"
TREE = "publish a t/* qos=1 retain count=2; settle; subscribe s t/+ qos=1;"
MARKER = TREE + "subscribe s m qos=1; publish s m qos=1"
DEVICE = "will=1 birth=1 retain; connect a;" + LISTENS


class Planted(unittest.TestCase):
    """Capitals: the difference is reported."""

    def check(self, wanted, *arguments, **options):
        self.assertEqual(verdict(*arguments, **options), wanted)

    def test_messages(self):
        for ours, wanted in (("a#0 a#1 a#2", ""), ("a#0 a#2", "MISSING"),
                             ("a#0 a#1 a#2 a#2/0", "EXTRA"), ("a#0 a#2 a#1", "ORDER"),
                             ("a#0 a#1/0 a#2", "CHANGED"), ("a#0 a#1/x a#2", "CHANGED")):
            self.check(wanted, THREE, "a#0 a#1 a#2", ours)
        self.check("THEIR-ORDER", THREE, "a#1 a#0 a#2", "a#0 a#1 a#2")

    def test_two_publishers_have_an_order_only_across_steps(self):
        self.check("", LISTENS + "publish a t; publish b t", "a#0 b#0", "b#0 a#0")
        self.check("ORDER", PERSISTENT + LISTENS + "disconnect s; settle; publish a t qos=1;"
                   "settle; publish b t qos=1; settle; connect s", "a#0 b#0", "b#0 a#0")

    def test_only_others_race_with_a_subscribe(self):
        self.check("", "subscribe s t qos=1; publish a t count=2", "a#0 a#1", "a#1")
        self.check("ORDER", "subscribe s t qos=1; publish a t count=2", "a#1", "a#1 a#0")
        self.check("MISSING", "subscribe s t qos=1; publish s t", "s#1", "")
        self.check("LAST", "subscribe s t qos=1; publish a t retain count=2", "a#1", "a#0/r")

    def test_a_persistent_session_may_miss_only_qos_0_while_it_moves(self):
        text = PERSISTENT + LISTENS + "reconnect s; publish a t; publish a t qos=1"
        self.check("", text, "a#0/0 a#1", "a#1")
        self.check("MISSING", text, "a#0/0 a#1", "a#0/0")

    def test_racing_writers(self):
        theirs = "a#0 a#1 b#0"
        self.check("", RACE, theirs, "b#0 a#0 a#1", ("b#0", "a#1"))
        self.check("LAST", RACE, theirs, "b#0 a#0 a#1", ("b#0", "b#0"))
        self.check("KEPT LAST", RACE, theirs, theirs, ("b#0", "a#0"))
        self.check("repeated-value", RACE, theirs, "b#0 a#0 a#1 b#0/0", ("b#0", "b#0"))
        self.check("EXTRA", RACE, theirs, "b#0 a#0 a#1 b#0", ("b#0", "b#0"))

    def test_a_later_reader_gets_the_last_value_of_either_writer(self):
        text = "publish a t retain count=2; publish b t retain; settle; subscribe s t qos=1"
        self.check("", text, "b#0/r", "a#1/r")
        self.check("EXTRA MISSING", text, "b#0/r", "a#0/r")

    def test_retained_messages_come_first(self):
        theirs = "a#0/r a#1/r s#2"
        self.check("retained-order", MARKER, theirs, "a#1/r a#0/r s#2")
        for session in ("", PERSISTENT):
            self.check("ORDER", session + MARKER, theirs, "a#0/r s#2 a#1/r")
        self.check("MISSING", TREE + "unsubscribe s t/+", "a#0/r a#1/r", "a#0/r")
        live = TREE + "publish b t/live qos=1", "a#0/r a#1/r", "b#0 a#0/r a#1/r"
        self.check("ORDER", *live)
        self.check("live-between", PERSISTENT + live[0], *live[1:])

    def test_a_second_subscribe(self):
        theirs = "a#0/r a#1/r a#0/r a#1/r"
        self.check("one-answer", TREE + "subscribe s t/+ qos=1", theirs, "a#0/r a#1/r")
        self.check("CHANGED", TREE + "subscribe s t/# qos=1", theirs, "a#0/r a#1/r")

    def test_a_retained_value_may_only_overtake_for_a_second_subscription(self):
        text = "subscribe s t qos=1; publish a t qos=1 retain count=2"
        ours = "a#1/r a#0 a#1", ("a#1", "a#1")
        self.check("ORDER", text, "a#1/r", *ours)
        self.check("retained-ahead", LISTENS + text, "a#0 a#1 a#1/r", *ours)

    def test_an_old_retained_value_may_follow_live_messages_at_a_second_subscribe(self):
        text = "publish a t retain;" + LISTENS + "publish a t; subscribe s # qos=1"
        self.check("", text, "a#1 a#0/r", "a#0/r a#1")
        self.check("", text, "a#0/r a#1", "a#1 a#0/r")

    def test_no_local(self):
        for writer, wanted in (("s", "own-retained"), ("a", "MISSING")):
            text = f"client s mqtt=5; publish {writer} t retain; settle; subscribe s t no_local"
            self.check(wanted, text, f"{writer}#0/r", "")

    def test_qos_0_overtakes(self):
        text = LISTENS + "publish a t qos=1; publish a t"
        self.check("ORDER", text, "a#0 a#1/0", "a#1/0 a#0")
        self.check("qos0-first", PERSISTENT + text, "a#0 a#1/0", "a#1/0 a#0")
        full = " ".join(f"a#{number}" for number in range(256))
        self.check("qos0-first", LISTENS + "publish a t qos=1 count=257; publish a t",
                   f"{full} a#256 a#257/0", f"{full} a#257/0 a#256")
        self.check("mosquitto-qos0-first", text, "a#1/0 a#0", "a#0 a#1/0")

    def test_overlapping_filters(self):
        text = "subscribe s t;" + LISTENS + "publish a t qos=1"
        self.check("overlapping-filters", text, "a#0/0 a#0", "a#0")
        self.check("MISSING", text, "a#0/0 a#0", "")

    def test_a_short_writer_is_excused_only_in_a_cluster(self):
        text = LISTENS + "publish a t retain; disconnect a; publish a t retain"
        outcomes = "a#0/0 a#1/0", "a#1/0 a#0/0", ("a#1", "a#0")
        self.check("KEPT ORDER", text, *outcomes)
        self.check("short-writer", text, *outcomes, cluster=True)

    def test_wills_after_a_restart(self):
        theirs, births = "offline:a1 online:a2", ("online:a2", "online:a2")
        empty = PERSISTENT + "client a id=empty " + DEVICE
        self.check("will-waits", PERSISTENT + "client a " + DEVICE + "restart", theirs, "online:a2",
                   births)
        self.check("MISSING", empty + "restart", theirs, "online:a2", births)
        late = theirs, "online:a2 offline:a1", ("online:a2", "offline:a1")
        self.check("KEPT ORDER", empty + "restart", *late)
        self.check("late-will", empty + "reconnect a", *late)
        self.check("KEPT ORDER", "client a " + DEVICE + "drop a; connect a", *late)

    def test_the_will_of_an_old_id_may_be_late_but_must_not_stay(self):
        text = PERSISTENT + "client a id=new " + DEVICE + "restart; settle;"
        self.check("will-of-an-old-id", text + "connect s", "", "offline:a1 online:a2/0")
        self.check("LAST will-of-an-old-id", text + "connect s", "", "offline:a1")
        self.check("EXTRA MISSING", text + "subscribe s status/a", "online:a2/r", "offline:a1/r")

    def test_the_will_of_a_takeover(self):
        outcomes = "online:a2", "offline:a1 online:a2", ("online:a2", "online:a2")
        self.check("takeover-will", "client a persistent " + DEVICE + "reconnect a", *outcomes)
        self.check("EXTRA", "client a " + DEVICE + "reconnect a", *outcomes)

    def test_acks(self):
        for ours, wanted in ((["B", "A"], ("answer-order", "ack-order")), (["A"], ("answer", ""))):
            records = [outcome("connect s", "", None, False) for _ in range(2)]
            for record, answers in zip(records, (["A", "B"], ours)):
                record.clients["s"].answers = [(0, text) for text in answers]
            found = accepted.accept(compare(*records), records[1], accepted.keys_of_page())
            self.assertEqual([(one.kind, one.row) for one in found], [wanted])

    def test_the_page_decides(self):
        self.assertEqual(sorted(accepted.keys_of_page()), sorted(accepted.RULES))
        self.check("RETAINED-ORDER", TREE, "a#0/r a#1/r", "a#1/r a#0/r", keys=[])


class Scripts(unittest.TestCase):
    def test_a_script_survives_its_text(self):
        for seed in range(50):
            self.assertEqual(script.parse(script.as_text(generate(seed))), generate(seed))

    def test_seeds_use_every_verb_and_option(self):
        used = {(line.verb, option) for seed in range(100) for line in generate(seed)
                for option in (None, *line.options)}
        self.assertEqual(used, {(verb, option) for verb, (_, options) in script.VERBS.items()
                                for option in (None, *options)})

    def test_a_mistake_is_refused(self):
        for text in ("publish a", "publish a t qos=3", "publish a t size", "pubish a t"):
            self.assertRaises(ValueError, script.parse, text)

    def test_a_script_shrinks_to_its_cause(self):
        lines = generate(1)
        lines[len(lines) // 2:len(lines) // 2] = script.parse("publish z t retain count=64 size=9")
        difference = Difference("stuck", step=99)

        async def shows(candidate):
            return any(line.client == "z" and line.get("retain") and line.get("count") > 10
                       for line in candidate) and difference
        shrinker = Shrinker(lines, difference, shows, lambda: True)
        asyncio.run(shrinker.run())
        self.assertEqual(script.as_text(shrinker.lines), "publish z t retain count=16\n")


if __name__ == "__main__":
    unittest.main()
