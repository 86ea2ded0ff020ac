"""Deleting in bulk: sessions, retained messages and tenants."""
import json
import os
import pty
import subprocess
import sys

from tests.wire.admin.api_site import Site
from tests.wire.harness import OWN, main, memory, on_one_and_three, slow
from tests.wire.messages import leave, publish_batches, subscribe_all
from tools.testbed import LONG, Node, check, ctl, elapse, equal, free_ports, until
from tools.testbed.packets import PINGREQ, PINGRESP, prop, puback, publish


def user(site, name):
    return {"user_name": name, "password": site.add("user", name)}


def stay(site, name, topic="a", **options):
    client = site.node.client(name, clean=False, properties=prop(0x11, 3600), **options)
    subscribe_all(client, (topic, 1), codes=[1])
    return client


def retain(client, *topics):
    reasons = publish_batches(client, [(one, "x") for one in topics], retain=True)
    check(all(one < 0x80 for one in reasons), "the acks")


def counts(site, words):
    done = json.loads(site.ctl("--json", *words.split()))
    return done["sessions"], done["messages"], done["retained"]


def at_terminal(site, words, answer):
    keyboard, terminal = pty.openpty()
    os.write(keyboard, answer)
    done = subprocess.run([Node.program, "ctl", "--data", site.data(-1), *words.split()],
                          stdin=terminal, capture_output=True, text=True, timeout=LONG, check=False)
    os.close(keyboard)
    os.close(terminal)
    return done


def sessions(site, tenant="default"):
    return [one["name"]["id"] for one in site.ask("clients")["clients"]
            if one["name"]["tenant"] == tenant]


def topics(site, tenant="default", under="#"):
    return [one["topic"] for one in site.ask("retained", tenant=tenant, filter=under)["messages"]]


def set_limit(site, *words):
    """Returns when the clients' node has the new limit."""
    def changes():
        return sum("limits of tenants that differ" in line for line in site.node.log)
    before = changes()
    site.ctl("limit", *words)
    until(lambda: changes() > before, "the node sees the limit")
    ctl(site.data(0), "reload")  # waits for the loops


def populate(site, tenant):
    """Returns a client with a persistent session and a retained will."""
    site.ctl("tenant", "add", tenant)
    set_limit(site, tenant, "presence", "state")
    bob = user(site, f"{tenant}/bob")
    site.ctl("declare", "jobs", "a", "--tenant", tenant)
    site.ctl("ban", "client", "thief", "--tenant", tenant)
    leave(stay(site, "away", **bob))
    leave(stay(site, "member", "$share/g/a", **bob))
    here = stay(site, "here", "b", will=("will", "x", 1, True, b""), **bob)
    retain(here, "a")
    until(lambda: holdings(site, tenant) == FULL, "the tenant's data")
    return here


def holdings(site, tenant):
    return {"sessions": len(sessions(site, tenant)), "retained": topics(site, tenant),
            "queues": [one["waiting"] for one in site.ask("queues", tenant=tenant)["queues"]],
            "states": len(topics(site, tenant, "$SYS/brokers/cluster/state/+")),
            "routed": bool(site.ask("route", tenant=tenant, topic="a")["receivers"]),
            "bans": sum(one["tenant"] == tenant for one in site.ask("bans")["bans"])}


FULL = {"sessions": 3, "retained": ["a"], "queues": [1, 1], "states": 3, "routed": True, "bans": 1}
EMPTY = {"sessions": 0, "retained": [], "queues": [], "states": 0, "routed": False, "bans": 0}


@slow
@on_one_and_three
def test_a_new_tenant_inherits_nothing(count):
    with Site(count) as site:
        for tenant in ("shop", "shop2"):
            populate(site, tenant)
        for words in ("user delete shop/bob", "tenant delete shop", "tenant add shop"):
            site.ctl(*words.split())
        equal(holdings(site, "shop"), EMPTY)
        equal(holdings(site, "shop2"), FULL)
        check("shop/bob" in site.ctl("users", "--deleted"), "a deleted user stays refused")
        site.ctl("tenant", "delete", "shop", "--forget")
        equal(site.ask("tenants", deleted="true")["tenants"], [])


@slow
@on_one_and_three
def test_a_purged_tenant_keeps_its_settings(count):
    with Site(count) as site:
        here = populate(site, "shop")
        populate(site, "shop2")
        set_limit(site, "shop", "TotalPersistentSessionSpaceBytes", "1")
        equal(counts(site, "tenant purge shop --dry-run"), (3, 3, 1))
        equal(holdings(site, "shop"), FULL)
        equal(counts(site, "tenant purge shop --yes"), (3, 3, 1))
        here.expect_end(0x8E)
        until(lambda: holdings(site, "shop") == {**EMPTY, "queues": [0], "routed": True, "bans": 1},
              "only the declared queue and the ban stay")
        equal(holdings(site, "shop2"), FULL)


