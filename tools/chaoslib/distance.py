"""Links between Skald's nodes with a lasting delay, loss and rate, under the kernel's own TCP."""

import contextlib

from tools.testbed import Skip
from tools.testbed.network import Network

from .nodes import RunFailed


class DistantLinks:
    """Takes the place of RemoteLinks. Each node has a host. Until end(), this thread and its
    clients are on one more, whose links are perfect."""

    def __init__(self, args):
        self._args, self._stack = args, contextlib.ExitStack()
        try:
            self._network = self._stack.enter_context(Network(args.nodes + 1))
        except Skip as why:
            raise RunFailed(str(why)) from None
        *self.hosts, clients = self._network.hosts
        self._stack.enter_context(clients.entered())
        self._network.between(*range(args.nodes)).set(
            round_trip_ms=args.round_trip_ms, loss=args.loss, rate_kbit=args.rate_kbit)

    def set(self, links, field, value):
        """A fault adds to the lasting conditions."""
        change = {"held": {"down": bool(value)},
                  "delay_s": {"round_trip_ms": self._args.round_trip_ms + value * 2000},
                  "loss": {"loss": self._args.loss + value}}[field]
        for source, to in links:
            self._network.one_way(source, to).set(**change)

    def runs_as(self, node, pid):
        """Not needed: the host tells which node has sent a packet."""

    def end(self):
        self._stack.close()
