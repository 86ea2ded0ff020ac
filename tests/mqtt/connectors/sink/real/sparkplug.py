"""Sparkplug B of pysparkplug and Eclipse Tahu into InfluxDB, while the sink's node is killed.

The libraries encode all their types, and data has only aliases. Each rebirth shuffles the aliases.
The messages are published with QoS 1, so that the trial knows which ones must arrive.
"""
import base64
import contextlib
import json
import os
import random
import time

from tests.mqtt.connectors.sink.real.cases import seen, sink_table
from tests.mqtt.connectors.sink.real.stores import INSTALLED
from tests.mqtt.connectors.sink.real.targets import HERE, output
from tools.testbed import Cluster, check, ctl, equal, until
from tools.testbed.packets import publish

LONG, KILLS, STEPS, STEPS_OF_BIRTH = 180, 6, 300, 17


def values(n, library):
    """A value of each type, as JSON. The integers are those that a wrong type spoils."""
    plain = {"Float": n + 0.5, "Double": n / 7, "Boolean": n % 2 == 0, "String": f'é "{n}"',
             "DateTime": 1_767_323_045_000 + 1000 * n}
    for bits in (8, 16, 32, 64):
        plain |= {f"Int{bits}": -1 - n % 100, f"UInt{bits}": 2**bits - 1 - n % 100}
    binary = base64.b64encode(b"\xff%d" % n).decode()
    more = {"Template": -n, "DataSet": {"columns": ["a"], "rows": [[-n]]}}
    return {**plain, **{f"{kind}Array": [one] * 2 for kind, one in plain.items()},
            "Text": f"t{n}", "UUID": f"u{n}", "Bytes": binary, "File": binary,
            **(more if library == "tahu" else {})}


def fields_of(kind, value):
    """As docs/guides/sparkplug.md says."""
    if kind in ("StringArray", "DataSet"):
        return {"text": json.dumps(value, separators=(",", ":"), ensure_ascii=False)}
    if isinstance(value, list):
        return {f"value_{at}": float(one) for at, one in enumerate(value)}
    if isinstance(value, str):
        return {"text": value}
    return {"value": float(value), **({"text": str(value)} if kind == "UInt64" else {})}


def encoder(library):
    place = f"{INSTALLED}/{library}"
    if library == "tahu":
        if not os.path.exists(place):
            output("mvn", "-q", "-B", "-f", f"{HERE}/tahu.xml", f"-DoutputDirectory={place}",
                   "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies")
        return ["java", "-XX:TieredStopAtLevel=1", "-Dfile.encoding=UTF-8", "-cp", f"{place}/*",
                f"{HERE}/TahuEncoder.java"]
    if not os.path.exists(place):
        output("/usr/bin/python3", "-m", "venv", place)
    output(f"{place}/bin/python", "-m", "pip", "install", "-q", "pysparkplug==0.6.1")
    return [f"{place}/bin/python", f"{HERE}/pysparkplug_encoder.py"]


def messages_of(library, wanted):
    """(topic, payload) of an edge node with two devices. Adds their points to `wanted`."""
    topics, lines, began_ms = [], [], int(time.time() - STEPS) * 1000
    for step in range(STEPS):
        is_birth, time_ms = step % STEPS_OF_BIRTH == 0, began_ms + 1000 * step
        aliases = iter(random.Random(step // STEPS_OF_BIRTH).sample(range(100), 100))
        for device in ("", "pump1", "pump2"):
            metrics = [{"name": f"My #1/{kind}", "alias": 2**63 - 50 + next(aliases), "type": kind,
                        "value": value} for kind, value in values(len(lines), library).items()]
            topics.append(f"spBv1.0/works/{'D' if device else 'N'}"
                          f"{'BIRTH' if is_birth else 'DATA'}/{library}/{device}".rstrip("/"))
            lines.append(json.dumps({"birth": is_birth, "time": time_ms, "seq": len(lines) % 256,
                                     "metrics": metrics}))
            for one in metrics:
                named = ((one["name"] + "/rpm", "Int16") if one["type"] == "Template"
                         else (one["name"], one["type"]))
                wanted |= {("works", library, device, *named, time_ms, *field)
                           for field in fields_of(one["type"], one["value"]).items()}
    payloads = output(*encoder(library), input="\n".join(lines)).split()
    return list(zip(topics, map(bytes.fromhex, payloads), strict=True))


def send(node, messages):
    with contextlib.closing(node.client()) as client:
        client.send(*(publish(*one, 1, n + 1) for n, one in enumerate(messages)))
        equal({client.next().reason for _ in messages}, {0}, "acks")


def kills(store, runner):
    """The kills meet a sink at work, and one that waits for InfluxDB, in turn."""
    wanted = set()
    messages = [one for pair in zip(messages_of("pysparkplug", wanted), messages_of("tahu", wanted))
                for one in pair]
    share, lags = len(messages) // KILLS, []
    with Cluster(start=False, admin=True, loops=1) as cluster:
        for config in cluster.configs:
            config.write(preamble=sink_table(store, filter="spBv1.0/#", batch_messages=2))
        cluster.start_all()
        until(lambda: cluster.has_voters(3), "three voters", LONG)
        for turn in range(KILLS):
            cluster.wait_until_ready(LONG)
            while (index := runner(cluster)) is None:
                until(lambda: runner(cluster) is not None, "the sink runs", LONG)
            if turn % 2:
                store.kill()
            send(cluster.nodes[turn % 3], messages[turn * share:(turn + 1) * share])
            data = cluster.data(index)
            until(lambda: turn % 2 or seen(data)["lag_messages"] < share * 3 // 4, "work", LONG)
            lags.append(seen(data)["lag_messages"])
            cluster.kill(index)
            if turn % 2:
                store.start()
            until(lambda: runner(cluster) is not None, "another node takes over", LONG)
            cluster.start(index)
        cluster.wait_until_ready(LONG)
        until(lambda: ("sink:out", 0, 0) in [
            (one["name"], one["waiting"], one["claimed"])
            for one in json.loads(ctl(cluster.data(0), "--json", "queues"))["queues"]],
            "an empty queue", LONG)
        dead = json.loads(ctl(cluster.data(0), "--json", "peek", "dead:out"))["messages"]
        equal([one["dead_letter_reason"] for one in dead], [], "dead letters")
    got = {(*(one.tags.get(tag, "") for tag in ("group", "node", "device", "name", "type")),
            one.time_ms, one.field, one.value if one.field == "text" else float(one.value))
           for one in store.points("mqtt")}
    words = (f"{len(messages)} messages, {sum('BIRTH' in topic for topic, _ in messages)} of them "
             f"births; kills at lags of {lags}; {len(got & wanted)} values right, "
             f"{len(wanted - got)} missing, {len(got - wanted)} wrong")
    check(got == wanted, f"{words}: {[*wanted - got][:3]} {[*got - wanted][:3]}")
    return words
