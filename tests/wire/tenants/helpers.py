"""What the cases about tenants share: nodes with users that keep their data over kill -9, and
sessions that outlive their connection."""
from tests.wire.auth.guarded import Guarded, user
from tests.wire.messages import leave
from tools.testbed import PATIENCE, Node, WireError, equal
from tools.testbed.packets import connect, prop


class Lasting(Guarded):
    """A node with users and a data directory."""

    has_data = True
    lives = ()  # the logs of its earlier runs

    def kill(self):
        """kill -9, and another start on what is left."""
        self.forget_clients()
        self.process.kill()
        self.ended()
        self.lives += (self.log,)
        Node.started.remove(self)
        self.start()

    def whole_log(self):
        return [line for log in (*self.lives, self.log) for line in log]

    def stays(self, name, client, version=5, expiry=600, **options):
        """A connection of a session that outlives it, whatever CONNACK says."""
        properties = options.pop("properties", b"") + (prop(0x11, expiry) if version == 5 else b"")
        options.setdefault("clean", False)
        return self.login(name, client=client, version=version, properties=properties, **options)

    def resumes(self, name, client, present, version=5, **options):
        one = self.stays(name, client, version, **options)
        equal((one.connack.reason, one.connack.present), (0, present), f"CONNACK for {client}")
        return one


def gone_for_good(broker, name, client, version=5):
    leave(broker.user(name, client, version))


def users():
    return user("red/bob") + user("blue/bob")


def comes_in(node):
    """Whether there is a place within the 5 s that a client waits for one."""
    one = node.socket()
    one.send(connect())
    try:
        return one.next(2 * PATIENCE).reason == 0
    except WireError:  # closed without a CONNACK
        one.close()
        return False
