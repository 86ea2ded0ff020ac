"""W10, streams: devices publish into a stream that keeps all, and into one that keeps little.
Persistent readers come and go, and at the end both streams are read from their start. Only for
Skald. The checker knows nothing of streams, so this module judges what the readers got."""

import asyncio
import os

from .client import Store
from .history import History
from .nodes import RunFailed
from .workloads import Publisher, Subscriber

TABLES = ("[[stream]]\nname = 'all'\nfilter = 'w10/#'\n"
          "[[stream]]\nname = 'last'\nfilter = 'w10/#'\nmax_bytes = 200000\n")


class Reader(Subscriber):
    def __init__(self, world, client, stream, version=5, persistent=True):
        self.prefix = "$replay/%s/earliest/" % stream
        super().__init__(world, client, [self.prefix + "w10/#"], 1, persistent, version, persistent)
        self.got = {}  # for each topic, its messages in the order of their first coming
        self.muted = History(os.devnull)

    def _prepare(self, connection):
        connection.history = self.muted
        connection.on_delivered = self._delivered

    def _delivered(self, message, topic, _retain):
        self.world.count("replayed messages")
        self.got.setdefault(topic.removeprefix(self.prefix), {}).setdefault(message)

    async def read_all(self):
        connection = await self.world.connect_until(Store(self.store.client, 0), self._prepare)
        await self._subscribe(connection)
        if not await self.world.quiet(3000, 120) or not connection.open:
            raise RunFailed("the last replay never came to an end")


class Streams:
    def __init__(self, world):
        self.world = world
        self.acked = {}  # by topic
        self.writers = [Publisher(world, "w10-pub-%d" % i, ["w10/%d-%d" % (i, n) for n in range(8)],
                                  [1 + i % 2], True, absences=i > 1) for i in range(4)]
        self.readers = [Reader(world, "w10-read-%d" % one, "all", one) for one in (4, 5)]

    def start(self):
        for client in self.writers + self.readers + [Reader(self.world, "w10-behind", "last")]:
            client.start()
        self.world.run(self._publish())

    def _acked(self, out, reason):
        if reason < 0x80:
            self.acked.setdefault(out.topic, set()).add(out.message)

    async def _publish(self):
        while not self.world.stopping:
            await self.world.rest(0.01)
            for writer in self.writers:
                if writer.connection and not self.world.paused:
                    writer.connection.on_acked = self._acked
                    writer.publish(2)

    def _faults_of(self, reader, keeps_all):
        for topic, acked in sorted(self.acked.items()):
            got = list(reader.got.get(topic, ()))
            # After retention, a QoS 1 message that was sent again may precede older ones.
            if keeps_all and got != sorted(got):
                yield "%s got the messages of %s out of order" % (reader.store.client, topic)
            oldest = 0 if keeps_all else got[0] if got else float("inf")
            if missing := sorted(one for one in acked.difference(got) if one > oldest):
                yield "%s lacks %d acknowledged messages of %s, first %d" % (
                    reader.store.client, len(missing), topic, missing[0])

    async def finish(self, record):
        """Requires: all is at rest."""
        whole, rest = (Reader(self.world, "w10-" + name, name, persistent=False)
                       for name in ("all", "last"))
        await asyncio.gather(whole.read_all(), rest.read_all())
        for reader in (*self.readers, whole, rest):
            for fault in self._faults_of(reader, reader is not rest):
                record.problem(fault)
        if not rest.got:
            record.problem("the small stream is empty")
        print("streams: %d messages acknowledged; the streams keep %d and %d" % tuple(
            sum(map(len, one.values())) for one in (self.acked, whole.got, rest.got)), flush=True)
