"""The report of tools/chaos: stories out of a history, the page, and faults that it plants."""

import os
import re
import tempfile
import unittest
from html.parser import HTMLParser

from tools.chaoslib import page, plants, stories
from tools.chaoslib.record import Record
from tools.testbed import ROOT

HISTORY = """\
1000000 connect c=1 id=pub v=5 clean=0 exp=60 rm=100 n=1001
1010000 connack c=1 rc=0 sp=0
1100000 connect c=2 id=sub%20x v=5 clean=0 exp=60 rm=100 n=1002
1110000 connack c=2 rc=0 sp=0
1200000 sub c=2 s=1 f=a/+ q=1 rh=0
1210000 suback c=2 s=1 rc=1
1300000 pub c=1 m=71 t=a/b q=1 p=1
1310000 puback c=1 m=71 rc=0
1400000 pub c=1 m=7 t=a/b q=1 p=2
1410000 puback c=1 m=7 rc=0
1420000 kill n=1002
1430000 close c=2 srv=1 rc=0
1500000 up n=1002
1600000 connect c=3 id=sub%20x v=5 clean=0 exp=60 rm=100 n=1001
1610000 connack c=3 rc=0 sp=1
1700000 deliver c=3 m=71 t=a/b q=1 p=1
3700000 drained c=3 quiet=2000
"""
LOSS = {"invariant": "I1", "what": "acked and never delivered to sub x", "events": [
    "1210000 suback c=2 s=1 rc=1", "1400000 pub c=1 m=7 t=a/b q=1 p=2",
    "1410000 puback c=1 m=7 rc=0", "3700000 drained c=3 quiet=2000"]}


def summary(*details):
    return {"events": 17, "violations": len(details), "details": list(details), "invariants": {
        name: {"judged": 5, "excused": 0,
               "violations": sum(one["invariant"] == name for one in details)}
        for name in stories.PROMISES}}


def tell(*details, history=HISTORY, faults=()):
    with tempfile.NamedTemporaryFile("w", suffix=".history") as file:
        file.write(history)
        file.flush()
        return stories.tell_all(summary(*details), file.name, 1000000, [1001, 1002],
                                faults)


class StoryTest(unittest.TestCase):
    def test_a_loss_is_told_in_order_with_what_happened_meanwhile(self):
        (story,) = tell(LOSS)
        self.assertEqual([line["text"] for line in story["lines"]], [
            "the subscription of sub x to a/+ is confirmed",
            "pub at node 1 publishes message 7 to a/b, QoS 1",
            "message 7 is acknowledged",
            "node 2 dies (kill -9)",
            "sub x loses its connection",
            "node 2 serves again",
            "sub x connects to node 1",
            "sub x is let in, and goes on with its session",
            "sub x has got all there is: it is connected, and nothing more comes"])
        self.assertEqual(story["lines"][1]["at"], 0.4)
        self.assertEqual(story["end"], "Message 7 was acknowledged, but sub x never gets it.")

    def test_a_story_begins_with_the_troubles_that_lead_to_it(self):
        earlier = ("100000 kill n=1002\n200000 up n=1002\n"  # long over
                   "300000 still n=1001\n900000 awake n=1001\n950000 stop n=1002\n")
        (story,) = tell({**LOSS, "events": LOSS["events"][:3]}, history=earlier + HISTORY)
        self.assertEqual([line["text"] for line in story["lines"] if line["who"] == "fault"], [
            "node 1 stands still, or is cut off", "node 1 goes on", "node 2 is told to stop"])

    def test_a_false_no_subscribers_is_told_in_words(self):
        missed = {"invariant": "I1c", "what": "acked with 0x10, though a session subscribes",
                  "events": [*LOSS["events"][:2], "1410000 puback c=1 m=7 rc=16"]}
        (story,) = tell(missed, history=HISTORY.replace("m=7 rc=0", "m=7 rc=16"))
        self.assertEqual(story["lines"][-1]["text"],
                         "message 7 is acknowledged, with the remark that nobody has subscribed")
        self.assertIn("confirmed before message 7 was published", story["end"])

    def test_members_of_a_group_are_introduced(self):
        shared = HISTORY.replace("f=a/+", "f=$share/g/a/+")
        (story,) = tell({"invariant": "I9", "what": "two members of a group got it", "events": [
            "1300000 pub c=1 m=71 t=a/b q=1 p=1", "1700000 deliver c=3 m=71 t=a/b q=1 p=1"]},
                        history=shared)
        self.assertEqual(story["lines"][0]["text"],
                         "sub x subscribes to a/+ as a member of the group \"g\"")

    def test_faults_that_no_client_sees_are_told(self):
        faults = [{"kind": kind, "from": since, "to": since + 0.2, "text": "%s at %s" % (
            kind, since)} for kind, since in (("clock", -1), ("clock", 0.3), ("kill", 0.42))]
        (story,) = tell(LOSS, faults=faults)
        texts = [line["text"] for line in story["lines"]]
        self.assertEqual(texts[1], "clock at 0.3")
        self.assertFalse({"clock at -1", "kill at 0.42"} & set(texts))

    def test_an_expiry_is_told_where_it_matters(self):
        events = ["1300000 pub c=1 m=71 t=a/b q=1 p=1", "1700000 deliver c=3 m=71 t=a/b q=1 p=1"]
        dated = HISTORY.replace("q=1 p=1", "q=1 x=9 p=1")
        late = {"invariant": "I12", "what": "the expiry did not count down",
                "events": [event.replace("q=1 p=1", "q=1 x=9 p=1") for event in events]}
        (story,) = tell(late, history=dated)
        self.assertEqual(story["lines"][0]["text"],
                         "pub at node 1 publishes message 71 to a/b, QoS 1, to expire after 9 s")
        self.assertTrue(story["lines"][-1]["text"].endswith("with 9 s left"))

    def test_the_shortest_story_of_a_kind_is_told(self):
        longer = dict(LOSS, events=["1200000 sub c=2 s=1 f=a/+ q=1 rh=0"] + LOSS["events"])
        self.assertEqual(tell(longer, LOSS), tell(LOSS))
        self.assertEqual(len(tell(LOSS, dict(LOSS, what="delivered before it was sent"))), 2)


