"""What the requests of any token can cost another tenant: ./dev bench operations

A node with one loop has a tenant with 10,000 things of each kind. Every kind of token asks for
every operation, with each parameter at its greatest size (tests/wire/admin/greatest.py). Meanwhile
a client of another tenant publishes retained messages of QoS 1 to its own persistent session.
The exit code is 1 if it ever waits for over 250 ms; the aim is 50 ms.

Beside each wait stands the CPU time that the busiest thread which serves clients has used during
it. On a busy machine, only that figure says something about the node.
"""
import bisect
import glob
import multiprocessing
import os
import time

from tests.bench.options import option
from tests.wire.admin.greatest import Shop, walk
from tools.testbed import read_file
from tools.testbed.packets import PUBLISH, prop, puback, publish

MUST_MS, AIM_MS = 250, 50
OPTIONS = [option("--count", 10_000, "things of each kind"), option("--shown", 12, "operations")]


def serving_threads(pid):
    """The name of each loop and store, and its open file of CPU time."""
    names = {task: read_file(f"{task}/comm").strip() for task in glob.glob(f"/proc/{pid}/task/*")}
    return [(name, os.open(f"{task}/schedstat", os.O_RDONLY)) for task, name in names.items()
            if any(word in name for word in ("loop", "dist", "inbox", "retain"))]


def stand_by(client, pid, ends, results):
    """Runs in a process of its own. Each result has its beginning and end, and a thread's CPU."""
    threads, waits = serving_threads(pid), []

    def cpu_ms():
        return [int(os.pread(file, 100, 0).split()[0]) / 1e6 for _, file in threads]

    while not ends.wait(0.002):
        before, began = cpu_ms(), time.monotonic()
        client.send(publish("bystander", b"x", 1, 1, retain=True))
        for _ in range(2):
            if (got := client.next()).type == PUBLISH:
                client.send(puback(got.packet_id))
        waits.append((began, time.monotonic(), max(
            (now - then, name) for now, then, (name, _) in zip(cpu_ms(), before, threads))))
    results.send(waits)


def main(options):
    started = time.monotonic()
    with Shop(options.count) as site:
        client = site.node.client("bystander", properties=prop(0x11, 3600), user_name="rival/eve",
                                  password=site.add("user", "rival/eve"))
        client.subscribe(("bystander", 1))
        forking = multiprocessing.get_context("fork")
        ends, (results, sender) = forking.Event(), forking.Pipe(False)
        forking.Process(target=stand_by, args=(client, site.node.pid, ends, sender),
                        daemon=True).start()
        sender.close()
        filled = time.monotonic()
        time.sleep(3)
        times, names = [0], ["no request"]
        for one in walk(site):
            times.append(time.monotonic())
            names.append(f"{one.name} {one.key}")
            site.perform(one)
        time.sleep(3)
        ends.set()
        waits = results.recv()
    longest, dearest = {}, {}
    for began, ended, cpu in waits:
        name = names[bisect.bisect(times, (began + ended) / 2) - 1]
        longest[name] = max(longest.get(name, 0), 1000 * (ended - began))
        dearest[name] = max(dearest.get(name, cpu), cpu)
    print(f"{options.count:,} things of each kind in {filled - started:.0f} s; {len(times) - 1:,} "
          f"requests in {times[-1] - filled:.0f} s; {len(waits):,} publishes of the bystander")
    for title, worst in (("the longest waits", longest), ("the most CPU in one wait", dearest)):
        print(f"{title:34}{'wait':>9}{'CPU':>11}")
        for name in sorted(worst, key=worst.get, reverse=True)[:options.shown] + names[:1]:
            cpu, thread = dearest[name]
            print(f"  {name:32}{longest[name]:6.0f} ms{cpu:8.0f} ms  {thread}")
    wait = max(longest.values())
    print(f"the worst wait of the bystander: {wait:.0f} ms (must {MUST_MS}, aim {AIM_MS})")
    return int(wait > MUST_MS)
