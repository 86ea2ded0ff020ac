"""Devices of a database reconnect at once, while the database is killed and returns."""
import asyncio
import collections
import concurrent.futures
import hashlib
import threading
import time

from tests.wire.auth.databases import insert
from tools.testbed import check, elapse
from tools.testbed.packets import connect


def add_devices(database, count):
    rows = [(f"d{i}", hashlib.sha256(f"s{i}pass{i}".encode()).hexdigest(), f"s{i}")
            for i in range(count)]
    insert(database, "mqtt_user", "username, password_hash, salt", *rows)
    insert(database, "mqtt_acl", "username, permission, action, topic",
           *((name, "allow", "all", "d/${username}/#") for name, _, _ in rows))


def storm(port, database, count, down_s):
    """Kills the database once a fifth of the devices are in. Returns the count of each answer to a
    CONNECT, and the seconds from the database's return until all are in."""
    answers, links, is_time = collections.Counter(), [], threading.Event()

    async def device(i):
        while True:
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            writer.write(connect(f"d{i}", 4, keep_alive=0, user_name=f"d{i}", password=f"pass{i}"))
            try:
                code = (await reader.readexactly(4))[3]
            except (asyncio.IncompleteReadError, ConnectionError):
                code = "closed"
            answers[code] += 1
            if answers[0] >= count // 5:
                is_time.set()
            if code != "closed":
                return links.append(writer)
            writer.close()

    async def devices():
        await asyncio.wait_for(asyncio.gather(*map(device, range(count))), 180)
        for writer in links:
            writer.close()

    # A server ends with the thread that has started it, so the devices get the other thread.
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        done = thread.submit(asyncio.run, devices())
        check(is_time.wait(120), f"too few get in: {answers}")
        database.kill()
        elapse(down_s)
        answers["in without it"] = answers[0]
        database.start()
        back = time.monotonic()
        done.result()
    return answers, time.monotonic() - back