class Balance(HTMLParser):
    """All tags that are opened are closed, in order."""

    def __init__(self):
        super().__init__()
        self.open = []

    def handle_starttag(self, tag, attrs):
        if tag != "meta":
            self.open.append(tag)

    def handle_startendtag(self, tag, attrs):
        pass

    def handle_endtag(self, tag):
        assert self.open.pop() == tag, (tag, self.getpos())


def record(details=()):
    made = Record(["node 1", "node 2"], 5)
    with made.fault("kill", {1}, "node 2 gets <kill -9>"):
        pass
    data = made.data
    data["faults"][0].update({"from": 10.0, "to": 20.0})
    data["waits"] = [[1, 9.0, 24.0], [0, 30.0, 31.5]]
    data.update(title="Skald", seconds=60.0, counts={"deliveries": 9}, acked=3,
                checker=summary(*details), longest_wait=made.longest_wait(), command="tools/chaos",
                untroubled_waits=[[(30.0, 31.5)], []], stories=tell(*details),
                samples=[[0, 0, 0], [1, 5, 5], [2, 9, 9]],
                leaders=[[1, {"dist": 0}], [10, {"dist": None}], [12, {"dist": 0}]])
    return made


class PageTest(unittest.TestCase):
    def test_it_says_at_once_whether_all_held(self):
        for details, title in (((), "All promises held"), ((LOSS,), "A promise was broken")):
            text = page.page(record(details).data)
            self.assertIn("<h1>%s</h1>" % title, text)
            self.assertNotIn("<kill -9>", text)
            parser = Balance()
            parser.feed(text)
            self.assertEqual(parser.open, [])

    def test_what_is_not_promised_is_no_violation(self):
        made = record((LOSS,))
        made.data["not_promised"] = {"I1": "as documented"}
        self.assertIn("All promises held", page.page(made.data))

    def test_too_little_proves_nothing(self):
        made = record()
        made.data["too_little"] = ["faults: 1 of 9"]
        self.assertIn("proves nothing", page.page(made.data))

    def test_remarks_stand_beside_the_verdict(self):
        made = record()
        made.data["remarks"] = ["The time was too short for: kills."]
        self.assertIn("too short for: kills", page.verdict(made.data))

    def test_waits_count_while_the_node_has_no_trouble_of_its_own(self):
        made = record()
        self.assertEqual(made.longest_wait(), (1.5, 0, 30.0))
        self.assertEqual(made.untroubled(1, 9.0, 24.0), [(9.0, 10.0), (23.0, 24.0)])


class PlantTest(unittest.TestCase):
    def test_their_guards_exist(self):
        known = set()
        for path in ("kv/raft/guards.h", "kv/range/guards.h", "mqtt/broker/loop/guards.h",
                     "mqtt/broker/wire/guards.h", "mqtt/state/queue/guards.h",
                     "mqtt/state/process_guards.h"):
            with open(os.path.join(ROOT, path), encoding="utf-8") as file:
                known |= set(re.findall(r"  X\((\d+),", file.read()))
        for name, planted in plants.PLANTS.items():
            for line in planted.lines:
                if line.startswith("guard "):
                    self.assertIn(line[6:], known, name)
            self.assertLessEqual(set(planted.found_as), set(stories.PROMISES))


if __name__ == "__main__":
    unittest.main()
