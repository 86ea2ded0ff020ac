"""What the cases about sinks share. A target server is started once for all cases of a file."""
import contextlib
import functools
import json

SERVERS = contextlib.ExitStack()


@functools.cache
def started(kind):
    return SERVERS.enter_context(kind())


def fresh(kind):
    started(kind).clear()
    return started(kind)


def dead_letters(node):
    return json.loads(node.ctl("--json", "peek", "dead:out"))["messages"]
