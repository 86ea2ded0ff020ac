"""One table: each source of identity and of rights x each action x each state of a right.

A cell is a generator. Up to its `yield` it runs while the rights are as at the start. Then the
rights to `revoked/#` are taken away, the rights service fails once for each topic under
`unknown/`, and the cell goes on. Only the rights service can leave a right unknown. The outcome
must then be that of `allowed`: nothing is lost, and nothing is refused.

Persistent members of shared groups are not in the table. The rows that need neither SCRAM, a token
nor a service are scripts: tests/scripts/access/rights_by_table.txt and rights_by_acl_file.txt.
"""
import concurrent.futures
import itertools

from tests.wire.auth.guarded import Guarded, user
from tests.wire.auth.scram import CONTINUE, METHOD, Exchange, auth, entry
from tests.wire.auth.service import Service
from tests.wire.auth.tokens import SECRET, token
from tests.wire.certificates import Authority
from tests.wire.harness import OWN, folder, main
from tests.wire.listeners.transports import TLS, TlsClient, tls_listener
from tests.wire.messages import leave
from tools.testbed import check, equal, until, write_file
from tools.testbed.packets import (NOT_AUTHORIZED, PINGREQ, connect, disconnect, prop, puback,
                                   publish, subscribe)

SOURCES = ("password", "scram", "certificate", "token", "service")
# Where the rights come from: bob's [[user]] table, the ACL file, the `acl` of his login, the rights
# service, or his table because that service answers `ignore`.
DECIDERS = ("table", "file", "login", "asked", "ignored")
PERSISTENT = {"clean": False, "properties": prop(0x11, 60)}


class World:
    """A node where bob of the tenant "home" logs in by `source`, with rights from `decider`."""

    def __init__(self, source, decider, place, service):
        self.source, self.decider, self.service = source, decider, service
        self.later, self.failed = False, set()
        service.answers.update({"/login": self.login_answer, "/rights": self.rights_answer})
        self.auth = ["http_remember_s = 0"]
        self.rest = user("home/admin", rules='publish = ["#"]\nsubscribe = ["#"]')
        self.bob = (entry if source == "scram" else user)("bob") + 'tenant = "home"\n'
        if decider in ("asked", "ignored"):
            self.auth.append(f'http_rights_url = "{service.url}/rights"')
        if source == "service":
            self.auth.append(f'http_url = "{service.url}/login"')
        if source == "token":
            self.auth.append(f'token_file = "{place}/secret"')
            write_file(f"{place}/secret", SECRET)
        if source == "certificate":
            self.authority = Authority(place)
            self.certificate = self.authority.sign("bob")
            self.rest += "[[listener]]\nport = 0\n" + tls_listener(
                self.authority, 'client_certificate = "required"\nuser_from = "common_name"\n'
                f'client_ca_file = "{self.authority.file}"\n')
        config, files = self.config()
        self.broker = Guarded(config, **files)
        until(lambda: len(self.broker.ports) == 1 + (source == "certificate"), "all listeners")
        self.broker.port = self.broker.ports["MQTT"]

    def filters(self):
        return ["allowed/#", "unknown/#", "denied/#"] + ([] if self.later else ["revoked/#"])

    def config(self):
        """Under `denied/` a wide subscription is granted, and the topics that cells use are not."""
        rules, files = "", {}
        if self.decider == "file":
            lines = [f"topic {one}" for one in self.filters()]
            files["acl"] = "\n".join(["user bob", "topic deny denied/+/x", *lines]) + "\n"
        else:
            # What his login or the service allows must not be lost to the rules of his table.
            own = self.filters() + ["!denied/+/x"] if self.decider in ("table", "ignored") else []
            rules = f"publish = {own}\nsubscribe = {own}\n"
        return "\n".join(self.auth) + "\n" + self.rest + self.bob + rules, files

    def acl(self):
        if self.decider != "login":
            return None
        rules = [("deny", "denied/+/x")] + [("allow", one) for one in self.filters()]
        return [{"permission": may, "action": "all", "topic": topic} for may, topic in rules]

    def login_answer(self, question):
        if question["username"] != "bob":
            return {"result": "ignore"}
        return {"result": "allow", "acl": self.acl()}

    def rights_answer(self, question):
        topic = question["topic"]
        if question["username"] == "admin":
            return {"result": "allow"}
        if self.later and topic.startswith("unknown/") and topic not in self.failed:
            self.failed.add(topic)
            return 503
        if self.decider == "ignored":
            return {"result": "ignore"}
        allowed = topic.split("/")[0] + "/#" in self.filters() and not topic.startswith("denied/")
        return {"result": "allow" if allowed else "deny"}

    def take_rights_away(self):
        """The reload also makes the answers of the rights service stale."""
        self.later = True
        config, files = self.config()
        self.broker.reload(config, **files)

    def log_in(self, name, properties=b"", **options):
        """bob's connection; its CONNACK is in `connack`."""
        if self.source == "certificate":
            one = TlsClient(self.broker.ports[TLS], self.authority, own=self.certificate)
            self.broker.clients.append(one)
        else:
            one = self.broker.socket()
        exchange = Exchange()
        if self.source == "scram":
            properties += prop(0x15, METHOD) + prop(0x16, exchange.first())
        elif self.source != "certificate":
            password = token(sub="bob", acl=self.acl()) if self.source == "token" else "sesame"
            options.update(user_name="bob", password=password)
        one.connack = one.ask(connect(name, properties=properties, **options))
        if one.connack.type == 15:
            one.connack = one.ask(auth(CONTINUE, exchange.last(one.connack.properties[0x16])))
        return one


