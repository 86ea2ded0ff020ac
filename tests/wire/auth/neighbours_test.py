"""The log and the metrics tell when one user replaces the session of another. The rules among
neighbours are in tests/scripts/access/neighbours.txt."""
import re
import sys

from tests.wire.auth.guarded import user
from tests.wire.harness import main, on_one_and_three, slow
from tests.wire.messages import KEPT, leave, publish_many, subscribe_all
from tools.testbed import Cluster, Endpoint, equal, until


@slow
@on_one_and_three
def test_replace_counts_and_logs_the_messages_that_it_drops(count):
    preamble = '[auth]\nforeign_session = "replace"\n' + user("worker") + user("device")
    with Cluster(count, start=False, admin=True) as site:
        for config in site.configs:
            config.write(seeds=site.seeds if count > 1 else None, preamble=preamble)
        site.start_all()
        site.wait_until_ready()

        def login(index, name, client, **options):
            return site.nodes[index % count].client(client, user_name=name, password="sesame",
                                                    **options)

        def counted(config):
            page = Endpoint(config.admin_port).metrics_page()
            return sum(map(int, re.findall(r'reason="session_replaced"} (\d+)', page)))
        writer = login(2, "worker", "writer")
        for clean, messages, total in ((True, 20, 20), (False, 3, 23)):
            worker = login(0, "worker", "worker", clean=False, properties=KEPT)
            subscribe_all(worker, ("jobs", 1), codes=[1])
            leave(worker)
            equal(set(publish_many(writer, "jobs", [b"x"] * messages)), {0}, "acks")
            leave(login(1, "device", "worker", clean=clean))
            until(lambda: sum(map(counted, site.configs)) == total, "the count")
            line = rf"client worker \(u'worker'\) replaced by u'device': {messages} messages"
            until(lambda: any(node.logged(line) for node in site.nodes), "the log line")


if __name__ == "__main__":
    sys.exit(main(globals()))
