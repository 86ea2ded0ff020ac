"""What a user would write without sinks: `python3 consumer.py PORT TYPE ADDRESS NAME COUNT`.

A paho client with a persistent session writes batches to the table or topic NAME. It has the
easier task: paho acknowledges before the target has confirmed, and it knows no client id or user.
"""
import sys

import confluent_kafka
import paho.mqtt.client
import psycopg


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