class Cell:
    """What a cell needs. `mark` is always allowed, and comes behind the cell's own message: when it
    has arrived, that message would have."""

    def __init__(self, world, action, state):
        self.world, self.name = world, f"{action}-{state}"
        self.topic, self.filter = f"{state}/{action}/x", f"{state}/{action}/#"
        self.mark = f"allowed/mark/{self.name}"
        self.admin = world.broker.user("home/admin")
        # Rights that came with a login last as long as it does; the next login has fewer.
        self.logs_in_again = state == "revoked" and world.decider == "login"

    def bob(self, **options):
        one = self.world.log_in(self.name, **options)
        equal(one.connack.reason, 0, "CONNACK")
        return one

    def watcher(self, *filters):
        one = self.world.broker.user("home/admin")
        self.subscribes(one, *filters)
        return one

    def subscribes(self, client, *filters):
        packet = client.ask(subscribe(1, *[(one, 1) for one in (*filters, self.mark)]))
        equal((packet.type, packet.codes[-1]), (9, 1), "SUBACK")
        return packet.codes[0] == 1

    def publishes(self, *topics, retain=False):
        for topic in topics:
            packet = self.admin.ask(publish(topic, b"x", 1, 1, retain=retain))
            equal((packet.type, packet.reason < 0x80), (4, True), "PUBACK")

    def arrivals(self, client):
        """How many messages come before the mark."""
        for count in itertools.count():
            packet = client.next()
            equal(packet.type, 3, "PUBLISH")
            client.send(puback(packet.packet_id))
            if packet.topic == self.mark:
                return count
            equal(packet.topic, self.topic, "the topic")


def publish_cell(cell):
    bob = cell.bob()
    bob.ask(publish(cell.topic, b"early", 1, 1))
    watcher = cell.watcher(cell.topic)
    yield
    bob = cell.bob() if cell.logs_in_again else bob
    refused = bob.ask(publish(cell.topic, b"x", 1, 1)).reason == NOT_AUTHORIZED
    cell.publishes(cell.mark)
    equal(cell.arrivals(watcher), 0 if refused else 1, "messages")
    yield not refused


def subscribe_cell(cell):
    bob = cell.bob()
    cell.subscribes(bob, cell.topic)
    yield
    yield cell.subscribes(cell.bob() if cell.logs_in_again else bob, cell.topic)


