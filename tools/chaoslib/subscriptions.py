"""W8, new subscriptions: after SUBACK no publish misses the subscriber, whichever node it enters.

The topics of the other workloads always have some subscriber. So a node with stale routes still
waits for a quorum there, and its mistake stays hidden. Here the new route is the only one: a node
that lacks it answers "no subscribers" at once (I1c).
"""

import asyncio
import itertools

from .workloads import Publisher

TOPICS = 40  # of each subscriber, used in turn
KEPT = 20  # subscriptions that stand at a time, so that each outlasts the acks of its publishes


class NewSubscriptions:
    """On each SUBACK, one client of every node publishes to the new filter."""

    def __init__(self, world):
        self.world = world
        self.publishers = [Publisher(world, "w8-pub-%d" % node, [], [1], False, address=address)
                           for node, address in enumerate(world.addresses)]

    def start(self):
        for publisher in self.publishers:
            publisher.start()
        for number in range(4):
            self.world.run(self._subscriber(self.world.store("w8-%d" % number, number % 2 == 0)))

    async def _subscriber(self, store):
        world = self.world
        turns = itertools.count()
        while connection := await world.connect_until(store):
            try:
                while connection.open and not world.stopping:
                    await world.rest(0.2 + 0.2 * world.random.random())
                    if connection.open and not world.paused:
                        await self._subscribe_next(connection, next(turns))
            except asyncio.CancelledError:
                if connection.open or world.stopping:
                    raise

    async def _subscribe_next(self, connection, turn):
        newest, oldest = ("w8/%s/%d" % (connection.store.client, n % TOPICS)
                          for n in (turn, turn - KEPT))
        _, answer = connection.subscribe(newest, 1, 2)
        if await answer < 0x80 and not self.world.paused:
            self.world.count("new subscriptions")
            for publisher in self.publishers:
                publisher.publish(1, newest)
        if connection.open:
            await connection.unsubscribe(oldest)
