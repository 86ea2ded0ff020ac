"""Deleting in bulk, where it needs a terminal, a start or a sink. More is in
tests/scripts/operators."""
import os
import pty
import subprocess
import sys

from tests.wire.admin.api_site import Site
from tests.wire.harness import OWN, main, on_one_and_three, slow
from tests.wire.messages import leave, subscribe_all
from tools.testbed import LONG, Node, check, ctl, elapse, equal, free_ports, until
from tools.testbed.packets import prop, publish


def stay(site, name):
    client = site.node.client(name, clean=False, properties=prop(0x11, 3600))
    subscribe_all(client, ("a", 1), codes=[1])
    return client


def at_terminal(site, words, answer):
    keyboard, terminal = pty.openpty()
    os.write(keyboard, answer)
    done = subprocess.run([Node.program, "ctl", "--data", site.data(-1), *words.split()],
                          stdin=terminal, capture_output=True, text=True, timeout=LONG, check=False)
    os.close(keyboard)
    os.close(terminal)
    return done


def sessions(site):
    return [one["name"]["id"] for one in site.ask("clients")["clients"]]


def set_limit(site, *words):
    """Returns when the clients' node has the new limit."""
    def changes():
        return sum("limits of tenants that differ" in line for line in site.node.log)
    before = changes()
    site.ctl("limit", *words)
    until(lambda: changes() > before, "the node sees the limit")
    ctl(site.data(0), "reload")  # waits for the loops


@OWN
def test_a_deletion_asks_at_a_terminal():
    with Site(1) as site:
        site.ctl("tenant", "add", "trial")
        for answer, code in ((b"no\n", 1), (b"yes\n", 0)):
            check("trial" in site.ctl("tenants"), "the tenant is still there")
            done = at_terminal(site, "tenant delete trial", answer)
            check("delete tenant trial: this closes its clients" in done.stderr, done.stderr)
            equal(done.returncode, code)
        equal(at_terminal(site, "tenant delete trial --forget", b"yes\n").returncode, 0)
        site.ctl("publish", "app/1", "x", "--retain")
        for answer, code in ((b"no\n", 1), (b"yes\n", 0)):
            done = at_terminal(site, "clear app/+", answer)
            check("would delete 1 retained" in done.stderr, done.stderr)
            equal(done.returncode, code)
        equal(done.stdout, "deleted 1 retained message in the tenant default\n")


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
