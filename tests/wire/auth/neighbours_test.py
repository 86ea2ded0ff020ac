"""One user cannot make another lose messages: not by its client id, and not by joining its group
with fewer rights. Each case runs on one node and on three."""
import re
import sys

from tests.wire.auth.guarded import user
from tests.wire.cluster.groups import numbers, work
from tests.wire.harness import main, on_one_and_three, slow
from tests.wire.messages import KEPT, leave, quiet, subscribe_all
from tools.testbed import Cluster, Endpoint, ask, check, equal, until, write_file
from tools.testbed.packets import NOT_AUTHORIZED, connect, publish

ACL = "pattern readwrite devices/%u/#\nuser worker\ntopic readwrite devices/#\n"
GROUPS = ("$share/g/devices/#", "$oshare/g/devices/#")


class Site(Cluster):
    """Nodes with the users `worker` and `device`. A single one has no cluster."""

    def __init__(self, count, env=None):
        super().__init__(count, start=False, admin=True, settings=env)
        self.acl = f"{self.folder.name}/acl"
        self.set_acl(ACL)
        for config in self.configs:
            config.write(seeds=self.seeds if count > 1 else None, preamble=(
                f'[auth]\nacl_file = "{self.acl}"\nmax_failures_address = 0\n' +
                user("worker") + user("device")))
        self.restart()

    def restart(self):
        for index, node in enumerate(self.nodes):
            if node:
                self.kill(index)
        self.start_all()
        self.wait_until_ready()

    def set_acl(self, text):
        write_file(self.acl, text)
        for node in filter(None, self.nodes):
            node.hang_up()

    def login(self, index, name, client, reason=0, version=5, **options):
        one = self.nodes[index % len(self.nodes)].socket(version)
        one.send(connect(client, version, user_name=name, password="sesame", **options))
        one.connack = one.next()
        equal(one.connack.reason, reason, f"CONNACK for {name} as {client}")
        return one

    def worker(self, *filters):
        one = self.login(0, "worker", "worker", clean=False, properties=KEPT)
        if filters:
            subscribe_all(one, *[(each, 1) for each in filters], codes=[1] * len(filters))
        return one

    def device(self, group):
        one = self.login(1, "device", "device")
        subscribe_all(one, (group, 1), codes=[1])
        return one

    def publish(self, count, owner, qos=1):
        """Publishes 0 to count - 1 to up to 1,000 topics of `owner`, and awaits the acks."""
        writer = self.login(2, "worker", "writer")
        for first in range(0, count, 100):
            batch = range(first, min(first + 100, count))
            writer.send(*[publish(f"devices/{owner}/{n % 1000}", str(n), qos, n + 1)
                          for n in batch])
            if qos:
                equal({writer.next().reason for _ in batch}, {0}, "acks")
        leave(writer)

    def queue(self):
        """The only queue, or an empty dict while no node reports one."""
        queues = ask(self.data(0), "queues")["queues"]
        return queues[0] if queues else {}


def clean_starts_are_refused(site):
    leave(site.worker("devices/#"))
    site.publish(20, "other")
    will = ("devices/device/will", b"gone", 0, False, b"")
    for restarts in (False, True):
        if restarts:
            site.restart()
        for index in range(len(site.nodes)):
            for options in ({}, {"properties": KEPT}, {"will": will}):
                site.login(index, "device", "worker", NOT_AUTHORIZED, **options)
            for version in (3, 4):
                site.login(index, "device", "worker", 5, version)
    worker = site.worker()
    equal(numbers(work([worker], 20)), list(range(20)))
    # The owner may start clean, whether its session is online or offline.
    leave(site.login(1, "worker", "worker", properties=KEPT))
    worker.expect_end(0x8E)
    leave(site.login(2, "worker", "worker"))
    equal(site.worker().connack.present, 0)


@slow
@on_one_and_three
def test_a_clean_start_does_not_end_the_session_of_another_user(count):
    with Site(count) as site:
        clean_starts_are_refused(site)


@slow
@on_one_and_three
def test_replace_counts_and_logs_the_messages_that_it_drops(count):
    with Site(count, {"auth.foreign_session": "replace"}) as site:
        def counted(config):
            page = Endpoint(config.admin_port).metrics_page()
            return sum(map(int, re.findall(r'reason="session_replaced"} (\d+)', page)))
        for clean, messages, total in ((True, 20, 20), (False, 3, 23)):
            leave(site.worker("devices/#"))
            site.publish(messages, "other")
            leave(site.login(1, "device", "worker", clean=clean))
            until(lambda: sum(map(counted, site.configs)) == total, "the count")
            line = rf"client worker \(u'worker'\) replaced by u'device': {messages} messages"
            until(lambda: any(node.logged(line) for node in site.nodes), "the log line")


@slow
@on_one_and_three
def test_messages_that_a_device_may_not_read_wait_for_the_worker(count):
    """They are more than a queue keeps as returned messages, and have every hash of topics."""
    with Site(count) as site:
        for group in GROUPS:
            leave(site.worker(group))
            device = site.device(group)
            site.publish(5000, "other")
            site.publish(10, "device")
            equal(sorted(numbers(work([device], 10))), list(range(10)))
            until(lambda: site.queue()["claimed"] == 0, "all claims are settled")
            equal(site.queue()["waiting"], 5000)
            site.restart()
            worker = site.worker()
            equal(numbers(work([worker], 5000)), list(range(5000)))
            leave(worker, 0)
            until(lambda: not site.queue(), "the group ends")


@slow
@on_one_and_three
def test_passed_messages_follow_rights_and_members(count):
    with Site(count) as site:
        def pass_some():
            site.publish(30, "other")
            site.publish(1, "device")
            equal(numbers(work([device], 1)), [0])
            until(lambda: site.queue()["claimed"] == 0, "all claims are settled")
            equal(site.queue()["waiting"], 30)
        leave(site.worker(GROUPS[0]))
        device = site.device(GROUPS[0])
        pass_some()
        site.set_acl(ACL + "user device\ntopic read devices/#\n")
        equal(numbers(work([device], 30)), list(range(30)))
        site.set_acl(ACL)
        pass_some()
        leave(site.login(0, "worker", "worker"))
        until(lambda: site.queue()["dropped"]["unreadable"] == 30, "no member may read them")
        quiet(device)


@on_one_and_three
def test_qos_0_goes_to_a_member_that_may_read_it(count):
    with Site(count) as site:
        worker = site.worker(GROUPS[0])
        devices = [site.login(1, "device", f"device{n}") for n in range(2)]  # one on each loop
        for device in devices:
            subscribe_all(device, GROUPS[0], codes=[0])
        site.publish(100, "other", qos=0)
        got = [worker.next() for _ in range(100)]
        equal(sorted(int(one.payload) for one in got), list(range(100)))
        check(all(one.qos == 0 for one in got), "QoS 0")


if __name__ == "__main__":
    sys.exit(main(globals()))
