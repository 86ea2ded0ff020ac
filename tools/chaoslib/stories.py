"""The shortest story that shows a violation: what the clients and messages involved went through,
in plain words, taken from the history (tests/chaos/checker/history.h).
"""

import re
from urllib.parse import unquote

from .history import escape

MAX_LINES = 24
AFTERMATH_US = 1_000_000  # a fault that ended so shortly before a story belongs to it
PROMISES = {
    "I1": "Every acknowledged message reaches every session that has subscribed to it.",
    "I1b": "A broker that drops messages says so.",
    "I1c": "\"No subscribers\" is only answered when there are none.",
    "I2": "A message of QoS 2 arrives once, not twice.",
    "I3": "Messages of one client on one topic arrive in the order in which it sent them.",
    "I4": "A new subscriber gets the newest retained message of a topic.",
    "I5": "A retained message that was cleared does not come back.",
    "I6": "Only one connection at a time has a session.",
    "I7": "Sessions and subscriptions outlive connections and crashes.",
    "I8": "A client's last will is published once, when it is due, and never otherwise.",
    "I9": "One member of a shared group gets each message, also when another one dies with it.",
    "I10": "Tenants never see each other's messages.",
    "I11": "Nothing arrives that nobody has sent.",
    "I12": "Nothing arrives after it has expired.",
    "I13": "The limits of clients on messages in flight are respected.",
    "I14": "Backends learn of each connection and of its end, once and in order.",
    "I15": "Whatever one tenant does, the others keep room.",
    "I16": "A full broker lets clients in, and what it refuses reaches nobody.",
}
NO_SUBSCRIBERS = 0x10
REFUSED = 0x80
ENDED_BY = {"kill": "up", "stop": "up", "still": "awake"}  # lines of the history
# Faults of a record (record.py) that the history does not show.
UNSEEN = ("partition", "delay", "loss", "transfer", "descriptors", "disk", "clock", "replace",
          "split", "damage")
# How a story ends, by what the checker says; else the checker's own words.
ENDS = (
    (r"acked and never delivered to (.*)", r"Message {m} was acknowledged, but \1 never gets it"),
    (r"acked with 0x10, though a session subscribes",
     "The subscription was confirmed before message {m} was published, yet the broker finds none"),
    (r"QoS 2 delivered again", "The same message has arrived twice"),
    (r"delivered before an earlier one", "They have arrived in the wrong order"),
    (r"the session is lost", "The broker has forgotten the session and its subscriptions"),
    (r"two connections of one session stay open",
     "Two connections have the same session, and both stay open"),
    (r"acked, and no member of the group got it",
     "Message {m} was acknowledged, but no member of the group ever gets it"),
    (r"two members of a group got it", "Two members of the group have got the same message"),
    (r"delivered after its expiry", "The message had expired before it arrived"),
    (r"the expiry did not count down",
     "The time that a message has left must shrink on its way, and has not"),
    (r"accepted from a connection that was taken over",
     "The connection was taken over long ago, yet the broker accepts what it sends"),
    (r"delivered to a connection that was taken over",
     "The connection was taken over long ago, yet the broker sends it new messages"),
)


def words_of(topic_filter):
    """A member of a shared group subscribes to $share/GROUP/FILTER."""
    first, *rest = topic_filter.split("/", 2)
    return topic_filter if first != "$share" or len(rest) < 2 else (
        "%s as a member of the group \"%s\"" % (rest[1], rest[0]))


class Line:
    """One event. `fields` are those of the history."""

    def __init__(self, text):
        time, self.kind, *words = text.split(" ")
        self.time = int(time)
        self.fields = dict(word.split("=", 1) for word in words)

    def get(self, key, default=None):
        value = self.fields.get(key)
        return default if value is None else unquote(value)


def lines_with(data, key, numbers):
    """The lines of the history, as bytes, in which `key` is one of the numbers."""
    if not numbers:
        return
    pattern = b" %s=(?:%s)[ \n]" % (key.encode(), b"|".join(b"%d" % n for n in sorted(numbers)))
    for found in re.finditer(pattern, data):
        start = data.rfind(b"\n", 0, found.start()) + 1
        yield Line(data[start:data.index(b"\n", found.start())].decode())


def broker_lines(data):
    for found in re.finditer(rb"^\d+ (?:kill|stop|up|still|awake)(?: n=\d+)?$", data, re.M):
        yield Line(found.group().decode())


