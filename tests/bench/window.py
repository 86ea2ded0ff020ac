"""How long a new subscription is missed: one client subscribes, another publishes so many
microseconds after the SUBSCRIBE was written, without waiting for SUBACK.

Starts Skald with two loops; the two clients are on different ones. By hand:
python3 -m tests.bench window [--skald BINARY] [--data] [--after 0,100,1000] [--trials 2000]
"""
import time

from tests.bench import brokers
from tests.bench.options import option
from tools.testbed.packets import publish, suback, subscribe


def missed(node, after_us, trials, prefix):
    """How many messages a subscriber did not get, and how many of them were sent after its SUBACK
    had come: the others say how long its SUBSCRIBE waited for a free core."""
    # The messages of one client keep their order: after this one, the one before it cannot come.
    end = publish(prefix + "/end", "x", version=4)
    subscriber = node.subscriber(prefix + "/end", version=4, name=prefix + "s")
    publisher = node.client(prefix + "p", 4)
    acked = suback(1, 0, version=4)
    lost = late = 0
    for i in range(trials):
        message = publish(f"{prefix}/{i}", "x", version=4)
        subscriber.send(subscribe(1, f"{prefix}/{i}", version=4))
        until = time.perf_counter_ns() + after_us * 1000
        while time.perf_counter_ns() < until:
            pass
        has_suback = bool(subscriber.readable(0))
        publisher.send(message, end)
        got = set()
        while not {acked, end} <= got:
            got.add(subscriber.next().data)
        if message not in got:
            lost += 1
            late += has_suback
    node.forget_clients()
    return lost, late


OPTIONS = [
    option("--data", False, "with a data directory"),
    option("--after", "0,100,1000", "microseconds, with commas"),
    option("--trials", 2000),
]


def main(options):
    paths = brokers.find_paths(options.skald)
    with brokers.serving(brokers.TWO_LOOPS, paths, disk=options.data) as node:
        for after_us in map(int, options.after.split(",")):
            lost, late = missed(node, after_us, options.trials, f"w{after_us}")
            share = 100 * lost / options.trials
            print(f"{after_us:5} us after SUBSCRIBE: {share:.2f} % missed, {late} messages "
                  "after SUBACK", flush=True)
