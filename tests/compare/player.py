"""Runs a script on a broker, step by step.

A step has settled when all its packets are acknowledged, and each connected client has got a marker
from each client that acted. That is exact for Mosquitto. In Skald no marker follows a will, or the
repetition of a stored value. So the player compares at once, and waits while something is missing:
time decides only how soon it gives up, and a slow machine changes no verdict.
"""
import asyncio
import itertools
import time

from tools.testbed import WireError, packets

from . import script
from .brokers import NODES
from .client import Client, name_in
from .comparison import Difference
from .connection import Connection
from .record import CLEARED, Record
from .script import Line

_spaces = (f"r{number}" for number in itertools.count())


def with_last_steps(lines):
    """Adds two steps: persistent sessions return, and a new client reads all retained messages."""
    returns = [Line("connect", name) for name, line in script.declarations(lines).items()
               if line.get("persistent")]
    return [*lines, script.SETTLE, *returns, script.SETTLE, Line("subscribe", "reader", "#")]


async def _together(coroutines):
    """As gather(), but an error ends the others."""
    tasks = [asyncio.ensure_future(one) for one in coroutines]
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()


class Player:
    def __init__(self, lines, broker):
        lines = with_last_steps(lines)
        self.steps, self.broker, self.space = script.steps(lines), broker, next(_spaces)
        self.record = Record(script.declarations(lines), broker.cluster)
        self.clients = {name: Client(name, self.record, broker, self.space)
                        for name in self.record.clients}

    async def play(self, judge=None, timeout_s=0):
        """`judge(record)` gives the differences of the step that has just run. Returns those of
        all steps. Without a judge, a broker that does not answer raises WireError."""
        found = []
        try:
            for self.record.step, lines in enumerate(self.steps):
                await self._act(lines)
                await self._pass_markers({line.client for line in lines})
                found += await self._verdict(judge, timeout_s)
            await _together(client.disconnect() for client in self._connected())
        except WireError as error:
            if not judge:
                raise
            found.append(Difference("stuck", self.record.step, text=str(error)))
        finally:
            for client in self._connected():
                client.connection.abort()
        return found

    def _connected(self):
        return [client for client in self.clients.values() if client.connection]

    async def _act(self, lines):
        def play(client):
            return client.play([line for line in lines if line.client == client.name])
        restart = next((line for line in lines if line.verb == "restart"), None)
        hit = [client for client in self.clients.values() if restart and
               (not self.broker.cluster or client.node == restart.get("node"))]
        others = [play(client) for client in self.clients.values() if client not in hit]
        await _together([self._restart(restart, hit, play), *others] if restart else others)

    async def _restart(self, line, hit, play):
        """The clients of the node return, and only then carry out their lines."""
        node, cut = line.get("node"), [client for client in hit if client.connection]
        self.record.restarts.add(self.record.step)
        connections = [client.connection for client in cut]
        await self.broker.stop(node, connections)
        for client, connection in zip(cut, connections):
            connection.abort()
            client.note_end("restart")

        async def come_back(client):
            if client in cut:
                await client.reconnect()
            await play(client)
        if self.broker.cluster and line.get("elsewhere"):
            for client in hit:
                client.node = (node + 1) % NODES
            await _together([self.broker.start(node), *map(come_back, hit)])
        else:
            await self.broker.start(node)
            await _together(map(come_back, hit))

    async def _pass_markers(self, actors):
        connected, step = self._connected(), self.record.step
        senders = [client for client in connected
                   if client.name in actors or client.own.connects[-1] == step] or connected[:1]
        markers = {client: f"{client.name} {step}" for client in senders}
        await _together(client.listen_for_markers() for client in connected)
        await _together(client.send_marker(marker) for client, marker in markers.items())
        await _together(client.await_markers({*markers.values()}) for client in connected)
        for client in connected:
            client.own.settled.append(step)

    async def _verdict(self, judge, timeout_s):
        """Gives up when no client has got a message for `timeout_s`."""
        delay, arrived, last_news = 0.02, None, 0
        while True:
            await self._read_retained()
            found = judge(self.record) if judge else []
            count = sum(len(client.deliveries) for client in self.record.clients.values())
            if count != arrived:
                arrived, last_news = count, time.monotonic()
            if (not any(one.can_heal and not one.row for one in found)
                    or time.monotonic() - last_news > timeout_s):
                return found
            await asyncio.sleep(delay)
            delay = min(2 * delay, max(timeout_s / 4, 0.5))

    def _topics_to_read(self):
        """Those that several sources have retained in this step, and the last of each source."""
        step, contested, last = self.record.step, set(), {}
        for topic in self.record.topics_of_step[step]:
            writes = self.record.writes(topic, step, step)
            if len({one.source for one in writes}) > 1:
                contested.add(topic)
            for one in writes:
                last[one.source] = max(last.get(one.source, ()), (one.turn, topic))
        return sorted(contested | {topic for _, topic in last.values()})

    async def _read_retained(self):
        """Reads one topic at a time, so that no fault in long answers can falsify the result."""
        topics, values, end = self._topics_to_read(), {}, f"{self.space}-end"
        if not topics:
            return

        def note(packet):
            values[packet.topic] = name_in(packet.payload)
        reader = Connection("the reader of retained messages", 4, note, lambda _: None, set())
        try:
            await reader.open(self.broker.port(self.record.step % NODES,
                                               bool(self.broker.mount_point)),
                              packets.connect("", 4))
            for topic in topics:
                reader.subscribe(end, f"{self.space}/{topic}")
                await reader.acked()
                await reader.publish(end, "end", 1)
                await reader.until(lambda: values.pop(end, None), "its marker")
        finally:
            reader.abort()
        self.record.kept[self.record.step] = {topic: values.get(f"{self.space}/{topic}", CLEARED)
                                              for topic in topics}