class Teller:
    """`nodes`: the number of a node by its port, as text. `faults`: of the record."""

    def __init__(self, data, began_us, nodes, faults):
        self.data = data
        self.began_us = began_us
        self.nodes = nodes
        self.faults = [fault for fault in faults if fault["kind"] in UNSEEN]
        self.shows_expiry = False
        self.broker = list(broker_lines(data))
        self.clients = {}  # by connection
        self.places = {}  # " at node 2", by connection; in a cluster only
        self.filters = {}  # " to FILTER", by connection and number of the subscribe

    def learn(self, connections):
        new = connections - set(self.clients)
        for line in lines_with(self.data, "c", new):
            if line.kind == "connect":
                self.clients[int(line.get("c"))] = line.get("id")
                if len(self.nodes) > 1:
                    self.places[line.get("c")] = " at " + self.node(line)

    def memberships(self, people, until):
        """The last SUBSCRIBE of each to a shared group, before that time."""
        names = b"|".join(re.escape(escape(name).encode()) for name in people if name)
        last = {}
        self.learn({int(found.group(1)) for found in re.finditer(
            rb" connect c=(\d+) id=(?:%s) " % names, self.data)})
        mine = {c for c, name in self.clients.items() if name in people}
        for line in lines_with(self.data, "c", mine):
            if line.kind == "sub" and line.get("f").startswith("$share/") and line.time < until:
                last[self.clients[int(line.get("c"))]] = line
        return list(last.values())

    def node(self, line):
        number = self.nodes.get(line.get("n"))
        return "node %d" % number if number else "the broker"

    def expiry(self, line, words):
        return words % line.get("x") if self.shows_expiry and line.get("x") else ""

    def words(self, line):
        """(who: client, broker or fault, what happens); None for what needs no words."""
        client = self.clients.get(int(line.get("c", -1)), "a client")
        message = "message " + line.get("m", "?")
        again = "" if line.get("d") != "1" else ", marked as a repetition"
        refused = int(line.get("rc", 0)) >= REFUSED
        answer = "refused" if refused else "acknowledged"
        if int(line.get("rc", 0)) == NO_SUBSCRIBERS:
            answer += ", with the remark that nobody has subscribed"
        state = "%s is %sconnected (number %s)" % (
            line.get("id"), "" if line.get("of") else "dis", line.get("k"))
        told = {
            "connect": ("client", "%s connects to %s%s" % (client, self.node(line), (
                ", with the will %s" % line.get("will")) if line.get("will") else "")),
            "connack": ("broker", "%s is %s" % (client, "refused" if refused else (
                "let in, and goes on with its session" if line.get("sp") == "1"
                else "let in, with a new session"))),
            "disconnect": ("client", "%s says goodbye" % client),
            "close": ("client", "%s ends its connection" % client) if line.get("srv") != "1" else (
                "broker", "%s loses its connection" % client),
            "sub": ("client", "%s subscribes to %s" % (client, words_of(line.get("f", "")))),
            "suback": ("broker", "the subscription of %s%s is %s" % (
                client, self.filters.get((line.get("c"), line.get("s")), ""),
                "refused" if refused else "confirmed")),
            "unsub": ("client", "%s unsubscribes from %s" % (client, line.get("f"))),
            "unsuback": ("broker", "that is confirmed"),
            "drained": ("client", "%s has got all there is: it is connected, and nothing more comes"
                        % client),
            "readend": ("client", "%s has read all retained messages there are" % client),
            "pub": ("client", "%s%s publishes %s%s to %s, QoS %s%s%s" % (
                client, self.places.get(line.get("c"), ""), message,
                " (empty: it clears the topic)" if line.get("e") == "1" else "",
                line.get("t"), line.get("q", "0"), ", retained" if line.get("r") == "1" else "",
                self.expiry(line, ", to expire after %s s"))),
            "repub": ("client", "%s has got no answer, and sends %s again" % (client, message)),
            "puback": ("broker", "%s is %s" % (message, answer)),
            "pubrec": ("broker", "%s is %s" % (message, answer)),
            "deliver": ("client", "%s receives %s on %s%s%s%s" % (
                client, message, line.get("t"), " as a retained message"
                if line.get("r") == "1" else "", again, self.expiry(line, ", with %s s left"))),
            "presence": ("client", "%s hears that %s%s" % (client, state, again)),
            "state": ("client", "%s reads the retained state: %s" % (client, state)),
            "stateend": ("client", "all events have come, and all retained states are read"),
            "kill": ("fault", "%s dies (kill -9)" % self.node(line)),
            "stop": ("fault", "%s is told to stop" % self.node(line)),
            "up": ("fault", "%s serves again" % self.node(line)),
            "still": ("fault", "%s stands still, or is cut off" % self.node(line)),
            "awake": ("fault", "%s goes on" % self.node(line)),
        }
        return told.get(line.kind)

    def troubles(self, since, until):
        """Kills, stops and standstills that touch this time, each from its beginning."""
        lasting = {}  # the first line of each, by node and the kind of line that ends it
        for line in self.broker:
            if line.time > until:
                break
            if line.kind in ENDED_BY:
                lasting[line.get("n"), ENDED_BY[line.kind]] = line
            elif (first := lasting.pop((line.get("n"), line.kind), None)) and line.time >= since:
                yield from (first, line)
        yield from lasting.values()

    def disturbances(self, since, until):
        """Faults that the history does not show, and that touch this time."""
        for fault in self.faults:
            began, ended = (self.began_us + (fault[key] or 1e9) * 1e6 for key in ("from", "to"))
            if began <= until and since <= ended:
                yield {"at": fault["from"], "who": "fault", "text": fault["text"]}

    def tell(self, violation):
        self.shows_expiry = violation["invariant"] == "I12"
        events = [Line(text) for text in violation["events"]]
        messages = {int(line.get("m")) for line in events if line.get("m")} - {0}
        mine = {int(line.get("c")) for line in events if line.get("c")}
        about = list(lines_with(self.data, "m", messages))
        self.learn(mine | {int(line.get("c")) for line in about if line.get("c")})
        people = {self.clients.get(c) for c in mine}
        known = {}  # by what they say, so that an event stands once
        for line in events + [line for line in about
                              if self.clients.get(int(line.get("c", -1))) in people]:
            known[line.time, line.kind, line.get("c"), line.get("m"), line.get("s")] = line
        acts = [line.time for line in known.values() if line.get("m")] or [events[0].time]
        for line in self.memberships(people, min(acts)) if violation["invariant"] == "I9" else ():
            known[line.time, line.kind, line.get("c"), None, line.get("s")] = line
        end = max(line.time for line in known.values())
        for line in lines_with(self.data, "c", mine):
            if line.kind == "sub":
                self.filters[line.get("c"), line.get("s")] = " to " + words_of(line.get("f"))
            if line.kind in ("connect", "connack", "close", "disconnect") and (
                    min(acts) <= line.time <= end):
                known[line.time, line.kind, line.get("c"), None, None] = line
        for line in self.troubles(min(acts) - AFTERMATH_US, end):
            known[line.time, line.kind, line.get("n"), None, None] = line
        told = [(line.time, self.words(line)) for line in sorted(known.values(),
                                                                 key=lambda line: line.time)]
        lines = [{"at": round((at - self.began_us) / 1e6, 3), "who": words[0], "text": words[1]}
                 for at, words in told if words]
        lines += self.disturbances(min(acts) - AFTERMATH_US, end)
        lines.sort(key=lambda line: line["at"])
        others = len({line.get("c") for line in about if line.kind == "deliver"
                      and self.clients.get(int(line.get("c"))) not in people})
        return {"invariant": violation["invariant"], "promise": PROMISES[violation["invariant"]],
                "what": violation["what"], "end": ending(violation["what"], messages),
                "lines": shortened(lines), "others": others}


def ending(what, messages):
    for pattern, plain in ENDS:
        if re.fullmatch(pattern, what):
            what = re.sub(pattern, plain, what).format(m="/".join(map(str, sorted(messages))))
    return what[:1].upper() + what[1:] + "."


def shortened(lines):
    if len(lines) <= MAX_LINES:
        return lines
    half = MAX_LINES // 2
    left_out = {"at": None, "who": "", "text": "%d more events" % (len(lines) - 2 * half)}
    return lines[:half] + [left_out] + lines[-half:]


def tell_all(summary, path, began_us, ports, faults=()):
    """One story, the shortest, for each way in which an invariant was broken."""
    if not summary or not summary["details"]:
        return []
    with open(path, "rb") as file:
        teller = Teller(file.read(), began_us, {str(p): n for n, p in enumerate(ports, 1)},
                        faults)
    best = {}
    for violation in summary["details"]:
        story = teller.tell(violation)
        key = story["invariant"], re.sub(r"\S*\d\S*", "", story["what"])
        if key not in best or len(story["lines"]) < len(best[key]["lines"]):
            best[key] = story
    return list(best.values())