@slow
@on_one_and_three
def test_sessions_end_by_their_conditions(count):
    with Site(count) as site:
        site.ctl("tenant", "add", "shop")
        ann, bob, other = (user(site, name) for name in ("ann", "bob", "shop/ann"))
        for name, login in (("app_1", ann), ("app_2", bob), ("dev", ann), ("app_1", other)):
            leave(stay(site, name, **login))
        here = stay(site, "app_3", "b", will=("will", "x", 0, False, b""), **ann)
        here.exchange(publish("a", "x", 1, 1), puback(1))
        transient = site.node.client("app_4", **ann)
        subscribe_all(transient, "will", codes=[0])
        for words, found in (("--prefix app_", 3), ("--user ann", 3), ("--user an", 0),
                             ("--user shop/ann", 1), ("--tenant shop", 1), ("--offline 1h", 0),
                             ("--offline 0s", 3), ("--offline 0s --user ann --prefix a", 1)):
            equal(counts(site, f"end {words} --dry-run")[0], found, words)
        for words, why in (("--prefix app_", "without --yes"), ("--yes", "name a client id"),
                           ("--offline 7", "like 90s"), ("--user shop/ --yes", "missing")):
            check(why in site.ctl("end", *words.split(), fails=True), words)
        equal(counts(site, "end --prefix app_ --yes"), (3, 2, 0))
        here.expect_end(0x8E)
        transient.expect(publish("will", "x"))
        transient.exchange(PINGREQ, PINGRESP)
        equal((sessions(site), sessions(site, "shop")), (["app_4", "dev"], ["app_1"]))
        equal(stay(site, "app_1", **bob).connack.present, 0)


@OWN
def test_the_deletion_of_a_tenant_asks_at_a_terminal():
    with Site(1) as site:
        site.ctl("tenant", "add", "trial")
        for answer, code in ((b"no\n", 1), (b"yes\n", 0)):
            check("trial" in site.ctl("tenants"), "the tenant is still there")
            done = at_terminal(site, "tenant delete trial", answer)
            check("The tenant itself is deleted" in done.stderr, done.stderr)
            equal(done.returncode, code)


@slow
@on_one_and_three
def test_an_operator_stores_nothing_in_a_deleted_tenant(count):
    with Site(count) as site:
        for words in ("tenant add gone", "publish a x --tenant gone", "tenant delete gone"):
            site.ctl(*words.split())
        for words in ("publish a x --retain", "declare jobs a", "stream add past a"):
            refusal = site.ctl(*words.split(), "--tenant", "gone", fails=True)
            check("is deleted; `tenant add`" in refusal, f"{words}: {refusal}")
        equal(at_terminal(site, "tenant delete gone --forget", b"yes\n").returncode, 0)


@slow
@on_one_and_three
def test_end_of_an_unknown_id_says_so(count):
    with Site(count) as site:
        leave(stay(site, "known"))
        site.ctl("end", "known")
        check('no session "unknown"' in site.ctl("end", "unknown", fails=True), "the answer")
        for words in ("end --tenant defualt", "clear # --tenant defualt", "tenant purge defualt"):
            check('no tenant "defualt"' in site.ctl(*words.split(), "--yes", fails=True), words)


@slow
@memory(64)
@on_one_and_three
def test_retained_messages_are_cleared_by_filter_and_age(count):
    with Site(count) as site:
        retain(site.node.client(), "app/1/name", *(f"app/{n}/status" for n in range(2500)))
        equal(counts(site, "clear app/+/status --older 1h --yes"), (0, 0, 0))
        until(lambda: counts(site, "clear app/+/status --older 1s --dry-run")[2] == 2500, "age")
        check("filter" in site.ctl("clear", "a/#/b", "--yes", fails=True), "a bad filter")
        for answer, code in ((b"no\n", 1), (b"yes\n", 0)):
            done = at_terminal(site, "clear app/+/status", answer)
            check("would delete 2500 retained" in done.stderr, done.stderr)
            equal(done.returncode, code)
        equal(done.stdout, "deleted 2500 retained messages in the tenant default\n")
        equal(topics(site), ["app/1/name"])


@slow
@on_one_and_three
def test_a_lowered_expiry_limit_reaches_absent_sessions(count):
    with Site(count, "[tenant.shop]\n") as site:
        for name in ("bob", "shop/bob"):
            leave(stay(site, "away", **user(site, name)))
        site.ctl("limit", "shop", "MaxSessionExpirySeconds", "1")
        until(lambda: not sessions(site, "shop"), "the session expires")
        equal(sessions(site), ["away"])


@OWN
def test_a_raised_expiry_limit_holds_during_a_start():
    with Site(1, "[tenant.default]\nMaxSessionExpirySeconds = 1\n") as site:
        set_limit(site, "default", "MaxSessionExpirySeconds", "3600")
        leave(stay(site, "away"))
        site.kill(0)
        site.start_all()
        elapse(2)  # beyond the file's limit
        equal(sessions(site), ["away"])


@slow
@on_one_and_three
def test_the_queue_of_a_removed_sink_takes_nothing_new(count):
    sink = f'[[sink]]\nname = "out"\ntype = "http"\nfilter = "a"\n' \
           f'url = "http://127.0.0.1:{free_ports(1)[0]}/"\n'  # nothing listens there
    with Site(count, sink) as site:
        writer = site.node.client()
        for more, reason, lag in ((sink, 0, 1), ("", 0x10, 1), (sink, 0, 2)):
            site.reload(more)
            elapse(1.5)  # each node must learn of it, and a publish would change what is asked
            equal(writer.ask(publish("a", "x", 1, 1)).reason, reason)
            until(lambda: [one["lag_messages"] for one in site.ask("sinks")["sinks"]] == [lag],
                  "the queue's messages")


if __name__ == "__main__":
    sys.exit(main(globals()))
