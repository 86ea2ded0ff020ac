"""W9, presence: devices come, go, take over and change nodes. A persistent session and an ordered
group watch them, and at the end the retained states are read. Only for Skald."""

import asyncio
import json

from .client import PRESENCE, Store
from .nodes import RunFailed
from .workloads import PERSISTENT, Subscriber

EVENTS = PRESENCE + "+/clients/#"


def log(connection, packet, kind, rest=""):
    event = json.loads(packet.payload or "{}")
    if not event.get("clientid", "").startswith("w9-device"):
        return
    if event["connected"]:
        rest += " of=" + event["conn_props"]["User-Property"]["c"]
    connection.history.log("%s c=%d id=%s k=%d%s" % (
        kind, connection.number, event["clientid"], event["connection"], rest))


class Watcher(Subscriber):
    """A group has one member, because the history cannot order what two sockets receive."""

    def __init__(self, world, client, group=""):
        super().__init__(world, client, [group + EVENTS], 1, True, absences=True)
        self.is_member = bool(group)  # its messages come again without DUP
        self.subscribed = asyncio.Event()

    def _prepare(self, connection):
        connection.on_presence = lambda packet: log(connection, packet, "presence", " w=%s d=%d" % (
            self.store.client, packet.dup or self.is_member))

    async def _subscribe(self, connection):
        done = await super()._subscribe(connection)
        if done:
            self.subscribed.set()
        return done


class Presence:
    def __init__(self, world, devices):
        self.world = world
        self.devices = devices
        self.watchers = [Watcher(world, "w9-watch"), Watcher(world, "w9-group", "$oshare/g/")]

    def start(self):
        for watcher in self.watchers:
            watcher.start()
        for i in range(self.devices):
            self.world.run(self._live("w9-device-%d" % i))

    async def _live(self, client):
        world, rng = self.world, self.world.random
        longest = max(2, self.devices / 50)  # at most about 100 connects a second
        for watcher in self.watchers:
            await watcher.subscribed.wait()
        connection = None
        while not world.stopping:
            await world.rest(rng.choice([0.002, longest]) * rng.random())
            if world.paused:
                continue
            if connection and connection.open and rng.random() < 0.7:
                rng.choice([connection.disconnect, connection.abort])()
                continue
            store = Store(client, rng.choice([0, 0, 1, PERSISTENT]))
            store.is_watched = True
            try:
                connection = await world.connect(store, rng.random() < 0.5)
            except OSError:
                continue
            world.count("watched connects")

    async def finish(self):
        """Requires: all is at rest."""
        connection = await self.world.connect_until(Store("w9-last", 0))
        connection.on_presence = lambda packet: log(connection, packet, "state")
        await connection.subscribe(PRESENCE + "cluster/state/+", 0)[1]
        if not await self.world.quiet(2000, 60):
            raise RunFailed("the retained states never came to an end")
        self.world.history.log("stateend c=%d" % connection.number)
