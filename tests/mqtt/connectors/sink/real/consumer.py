"""What a user would write without sinks: `python3 consumer.py PORT TYPE ADDRESS NAME COUNT`.

A paho client with a persistent session writes batches to the table, topic or measurement NAME. It
has the easier task: paho acknowledges before the target has confirmed, and it knows no client id or
user.
"""
import http.client
import json
import sys
import time
import urllib.parse

import confluent_kafka
import paho.mqtt.client
import psycopg


def fields_of(value, name):
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from fields_of(inner, f"{name}_{key}" if name else key)
    elif isinstance(value, (int, float)):
        yield f"{name or 'value'}={float(value)}"


def writer(kind, address, name):
    def to_kafka(batch):
        for one in batch:
            link.produce(name, one.payload, one.topic)
        link.flush()

    def to_postgresql(batch):
        with link.cursor().copy(f"COPY {name} (topic, qos, payload) FROM STDIN") as copy:
            for one in batch:
                copy.write_row((one.topic, one.qos, one.payload))
        link.commit()

    def to_influxdb(batch):
        now = time.time_ns()
        link.request("POST", f"{url.path}?{url.query}", "".join(
            f"{name},topic={one.topic} {','.join(fields_of(json.loads(one.payload), ''))} "
            f"{now + n}\n" for n, one in enumerate(batch)))
        answer = link.getresponse()
        if answer.read() or answer.status != 204:
            sys.exit(f"InfluxDB answers {answer.status}")
    if kind == "influxdb":
        url = urllib.parse.urlsplit(address)
        link = http.client.HTTPConnection(url.netloc)
        return to_influxdb
    if kind == "kafka":
        link = confluent_kafka.Producer({"bootstrap.servers": address, "enable.idempotence": True})
        return to_kafka
    link = psycopg.connect(address)
    return to_postgresql


def main(port, kind, address, name, count):
    write, batch, left = writer(kind, address, name), [], int(count)

    def on_message(client, data, message):
        nonlocal left
        batch.append(message)
        left -= 1
        if len(batch) == 512 or left == 0:
            write(batch)
            batch.clear()
        if left == 0:
            print("done", file=sys.stderr)
    client = paho.mqtt.client.Client(client_id="consumer", clean_session=False)
    client.on_message = on_message
    client.on_subscribe = lambda *_: print("ready", file=sys.stderr)
    client.connect("127.0.0.1", int(port))
    client.subscribe("in/#", 1)
    client.loop_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
