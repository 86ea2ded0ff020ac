"""TCP ports for programs that tests start, stop and start again."""

import socket

_reserved = []  # sockets; they close when this process ends


def free_ports(count, first=None):
    """Ports that are reserved for as long as this process runs; `first`: those from there on.

    Each stays bound, but does not listen. Linux then gives it neither to another caller nor to an
    outgoing connection, and refuses connections to it. A server that names the port and sets
    SO_REUSEADDR, as all brokers and proxies do, can listen on it at any address.
    """
    ports = []
    for wanted in [0] * count if first is None else range(first, first + count):
        holder = socket.socket()
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("", wanted))
        _reserved.append(holder)
        ports.append(holder.getsockname()[1])
    return ports
