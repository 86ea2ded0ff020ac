"""A node with users, and checks of what their clients may do."""
import functools

from tests.wire.messages import quiet
from tools.testbed import Configured, equal, run, write_file
from tools.testbed.packets import connect, puback, publish, suback, subscribe

# mosquitto_passwd 2.0.11, for "sesame".
SEVEN = ("$7$101$HsBAvOGMPSTEsNsY$KpsDxtx9iwYTQJoJoMJ7P1W2CeqAt4YWsqkHTigBwsKQTDCvkBOdYncgB4IfdA7"
         "enG0xvynhbXcQ9rjMncsnow==")
RULES = '''publish = ["home/#", "!home/secret/#"]
subscribe = ["home/#", "news/+", "!home/secret/#"]
'''


def passwd(*arguments, password=""):
    return run("passwd", *arguments, stdin=password + "\n")


@functools.cache
def entry_of(name, password):
    code, out, error = passwd(name, "--memory", "64", "--passes", "1", password=password)
    equal((code, error), (0, ""), "skald passwd")
    return out


def user(name, password="sesame", rules=""):
    """A [[user]] table with a cheap hash."""
    return entry_of(name, password) + rules + "\n"


class Guarded(Configured):
    """A node with a configuration of its own that can be changed while it runs."""

    has_data = False
    has_admin = False
    listener = ""  # further keys of it

    def __init__(self, config, loops=2, **files):
        super().__init__(config, loops, data=self.has_data, admin=self.has_admin, files=files)

    def write(self, config, **files):
        head = "[[listener]]\nport = 0\n" + self.listener
        keys = {"passwords": "password_file", "acl": "acl_file"}
        limits = "" if "max_failures" in config else "max_failures_address = 0\n"
        if 'name = "all"' in config and "acl" not in files:  # this user has no rules, by custom
            limits += 'default_role = "all"\n'
        section = "" if "[auth]" in config else "[auth]\n" + limits
        for name, text in files.items():
            write_file(self.path(name), text)
            section += f'{keys[name]} = "{self.path(name)}"\n'
        super().write(head + section + config)

    def reload(self, config, outcome="reload: \\d+ users", **files):
        self.write(config, **files)
        self.hang_up(outcome)

    def login(self, name=None, password="sesame", version=5, client="", **options):
        """The socket and its CONNACK."""
        one = self.socket(version)
        one.early = []
        one.send(connect(client, version, user_name=name,
                         password=password if name is not None else None, **options))
        one.connack = one.next()
        return one

    def user(self, name, client="", version=5, **options):
        one = self.login(name, client=client, version=version, **options)
        equal(one.connack.reason, 0, f"CONNACK for {name}")
        return one

    def knock(self, name, password="sesame", version=5, client="", **options):
        """Sends CONNECT and does not wait for the answer."""
        one = self.socket(version)
        one.send(connect(client, version, user_name=name, password=password, **options))
        return one

    def refused(self, reason, *arguments, **options):
        one = self.login(*arguments, **options)
        equal(one.connack.reason, reason, f"CONNACK for {arguments}")
        one.expect_end()


def sends(client, topic, reason, payload=b"x", retain=False, properties=b""):
    """A QoS 1 publish is answered by `reason`. A denial ends a connection of MQTT 3."""
    client.send(publish(topic, payload, 1, 7, client.version, retain=retain, properties=properties))
    if reason == 0x87 and client.version != 5:
        client.expect_end()
        return
    while (packet := client.next()).type == 3:  # its own message may come first
        client.early.append(packet)
    if reason == 0x97 and client.version == 5:  # it has a Reason String
        equal((packet.type, packet.packet_id, packet.reason, 0x1F in packet.properties),
              (4, 7, reason, True), f"PUBACK for {topic}")
        return
    wanted = puback(7, reason or None) if client.version == 5 else puback(7)
    equal(packet.data, wanted, f"PUBACK for {topic}")


def subscribes(client, topic, code):
    client.exchange(subscribe(3, topic, version=client.version),
                    suback(3, code, version=client.version))


def gets(client, *topics):
    """Exactly these topics arrive."""
    got = []
    for _ in topics:
        packet = client.early.pop(0) if client.early else client.next()
        equal(packet.type, 3, f"a publish after {got}, of {topics}")
        got.append(packet.topic)
    equal(sorted(got), sorted(topics))
    quiet(client)
