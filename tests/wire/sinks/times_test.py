"""A message gets its id and time once: no row replaces another, and a backfill adds none."""

import json
import sys

from tests.mqtt.connectors.sink.real.cases import SOON, Sinking, sink_table
from tests.mqtt.connectors.sink.real.stores import Influxdb
from tests.mqtt.connectors.sink.real.targets import Http, Postgresql
from tests.wire.harness import OWN, main, memory, slow
from tests.wire.sinks.helpers import SERVERS, fresh
from tools.testbed import Cluster, ask, equal, until
from tools.testbed.packets import publish

STREAM = '[[stream]]\nname = "past"\nfilter = "in/#"\n'


def bursts(clients, rounds, each):
    """All clients publish rising numbers on one topic at once. Returns how many."""
    sent = 0
    for _ in range(rounds):
        packets = []
        for _ in clients:
            packets.append([publish("in/one", b"%d" % (sent + n), 1, n + 1) for n in range(each)])
            sent += each
        for client, burst in zip(clients, packets, strict=True):
            client.send(*burst)
        equal({client.next().reason for client in clients for _ in range(each)}, {0}, "acks")
    return sent


@slow
@OWN
@memory(400)
def test_bursts_through_several_loops_and_nodes_keep_each_row_once():
    table, store = fresh(Postgresql), fresh(Influxdb)
    table.sql("CREATE TABLE series (topic text, time timestamptz, PRIMARY KEY (topic, time))")
    statement = "INSERT INTO series SELECT topic, time FROM messages ON CONFLICT DO NOTHING"
    sinks = {
        "rows": sink_table(table, name="rows"),
        "series": sink_table(table, name="series", statement=statement),
        "points": sink_table(store, name="points"),
    }
    with Cluster(loops=2, preamble=STREAM + "".join(sinks.values())) as cluster:
        until(lambda: cluster.has_voters(3), "three voters", SOON)
        data = cluster.data(0)

        def counts(each):
            def is_drained():
                found = ask(data, "queues", "sink:")["queues"]
                return [one["waiting"] + one["claimed"] for one in found] == [0] * len(sinks)

            until(is_drained, "the sinks", SOON)
            rows = "SELECT count(*) FROM mqtt_messages WHERE client_id LIKE 'meter-%'"
            others = "SELECT count(*) FROM mqtt_messages; SELECT count(*) FROM series"
            equal(table.sql(f"{rows}; {others}"), [str(each)] * 3, "rows")
            equal(sorted(one.value for one in store.points("mqtt")), list(range(each)), "points")

        counts(0)
        clients = [cluster.nodes[n % 3].client(f"meter-{n}") for n in range(6)]
        sent = bursts(clients, 10, 500)
        counts(sent)
        for name in sinks:
            equal(ask(data, "sink", "backfill", name, "--since", "earliest")["messages"], sent)
        counts(sent)


@OWN
def test_a_webhook_gets_distinct_milliseconds_and_the_same_in_a_backfill():
    target = fresh(Http)

    def rows():
        return [row for _, body in target.requests() for row in json.loads(body)]

    with Sinking(target, more=STREAM, env={"node.loops": 2}) as node:
        sent = bursts([node.client("a"), node.client("b")], 2, 200)
        node.until(delivered=sent)
        live = sorted(rows(), key=lambda row: row["id"])
        equal([len({row[name] for row in live}) for name in ("id", "time")], [sent, sent])
        node.ctl("sink", "backfill", "out", "--since", "earliest")
        node.until(delivered=2 * sent)
        equal(sorted(rows()[sent:], key=lambda row: row["id"]), live, "the backfill")


if __name__ == "__main__":
    with SERVERS:
        sys.exit(main(globals()))