def live_cell(cell):
    bob = cell.bob(**(PERSISTENT if cell.logs_in_again else {}))
    cell.subscribes(bob, cell.filter)
    yield
    bob = cell.bob(**PERSISTENT) if cell.logs_in_again else bob
    cell.publishes(cell.topic, cell.mark)
    yield cell.arrivals(bob) == 1


def retained_cell(cell):
    cell.publishes(cell.topic, cell.mark, retain=True)
    bob = cell.bob()
    yield
    bob = cell.bob() if cell.logs_in_again else bob
    cell.subscribes(bob, cell.filter)
    yield cell.arrivals(bob) == 1


def queued_cell(cell):
    bob = cell.bob(**PERSISTENT)
    cell.subscribes(bob, cell.filter)
    leave(bob)
    cell.publishes(cell.topic)
    yield
    cell.publishes(cell.topic, cell.mark)
    count = cell.arrivals(cell.bob(**PERSISTENT))
    check(count != 1, "both messages or none")
    yield count == 2


def shared_cell(cell):
    """Messages that bob may not have go to the other member."""
    bob = cell.bob()
    cell.subscribes(bob, f"$share/g/{cell.filter}")
    other = cell.watcher(f"$share/g/{cell.filter}")
    yield
    if cell.logs_in_again:
        bob = cell.bob()
        cell.subscribes(bob, f"$share/g/{cell.filter}")
    cell.publishes(*[cell.topic] * 20)
    counts = [0, 0]

    def all_have_arrived():
        cell.publishes(cell.mark)
        counts[:] = counts[0] + cell.arrivals(bob), counts[1] + cell.arrivals(other)
        return sum(counts) >= 20

    until(all_have_arrived, "all messages of the group")
    equal(sum(counts), 20, "messages")
    yield counts[0] > 0


def will_cell(cell):
    will = (cell.topic, b"gone", 1, False, b"")
    bob = cell.world.log_in(cell.name, will=will)
    if cell.logs_in_again:
        bob.send(disconnect())
    watcher = cell.watcher(cell.topic)
    yield
    bob = cell.world.log_in(cell.name, will=will) if cell.logs_in_again else bob
    check(bob.connack.reason in (0, NOT_AUTHORIZED), "CONNACK")
    bob.close()
    cell.bob().ask(PINGREQ)  # CONNACK waits for the will of the earlier connection
    cell.publishes(cell.mark)
    yield cell.arrivals(watcher) == 1


ACTIONS = {"publish": publish_cell, "subscribe": subscribe_cell, "live": live_cell,
           "retained": retained_cell, "queued": queued_cell, "shared": shared_cell,
           "will": will_cell}
OUTCOMES = {"allowed": True, "denied": False, "unknown": True, "revoked": False}


def run_table(source, decider):
    with folder() as place, Service(None) as service:
        world = World(source, decider, place, service)
        with world.broker:
            cells = {(action, state): make(Cell(world, action, state))
                     for action, make in ACTIONS.items() for state in OUTCOMES}
            for cell in cells.values():
                next(cell)
            world.take_rights_away()
            with concurrent.futures.ThreadPoolExecutor(len(cells)) as pool:
                outcomes = {name: pool.submit(next, cell) for name, cell in cells.items()}
            wrong = {name: got.exception() or got.result() for name, got in outcomes.items()
                     if got.exception() or got.result() != OUTCOMES[name[1]]}
            equal(wrong, {}, "cells with a wrong outcome")
            if decider in ("asked", "ignored"):
                equal({topic.split("/")[1] for topic in world.failed}, set(ACTIONS),
                      "actions whose right was unknown")


for _source, _decider in itertools.product(SOURCES, DECIDERS):
    if _decider == "login" and _source not in ("token", "service"):
        continue  # other logins carry no rights
    if _decider in ("table", "file") and _source in ("password", "certificate"):
        continue  # the scripts have them
    globals()[f"test_{_source}_with_rights_by_{_decider}"] = OWN(
        lambda source=_source, decider=_decider: run_table(source, decider))


if __name__ == "__main__":
    raise SystemExit(main(globals()))
