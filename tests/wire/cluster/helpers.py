"""What the cases about clusters share."""
import re
import sys

from tests.wire.messages import KEPT
from tools.testbed import PATIENCE, READY, Cluster, ask, equal, free_ports, run, until
from tools.testbed.links import Links
from tools.testbed.packets import publish, subscribe


def with_defaults(count=3, spread=False):
    """Nodes that do not run yet. Their files name ports, also for HTTP, and leave addresses and the
    environment to the defaults."""
    cluster = Cluster(count, start=False, tls=False, spread=spread)
    for config, port in zip(cluster.configs, free_ports(count)):
        config.write(admin_port=port, host=None, bind=None, env=None)
    return cluster


def cluster_id(node):
    found = [re.search(r"cluster ([0-9a-f]{16}): ", line) for line in node.log]
    return next(one.group(1) for one in reversed(found) if one)


def goes_on(nodes):
    """Subscriptions, sessions and retained messages, over all nodes."""
    try:
        subscriber = nodes[-1].client("keeps", clean=False, properties=KEPT)
        subscriber.send(subscribe(1, ("alive", 1)))
        publisher = nodes[0].client()
        publisher.send(publish("alive", "yes", 1, 1, retain=True))
        return publisher.next().type == 4 and any(subscriber.next().type == 3 for _ in range(3))
    except Exception:  # noqa: BLE001: closed, refused or silent while ranges move
        return False


def recover(cluster, index):
    until(lambda: run("ctl", "--data", cluster.data(index), "recover", "--yes")[0] == 0,
          "the others are taken for dead", READY)


def id_of(cluster, index):
    return ask(cluster.data(index), "status")["self"]


def inbox_ranges(data):
    return [one for one in ask(data, "ranges") if one["store"] == "inbox"]


def wait_for_inbox_voters(cluster, indexes):
    wanted = {id_of(cluster, index) for index in indexes}
    until(lambda: all(set(one["voters"]) == wanted for index in indexes
                      for one in inbox_ranges(cluster.data(index))),
          f"nodes {indexes} hold the inboxes", READY)


class Zoned(Cluster):
    """Nodes in three zones, with public addresses that outlast a restart."""

    def __init__(self, count, loops=2):
        super().__init__(count, loops, admin=True, start=False, public=True)

    def start(self, index, *arguments, env=None):
        return super().start(index, *arguments, env={
            "node.zone": "abc"[index % 3], "node.stop_grace_s": 30,
            "node.public_address": f"127.0.0.1:{self.public[index]}", **(env or {})})


def check_no_wills(cluster):
    equal(len(ask(cluster.data(0), "retained", "#")["messages"]), 0, "wills")


def metrics(cluster, index):
    """Pairs of a name with its labels, and a value."""
    return re.findall(r"^(skald_.*) (\S+)$", cluster.endpoint(index, 5).metrics_page(), re.M)


class Nodes:
    def __enter__(self):
        self.cluster = Cluster(start=False, hosts=Links.HOSTS)
        self.links = Links(self.cluster)
        try:
            self.cluster.start_all()
            until(lambda: self.cluster.has_voters(3), "three voters", 3 * PATIENCE)
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, *error):
        self.hold(self.links.between, False)
        try:
            self.cluster.__exit__(*error)
        finally:
            self.links.__exit__()

    def hold(self, links, held):
        for link in links:
            self.links.between[link].held = held
