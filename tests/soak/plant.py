"""The tenant that uses every feature. Each reading of its sensors goes five ways."""
import http.server
import json
import pathlib
import threading

from tests.soak.checker import Receiver
from tests.soak.clients import Clients
from tests.soak.machines import CLOUD, FIELDS, WAREHOUSE
from tests.wire.harness import MB
from tools.testbed import Client, Server, equal, until
from tools.testbed.network import address_of
from tools.testbed.packets import connect, pubcomp, publish, pubrec, pubrel, suback, subscribe

STREAM, RULE, SINK, BRIDGE = map(Receiver, ("stream", "rule", "sink", "bridge"))
WORKERS, VALVES = Receiver("workers", ordered=False), Receiver("valves", once=True)
SENSORS = 6  # behind each thin link
SESSIONS = {"chart": (STREAM, "$replay/readings/earliest/sensors/#"),
            "viewer": (STREAM, "$replay/pictures/earliest/cameras/#"), "pager": (RULE, "rows/#"),
            "worker-1": (WORKERS, "$queue/jobs"), "worker-2": (WORKERS, "$queue/jobs")}


def definitions(variant=0):
    """As TOML. The variants 0 and 1 differ in each table."""
    tables = (
        ("stream", {"name": "readings", "filter": "sensors/#", "partitions": 1,
                    "max_bytes": (1 + variant) * MB}),
        ("stream", {"name": "pictures", "filter": "cameras/#", "partitions": 1,
                    "max_bytes": (16 - 4 * variant) * MB}),
        ("queue", {"name": "jobs", "filter": "sensors/" + "#+"[variant]}),
        ("sink", {"name": "rule", "filter": "sensors/#", "type": "mqtt", "select":
                  f"SELECT 'rows/{variant}/' || topic AS topic, payload FROM messages"}),
        ("sink", {"name": "warehouse", "filter": "sensors/#", "type": "http",
                  "url": f"http://{address_of(WAREHOUSE)}/", "batch_messages": 100 + variant}),
        ("bridge", {"name": "cloud", "addresses": [f"{address_of(CLOUD)}:1883"],
                    "topics": ["sensors/# out 1", "valves/# in 2"], "keep_alive_s": 10 + variant}))
    return "".join(f'[[{kind}]]\ntenant = "plant"\n' + "".join(
        f"{key} = {json.dumps(value)}\n" for key, value in keys.items()) for kind, keys in tables)


class Warehouse(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        size = int(self.headers["Content-Length"])
        if len(body := self.rfile.read(size)) == size:
            for row in json.loads(body):
                self.server.checker.received(Plant.tenant, SINK, row["payload"].encode())
            self.send_response_only(204)
            self.end_headers()


class Plant(Clients):
    tenant = "plant"

    def __init__(self, machines, checker):
        super().__init__(machines, checker)
        self.start_warehouse()
        self.cloud_reader, self.cloud_writer = self.start_cloud()
        for name, (_, filter_) in SESSIONS.items():
            self.subscribe(name, filter_)
        for host in FIELDS:
            self.subscribe(f"valve-{host}", f"valves/{host}", 2)

    def start_warehouse(self):
        with self.machines.network.hosts[WAREHOUSE].entered():
            server = http.server.ThreadingHTTPServer(("", 80), Warehouse)
        server.checker, server.handle_error = self.checker, lambda *_: None  # a killed node
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def start_cloud(self):
        """Starts Mosquitto, and returns two of its clients once the bridge has subscribed."""
        file = pathlib.Path(self.machines.folder, "mosquitto.conf")
        file.write_text("user root\nlistener 1883\nallow_anonymous true\nmax_queued_messages 0\n"
                        "log_type subscribe\n")
        with self.machines.network.hosts[CLOUD].entered():
            cloud = self.machines.enter_context(Server(["mosquitto", "-c", file], 1883))
            until(lambda: cloud.logged("valves/#"), "the bridge subscribes", 120)
            clients = Client(1883), Client(1883)
        for client, name in zip(clients, ("reader", "writer")):
            client.name, client.tenant = name, self.tenant
            equal(client.ask(connect(name)).reason, 0, "Mosquitto's CONNACK")
        clients[0].exchange(subscribe(1, ("sensors/#", 1)), suback(1, 1))
        return clients

    def roles(self):
        def topic(kind, name, *rest):
            return self.checker.topic(kind, self.tenant, f"{kind}/{name}", *rest)
        for host in FIELDS:
            yield self.consumer(1, self.read, f"valve-{host}", VALVES, 60, host)
            for number in range(SENSORS):
                sensor = topic("sensors", f"{host}-{number}", 300,
                               STREAM, WORKERS, RULE, SINK, BRIDGE)
                yield self.publisher(1, self.write, sensor, 100, 1, host)
        yield self.publisher(0.1, self.write, topic("cameras", "gate", 20_000, STREAM), 300, 0.2)
        for name, (receiver, _) in SESSIONS.items():
            yield self.consumer(0.2, self.read, name, receiver, 30)
        yield self.consumer(0, self.take, self.cloud_reader, BRIDGE)
        yield self.publisher(2, self.command, [topic("valves", one, 100, VALVES) for one in FIELDS])

    def command(self, topics):
        for topic in topics:
            self.cloud_writer.exchange(publish(topic.name, self.checker.payload(topic), 2, 1),
                                       pubrec(1))
            self.cloud_writer.exchange(pubrel(1), pubcomp(1))
            self.checker.acknowledged(topic)
